package sweep

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file gives the plans of state machines the faults of Config.Schedule. A Go store gets them from package
// seedsearch, as in a single run.

// ScheduleProfile is the default profile of a sweep with a schedule. It gives every seed the same nodes.
const ScheduleProfile = "standard"

// CheckSchedule returns a usage error if the plan of a seed cannot take the schedule. Otherwise it returns the notes on how
// that was read, and the kinds of fault in it.
func (c Config) CheckSchedule(seed uint64, profile simulation.Profile, w workloads.Workload) (notes, kinds []string, _ error) {
	if c.Schedule == nil {
		return nil, nil, nil
	}
	p, err := simulation.MakePlan(seed, profile, w)
	if err != nil {
		return nil, nil, err
	}
	notes, err = c.applySchedule(&p)
	return notes, nemesis.Schedule(p.Faults).Kinds(), err
}

// applySchedule replaces the faults of p with those of the schedule, if there is one.
func (c Config) applySchedule(p *simulation.Plan) (notes []string, _ error) {
	if c.Schedule == nil {
		return nil, nil
	}
	offers := sim.Offers()
	if c.NodeCommand != "" {
		offers = sim.OwnOffers(p.Changes)
	}

	// The runtime's own advice names a flag of "senkei run".
	for _, capability := range []cluster.Capability{cluster.CanWatchLogs, cluster.CanTrap, cluster.CanStall} {
		offers[capability] = errors.New("that needs a Go store, as in `senkei sim node`")
	}

	t := harness.Test{Runtime: record.MachineSim, Seed: p.Seed, Nodes: p.Nodes, Time: harness.Duration(p.Safety)}
	faults, notes, err := c.Schedule.Parse(&t, nemesis.Kinds(), offers, true)
	if err != nil {
		return nil, fmt.Errorf("%w\nSeed %d of the profile %s has %s", err, p.Seed, p.Profile, textfmt.Count(len(p.Nodes), "node"))
	}
	if err := c.checkSteps(faults, time.Duration(t.Time)); err != nil {
		return nil, usage.Errorf("--schedule %s: %w", c.Schedule.Path, err)
	}

	// If the schedule has made the run longer, the clients must still be at work during its last faults.
	stretch := float64(t.Time) / float64(p.Safety)
	for i, op := range p.Operations {
		p.Operations[i].At = time.Duration(float64(op.At) * stretch)
	}
	p.Safety = time.Duration(t.Time)
	p.Faults = simulation.Faults(faults)
	return notes, nil
}

// checkSteps refuses the steps that a plan of the given length would ignore or misjudge.
func (c Config) checkSteps(faults nemesis.Schedule, length time.Duration) error {
	if length > simulation.SafetyMax {
		return fmt.Errorf("it needs %v, and a plan lasts at most %v", length, simulation.SafetyMax)
	}
	for i, step := range faults {
		err := checkStep(step)
		if err == nil {
			continue
		}
		if c.NodeCommand == "" {
			err = fmt.Errorf("%w; use `senkei run --runtime sim`, or `senkei sim node`", err)
		}
		number := i + 1
		if step.Written > 0 {
			number = step.Written
		}
		return fmt.Errorf("step %d: %w", number, err)
	}
	return nil
}

func checkStep(step nemesis.Step) error {
	_, replacesDisk := step.Fault.(nemesis.Replace)
	switch {
	case len(step.Expect) > 0:
		return errors.New("a plan of state machines checks no expect")
	case step.Load != "":
		return errors.New("a plan of state machines fixes its operations beforehand, and so cannot change the load")
	case step.Fault != nil && (replacesDisk || !nemesis.Survivable(step.Fault)):
		// The profiles draw such faults only within the limits that Raft tolerates.
		return fmt.Errorf("a correct store need not survive every %s fault, but a plan of state machines would blame it",
			step.Fault.Kind())
	}
	return nil
}

// noteMissedFaults records a gap if no run had some of the Scheduled kinds of fault, as when a step waits in vain. It
// warns of the other faults that did not happen.
func (t *Totals) noteMissedFaults() {
	if len(t.Scheduled) == 0 || t.Tally.Total().Runs == 0 {
		return
	}
	applied := slices.Collect(maps.Keys(t.Counts.Faults))
	missed := slices.DeleteFunc(slices.Clone(t.Scheduled), func(kind string) bool { return slices.Contains(applied, kind) })
	if len(missed) > 0 {
		t.Tally.AddGap("no run had the schedule's %s", textfmt.Enumerate(missed))
	}
	if t.Counts.GivenUp > 0 {
		text := fmt.Sprintf("%s of the schedule could not be injected.", textfmt.Count(t.Counts.GivenUp, "fault"))
		t.Tally.AddWarning(tally.WarningOfNote(text, 0))
	}
	if t.Counts.Untriggered > 0 {
		text := fmt.Sprintf("The runs skipped %s that waited for events.", textfmt.Count(t.Counts.Untriggered, "step"))
		t.Tally.AddWarning(tally.WarningOfNote(text, 0))
	}
}
