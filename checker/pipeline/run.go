package pipeline

import (
	"context"
	"errors"

	"senkei/checker"
	"senkei/checker/parallel"
)

// Run is the check of a recorded run's history. Unlike [Check], it leaves the search and the report to its caller, which
// knows the store's promises and the run's other files. The budget, the certificate and the rules on thin evidence are
// those of any history.
type Run struct {
	*Result
	plan plan
}

// OpenRun reads the history of a run. The request must have a Property. The caller must close the run.
func OpenRun(ctx context.Context, path string, req Request) (*Run, error) {
	p, err := req.plan()
	if err != nil {
		return nil, err
	}
	p.isRun = true

	in, err := Read(ctx, path, p.Read)
	if err != nil {
		return nil, err
	}
	return &Run{Result: &Result{Input: in}, plan: p}, nil
}

// Limits returns the limits of the request, as the search must apply them.
func (r *Run) Limits() checker.Limits { return r.plan.Limits }

// Budget returns the context within whose memory all further steps must stay, including the report.
func (r *Run) Budget(ctx context.Context) (_ context.Context, release func()) {
	return r.plan.memoryBudget(r.Input).Begin(ctx)
}

// SearchBudget returns the share of the budget in which the caller must reach its verdict.
func (r *Run) SearchBudget(ctx context.Context) (_ context.Context, release func()) {
	ctx, stop := r.plan.searchBudget(ctx)
	ctx, unguard := parallel.GuardMemory(ctx, r.plan.Limits)
	return ctx, func() {
		unguard()
		stop()
	}
}

// Conclude completes the Result. It takes the verdict on the whole run, and that on the property alone, which a
// certificate proves. If needsOperations is set, a valid run with too few of them becomes unknown.
func (r *Run) Conclude(ctx context.Context, run, property checker.Verdict, needsOperations bool) error {
	if run.Status != checker.Invalid && errors.Is(parallel.Ended(ctx), parallel.ErrInterrupted) {
		return parallel.ErrInterrupted
	}

	r.Verdict, r.Counts, r.Duration = run, r.Ops.Evidence.Counts, r.Ops.Duration
	if run.Status == checker.Valid && needsOperations { // otherwise one of the run's own checks has named the cause
		r.Verdict = r.Ops.Evidence.DowngradeIfVacuous(r.plan.Property, run)
	}

	r.plan.certify(ctx, r.Result, r.plan.Property, property)
	r.plan.conclude(ctx, r.Result)
	return nil
}
