package workloads

import (
	"math/rand/v2"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

// accounts is the number of accounts in a bank, and transferMax the largest amount transferred.
const (
	accounts    = 5
	transferMax = 5
)

// Bank returns a workload, modeled on Jepsen's bank, in which clients transfer money between
// accounts and read all balances at once. Accounts start at 0 and may be overdrawn, so the
// balances always sum to 0.
func Bank() Workload {
	return Workload{
		Name:      "bank",
		Summary:   "transfers between accounts and reads of all balances, checked as a linearizable bank",
		Object:    history.OnBank,
		Functions: []history.Func{history.Transfer, history.Read},
		Property:  emptyBank(),
		Phases: func(o Options) Phases {
			k := newKeyed(o, func() keyGenerator {
				return readOrUpdate(history.Read, func(rng *rand.Rand) history.Input {
					from, further := rng.Int64N(accounts), 1+rng.Int64N(accounts-1)
					m := history.Movement{
						From: history.Int(from), To: history.Int((from + further) % accounts), Amount: 1 +
							rng.Int64N(transferMax),
					}
					return history.Input{F: history.Transfer, Value: m.Value()}
				})
			})
			return k.withFinalPhase(o, history.Input{F: history.Read})
		},
	}
}

func emptyBank() checker.Keyed {
	bank, err := specs.Bank.Beginning(history.Initial{Every: "{}"})
	if err != nil {
		panic("workloads: " + err.Error())
	}
	return bank.Property
}
