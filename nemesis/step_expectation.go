package nemesis

import "time"

// StepExpectation is one condition that a step of the schedule requires of the run.
//
// It is stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type StepExpectation struct {
	// Step is the step's number, from 1. It is also the ID of the step's fault in the history.
	Step int `json:"step"`
	Expectation
	// The Fault field is true if the step injects a fault. The expectation then applies while that fault is
	// in force.
	Fault bool          `json:"fault,omitempty"`
	At    time.Duration `json:"at"`  // start of a step without a fault, in nanoseconds since the run began
	For   time.Duration `json:"for"` // duration of the step, in nanoseconds
}

// Expectations returns the expectations of all steps. A user can attach expectations to any step of the
// schedule. For example, a step that kills the leader may expect that a new leader is elected.
func (s Schedule) Expectations() []StepExpectation {
	var all []StepExpectation
	for i, step := range s {
		for _, e := range step.Expect {
			// Only Senkei writes scenes, and a saved one comes back from YAML without the mark.
			e.Promised = e.Promised || step.Scene != ""
			all = append(all, StepExpectation{
				Step: i + 1, Expectation: e, Fault: step.Fault != nil, At: step.At, For: step.For,
			})
		}
	}
	return all
}
