package simrunner

import (
	"context"
	"os"
	"time"

	"senkei/internal/gosim/launch"
	"senkei/internal/run/experiment"
)

// PrepareDebug returns the build on which to debug a run, and the stop at a target such as "n2". That build is an
// unoptimized one, unless the run repeats only with optimizations. The caller must close it when it no longer needs the runner.
func (s *Runner) PrepareDebug(
	ctx context.Context, recorded *experiment.Run, target string, at time.Duration,
) (*launch.Build, launch.Stop, error) {
	stop, err := launch.NewStop(s.system, recorded.Spec.Test, target, at)
	if err != nil {
		return nil, stop, err
	}
	s.Progress("Building the store without optimizations, so that its variables can be read.")
	plain, err := s.build.Unoptimized(ctx, recorded.Spec.Test.Bug)
	switch {
	case err != nil || repeatsOn(ctx, plain, recorded):
	case repeatsOn(ctx, s.build, recorded):
		s.Progress("The run repeats only with optimizations. They stay on, so some variables cannot be read.")
		return s.build, stop, plain.Close()
	case ctx.Err() == nil:
		s.Progress("Warning: the seed runs differently on this build, so the times in its report do not apply.")
	}
	return plain, stop, err
}

func repeatsOn(ctx context.Context, b *launch.Build, recorded *experiment.Run) bool {
	dir, err := b.TempRun()
	if err != nil {
		return false
	}
	defer os.RemoveAll(string(dir))
	again, err := b.Run(ctx, recorded.Spec, dir, nil)
	return err == nil && again.Digest == recorded.Digest
}
