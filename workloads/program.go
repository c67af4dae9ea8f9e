package workloads

import (
	"senkei/checker"
	"senkei/history"
)

// Program returns the workload in which Senkei's clients do nothing, because a workload program of the store's
// description takes their place. It yields no history to check, so [All] does not list it.
func Program() Workload {
	return Workload{
		Name:     "program",
		Summary:  "only the workload program that the store's description names",
		Property: checker.NoEffect(), // a workload needs one, and any holds of an empty history
		Phases: func(Options) Phases {
			return Phases{Main: idle{}, Final: func() Generator { return idle{} }}
		},
	}
}

// idle is the generator without requests.
type idle struct{}

func (idle) Next(View) Next  { return Next{Status: Exhausted} }
func (idle) Done(history.Op) {}
