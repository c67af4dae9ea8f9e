package launch

import (
	"context"
	"errors"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/simulation"
	"senkei/internal/base/usage"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/job"
	"senkei/nemesis"
)

// This file repeats a run of the reference store on the runtime harness.Simulated. A job decides such a run just as it
// does one of Go programs, so both are replayed and shrunk alike. But the nodes are state machines in this process, and
// need no driver.

// NewEmptyBuild returns a build without executables, for tests on the runtime harness.Simulated. The caller must close
// it.
func NewEmptyBuild() (*Build, error) {
	removeAbandonedBuilds()
	dir, err := owner.TempDir(buildName)
	if err != nil {
		return nil, err
	}
	runsDir, err := owner.MemoryDir(buildName)
	if err != nil {
		return nil, errors.Join(err, dir.Remove())
	}
	return &Build{dir: dir, runsDir: runsDir}, nil
}

func stateMachineParts(t harness.Test) (harness.Parts, error) {
	sys, err1 := systems.Find(systems.Reference)
	workload, err2 := usage.FindWorkload(t.Workload)
	if err := errors.Join(err1, err2); err != nil {
		return harness.Parts{}, err
	}
	return harness.Parts{
		Runtime:  simulation.Runtime(t.Seed, time.Duration(t.OpTimeout)),
		System:   sys.New(systems.Options{Runtime: t.Runtime, Isolation: t.Isolation}),
		Workload: workload,
	}, nil
}

func runStateMachines(ctx context.Context, j job.Job, dir harness.Dir) error {
	parts, err := stateMachineParts(j.Test)
	if err != nil {
		return err
	}
	if parts.Schedule, err = j.Schedule(); err != nil {
		return err
	}
	return harness.Run(ctx, j.Test, parts, dir)
}

// DeriveRecord returns the record of a run on the runtime harness.Simulated that has none, from its test.
func DeriveRecord(dir harness.Dir, ended harness.Test) (Record, error) {
	t := harness.Test{
		System: ended.System, Runtime: ended.Runtime, Bug: ended.Bug, Direct: ended.Direct, Nodes: ended.Nodes,
		Seed: ended.Seed, Time: ended.Time, OpTimeout: ended.OpTimeout, Nemesis: ended.Nemesis, Profile: ended.Profile,
		Hold: ended.Hold, Interval: ended.Interval, Recover: ended.Recover,
		Workload: ended.Workload, Without: ended.Without, Clients: ended.Clients, Keys: ended.Keys,
		OpsPerKey: ended.OpsPerKey, Rate: ended.Rate, Skew: ended.Skew, Reads: ended.Reads, ValueBytes: ended.ValueBytes,
		TxnLength: ended.TxnLength, Level: ended.Level, Isolation: ended.Isolation, Judged: ended.Judged,
	}
	faults, err := plannedFaults(dir, ended)
	if err != nil {
		return Record{}, err
	}
	j, err1 := job.New(t, faults)
	hash, err2 := digest("", dir)
	return Record{Job: j, Digest: hash}, errors.Join(err1, err2)
}

func plannedFaults(dir harness.Dir, t harness.Test) (nemesis.Schedule, error) {
	parts, err := stateMachineParts(t)
	if err != nil {
		return nil, err
	}
	offers := parts.Runtime.Offers(parts.System)
	for _, text := range t.Files { // the reference store has no description, so this is the schedule
		run := nemesis.Profile{
			Nodes: t.Nodes, Kinds: nemesis.Kinds(), Offers: offers, Duration: time.Duration(t.Time), Seed: t.Seed,
			Dialect: max(t.Dialect, 1),
		}
		if faults, err := run.ReadSchedule(strings.NewReader(text), nil); err == nil {
			return faults, nil
		}
		return nemesis.ReadSchedule(strings.NewReader(text), run.Kinds) // older releases accepted fractions
	}
	if strings.Contains(t.Replay, "--schedule") { // it was a pipe, or too large to keep
		return dir.Schedule(nemesis.Kinds())
	}
	return harness.Plan(t, nemesis.Kinds(), offers)
}
