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

// Probed is a run with an experiment. Its files are gone.
type Probed struct {
	Run
	Trace trace.Trace
}

// Probe makes an experiment on a run, and judges the run if it branches.
func (s *Search) Probe(ctx context.Context, t harness.Test, faults nemesis.Schedule, p trace.Probe) (Probed, error) {
	dir, err := s.build.TempRun()
	if err != nil {
		return Probed{}, err
	}
	r := Probed{Run: Run{Test: t, Schedule: faults, Dir: dir, temporary: dir}}
	defer r.discard()
	r.Record, r.Trace, err = s.build.Probe(ctx, t, faults, dir, p)
	switch {
	case errors.As(err, new(launch.StartError)):
		err = nil // the run stays unknown
	case err == nil && p.Salt != 0:
		err = s.judge(ctx, &r.Run)
	}
	return r, cmp.Or(ctx.Err(), err)
}

// Sources returns the folders of the store's packages; see [launch.Build.Sources].
func (s *Search) Sources(ctx context.Context) (map[string]string, error) { return s.build.Sources(ctx) }
