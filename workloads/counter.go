package workloads

import (
	"math/rand/v2"

	"senkei/checker/specs"
	"senkei/history"
)

// addendMax is the largest increment.
const addendMax = 5

// Counter returns a workload, modeled on Jepsen's counter, in which clients increment and read
// counters.
func Counter() Workload {
	return Workload{
		Name:      "counter",
		Summary:   "additions to counters and reads of the sum, checked as a linearizable counter",
		Object:    history.OnCounter,
		Functions: []history.Func{history.Add, history.Read},
		Property:  specs.Counter.Property,
		Phases: func(o Options) Phases {
			k := newKeyed(o, func() keyGenerator {
				return readOrUpdate(history.Read, func(rng *rand.Rand) history.Input {
					return history.Input{F: history.Add, Value: history.Int(1 + rng.Int64N(addendMax))}
				})
			})
			return k.withFinalPhase(o, history.Input{F: history.Read})
		},
	}
}
