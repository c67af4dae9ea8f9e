package hunt

import (
	"time"

	"senkei/checker"
	"senkei/internal/shrink"
)

// This file decides whether a hunt shrinks the violation that it has found.

const (
	// liveShrinkTimeMax bounds the estimate up to which a hunt shrinks on real nodes, while the user waits.
	liveShrinkTimeMax = 2 * time.Minute
	// shrinkSetupTime allows for building the store again.
	shrinkSetupTime = 10 * time.Second
)

// Shrinking is the plan for shrinking a hunt's violation.
type Shrinking struct {
	// Estimate is how long it may take, judging by the time of the run.
	Estimate time.Duration
	// Budget is how long it gets. It is 0 if the estimate does not fit, and shrinking is left to the user.
	Budget time.Duration
}

// planShrinking returns nil unless the hunt has found a violation in a run with faults.
func (h *Hunt) planShrinking(o Outcome) *Shrinking {
	if o.ExitCode != checker.Invalid.ExitCode() || o.Run == "" {
		return nil
	}

	faults := len(shrink.AppliedFaults(o.Run))
	if faults == 0 {
		return nil
	}

	left := h.TimeLeft()
	needed, limit := shrink.LiveTime(o.runTime, faults), min(left, liveShrinkTimeMax)
	if h.IsGoSim() {
		needed, limit = shrink.SimulatedTime(o.runTime, faults, h.JobsMax()), left
	}
	needed += shrinkSetupTime

	plan := &Shrinking{Estimate: needed.Round(shrinkSetupTime)}
	if needed <= limit {
		plan.Budget = min(left, 2*limit) // the estimate is rough
	}
	return plan
}
