package workloads

import (
	"math/rand/v2"

	"senkei/checker/specs"
	"senkei/history"
)

// UniqueIDs returns a workload, modeled on Jepsen's and Maelstrom's unique-ids, in which clients
// request IDs that must all be distinct.
func UniqueIDs() Workload {
	generate := history.Input{F: history.Generate}
	return Workload{
		Name:      "unique-ids",
		Summary:   "requests for new IDs, checked for duplicates",
		Object:    history.OnIDs,
		Functions: []history.Func{history.Generate},
		Property:  specs.IDs.Property,
		Phases: func(o Options) Phases {
			k := newKeyed(o, func() keyGenerator {
				return statelessGenerator(func(*rand.Rand, readFraction) history.Input { return generate })
			})
			return k.withFinalPhase(o, generate)
		},
	}
}
