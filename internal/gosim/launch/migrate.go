package launch

import (
	"fmt"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// This file reconstructs the input of a simulated run whose release stored no input.json.

// specOfJob returns the input that the driver got.
func specOfJob(dir harness.Dir, stored Record) (experiment.Spec, error) {
	faults, err := stored.Job.Schedule()
	if err != nil {
		return experiment.Spec{}, fmt.Errorf("%s: %w", dir.Simulation(), err)
	}
	return experiment.Spec{Test: record.StoredTest{Record: stored.Job.Test}.Migrate().Test, Faults: faults}, nil
}

// specOfTest returns the input of a run of state machines, whose test.json is ended.
func specOfTest(dir harness.Dir, ended record.Record) (experiment.Spec, error) {
	settings := ended.Settings()
	settings.Expect = nil // the faults have them, and a scenario would renumber only those

	faults, err := plannedFaults(dir, ended.Test)
	return experiment.Spec{Test: settings, Faults: faults}, err
}

// plannedFaults reads or draws the schedule of a run of state machines again.
func plannedFaults(dir harness.Dir, t harness.Test) (nemesis.Schedule, error) {
	parts, err := stateMachineParts(t)
	if err != nil {
		return nil, err
	}
	offers := parts.Runtime.Offers(parts.System)

	for _, text := range t.Files { // the reference store has no description, so this is the schedule
		run := nemesis.Profile{
			Nodes: t.Nodes, Kinds: nemesis.Kinds(), Offers: offers, Duration: time.Duration(t.Time), Seed: t.Seed,
		}
		if faults, err := schedulefile.Read(run, strings.NewReader(text), nil); err == nil {
			return faults, nil
		}
	}

	// The applied faults stand in for a schedule that is no longer accepted, was a pipe, or was too large to keep.
	if len(t.Files) > 0 || strings.Contains(t.Replay, "--schedule") {
		return dir.Schedule(nemesis.Kinds())
	}
	return harness.Plan(t, nemesis.Kinds(), offers)
}
