package search

import (
	"cmp"
	"context"
	"errors"

	"senkei/harness"
	"senkei/internal/virtual/launch"
	"senkei/internal/virtual/trace"
	"senkei/nemesis"
)

// Probed is a run with an experiment. [Search.Probe] has removed its files.
type Probed struct {
	Run
	Trace trace.Trace
}

// Probe makes an experiment on a run, and judges the run if it branches.
func (s *Search) Probe(ctx context.Context, t harness.Test, faults nemesis.Schedule, p trace.Probe) (Probed, error) {
	r, err := s.probe(ctx, t, faults, p)
	r.discard()
	return r, err
}

// probe is like Probe, but the caller must keep or discard the run.
func (s *Search) probe(ctx context.Context, t harness.Test, faults nemesis.Schedule, p trace.Probe) (Probed, error) {
	dir, err := s.build.TempRun()
	if err != nil {
		return Probed{}, err
	}
	r := Probed{Run: Run{Test: t, Schedule: faults, Dir: dir, temporary: dir}}
	r.Record, r.Trace, err = s.build.Probe(ctx, t, faults, dir, p)
	switch {
	case errors.As(err, new(launch.StartError)):
		err = nil // the run stays unknown
	case err == nil && p.Salt != 0:
		err = s.judge(ctx, &r.Run)
	}
	return r, cmp.Or(ctx.Err(), err)
}

// branchAsCrossCheck plays a continuation of planned, and returns its failures. Those that r lacks count with r.
func (s *Search) branchAsCrossCheck(ctx context.Context, r, planned *Run, p trace.Probe) (harness.Failures, error) {
	const text = "This run branched off another one at random, so a replay takes another course."
	branch, err := s.probe(ctx, planned.Test, planned.Schedule, p)
	if err == nil {
		err = branch.note(finding{text: text, isDoubt: true})
	}
	r.addCrossCheck(&branch.Run)
	return branch.Result.Failures, err
}

// Sources returns the folders of the store's packages; see [launch.Build.Sources].
func (s *Search) Sources(ctx context.Context) (map[string]string, error) { return s.build.Sources(ctx) }
