package launch

import (
	"context"
	"errors"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/gosim/job"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
)

// This file repeats a run of the reference store on the runtime record.MachineSim. A job decides such a run just as it
// does one of Go programs, so both are replayed and shrunk alike. But the nodes are state machines in this process, and
// need no driver.

// NewEmptyBuild returns a build without executables, for tests on the runtime record.MachineSim. The caller must close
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
	parts, err := stateMachineParts(j.Test.Test)
	if err != nil {
		return err
	}
	if parts.Schedule, err = j.Schedule(); err != nil {
		return err
	}
	return harness.Run(ctx, j.Test.Test, parts, dir)
}
