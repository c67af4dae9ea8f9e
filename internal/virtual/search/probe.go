package search

import (
	"cmp"
	"context"
	"errors"
	"time"

	"senkei/harness"
	"senkei/internal/base/usage"
	"senkei/internal/check/judge"
	"senkei/internal/virtual/launch"
	"senkei/internal/virtual/trace"
	"senkei/nemesis"
)

// Probe makes an experiment on a run, and judges the run if it branches. The run's files are gone when Probe returns.
func (s *Search) Probe(ctx context.Context, t harness.Test, faults nemesis.Schedule, p trace.Probe) (*Run, trace.Trace, error) {
	dir, err := s.build.TempRun()
	if err != nil {
		return nil, trace.Trace{}, err
	}
	r := &Run{Test: t, Schedule: faults, Dir: dir}
	defer r.discard()
	var observed trace.Trace
	r.Record, observed, err = s.build.Probe(ctx, t, faults, dir, p)
	switch {
	case errors.As(err, new(launch.StartError)):
		err = nil // the run stays unknown
	case err == nil && p.Salt != 0:
		r.Result, err = judgeBriefly(ctx, r)
	}
	return r, observed, cmp.Or(ctx.Err(), err)
}

// probeCheckTime bounds the check of a probed run, which is unknown beyond it.
const probeCheckTime = 30 * time.Second

func judgeBriefly(ctx context.Context, r *Run) (harness.Result, error) {
	w, err := usage.FindWorkload(r.Test.Workload)
	if err != nil {
		return harness.Result{}, err
	}
	ctx, cancel := judge.WithTimeLimit(ctx, probeCheckTime)
	defer cancel()
	result, err := harness.JudgeWith(ctx, r.Dir, w, harness.JudgeOptions{Properties: harness.RunProperties(), VerdictOnly: true})
	if errors.Is(err, harness.ErrCheckTimeout) {
		return harness.Result{}, nil
	}
	return result, err
}

// Sources returns the folders of the store's packages; see [launch.Build.Sources].
func (s *Search) Sources(ctx context.Context) (map[string]string, error) { return s.build.Sources(ctx) }
