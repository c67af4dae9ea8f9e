package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// ReadRun returns the input of the simulated run in dir, and its record. The record lacks a digest if the run was cut
// short.
func ReadRun(dir harness.Dir) (experiment.Spec, Record, error) {
	ended, err := dir.ReadTest()
	if err != nil {
		return experiment.Spec{}, Record{}, err
	}

	// "senkei run" writes no record for state machines, whose history alone gives the digest.
	stored, recordErr := ReadRecord(dir)
	isRecordMissing := errors.Is(recordErr, fs.ErrNotExist)
	if recordErr != nil && !isRecordMissing {
		return experiment.Spec{}, Record{}, recordErr
	}
	if isRecordMissing && ended.Runtime == record.MachineSim {
		if stored.Digest, err = digest("", dir); err != nil {
			return experiment.Spec{}, Record{}, err
		}
	}

	spec, err := experiment.ReadSpec(dir)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
	case !isRecordMissing:
		spec, err = specOfJob(dir, stored)
	case ended.Runtime == record.MachineSim:
		spec.Test = ended.Settings()
		spec.Test.Expect = nil // the faults have them, and a scenario would renumber only those
		spec.Faults, err = plannedFaults(dir, ended.Test)
	default:
		err = recordErr
	}

	spec.Test = spec.Test.WithProvenance(ended.Test)
	spec.Test.Name = ended.Name
	return spec, stored, err
}

// The functions below reconstruct the input of a run whose release stored none.

// specOfJob returns the input that the driver got.
func specOfJob(dir harness.Dir, stored Record) (experiment.Spec, error) {
	faults, err := stored.Job.Schedule()
	if err != nil {
		return experiment.Spec{}, fmt.Errorf("%s: %w", dir.Simulation(), err)
	}
	return experiment.Spec{Test: record.StoredTest{Record: stored.Job.Test}.Migrate().Test, Faults: faults}, nil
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
