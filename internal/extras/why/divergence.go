package why

import (
	"context"

	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
)

// explainDivergence returns the error for a traced replay whose digest differs from the run's.
//
// That alone proves nothing about the store, because the trace may be the cause. So a replay without a trace decides
// between [ErrDiffers] and [ErrTraceDiffers].
func (in *investigation) explainDivergence(ctx context.Context) error {
	plain := in.run.Spec.WithProbe(trace.Probe{}) // the empty probe spares the verdict and the cross-checks
	r, err := in.loop.Once(ctx, plain)
	if err != nil {
		return err
	}
	defer r.Discard()
	in.runs++

	switch {
	case r.HasOverstayed():
		return experiment.ErrOutOfTime
	case r.Digest != in.run.Digest:
		return ErrDiffers
	}
	return ErrTraceDiffers
}
