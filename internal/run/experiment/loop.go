package experiment

import (
	"cmp"
	"context"
	"errors"
	"time"

	"senkei/harness/record/signature"
)

var (
	// ErrStop is the error with which a policy ends its tries early. The loop does not report it.
	ErrStop = errors.New("begin no further try")
	// ErrOutOfTime means that the deadline passed before all runs had begun.
	ErrOutOfTime = errors.New("the budget is used up")
)

// Loop plays many tries on one runner, several at a time, and owns their budget. It belongs to one goroutine.
//
// No try begins after the deadline. A run that overstays it is ended, and kept as undecided; see budget.go.
type Loop struct {
	Runner Runner
	// Jobs is the number of tries at a time. 0 means 1.
	Jobs int
	// Deadline is the end of the budget, or zero if there is none. A policy may move it between two tries.
	Deadline time.Time

	// Overstayed holds the runs that the budget has ended. They are in the store.
	Overstayed []*Run

	ended int           // the tries that have ended by themselves
	spent time.Duration // by those tries

	crossChecked signature.Failures // see KeepIfCrossCheckFailed
}

// HasTimeFor reports whether more than d is left of the budget.
func (l *Loop) HasTimeFor(d time.Duration) bool {
	return l.Deadline.IsZero() || time.Until(l.Deadline) > d
}

// Within calls phase with a budget of d, or with what is left of the whole budget if that is less.
func (l *Loop) Within(d time.Duration, phase func() error) error {
	whole := l.Deadline
	defer func() { l.Deadline = whole }()

	if l.HasTimeFor(d) {
		l.Deadline = time.Now().Add(d)
	}
	return phase()
}

// Series is a policy for a sequence of tries. A T describes one try, such as a seed.
//
// Only Play runs concurrently. The other functions run on the goroutine that called [Play], so a policy needs no locks.
type Series[T any] struct {
	// Next returns the try to begin now, if there is one. It is asked again whenever a try has ended. The series is
	// over once Next has none, and none is under way.
	Next func() (try T, ok bool)

	// Play makes the runs of a try on the loop's runner, and returns the one that counts.
	Play func(ctx context.Context, try T) (*Run, error)

	// Done receives the results of Play, in the order in which the tries end. If it returns an error, no further try
	// begins, but those under way still reach it.
	Done func(try T, run *Run, err error) error

	// Owed is the number of tries that begin even after the deadline, because there is no verdict without them. Once a
	// run has overstayed, none is owed any more: the others would probably overstay too.
	Owed int

	// Tick, if set, is called each second while tries are under way. Next is then asked again too.
	Tick func()
}

// Play plays a series, and returns when no try is under way any more. It returns the first error of Done apart from
// [ErrStop], or else that of ctx. Reaching the deadline is no error.
func Play[T any](ctx context.Context, l *Loop, series Series[T]) error {
	type result struct {
		try  T
		run  *Run
		err  error
		took time.Duration
	}
	results := make(chan result)

	var ticks <-chan time.Time
	if series.Tick != nil {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		ticks = ticker.C
	}

	var (
		begun, underWay int
		isStopped       bool
		failure         error
	)
	mayBegin := func() bool {
		hasTime := begun < series.Owed || l.HasTimeFor(0)
		return hasTime && !isStopped && ctx.Err() == nil && underWay < max(l.Jobs, 1)
	}

	for {
		for mayBegin() {
			try, ok := series.Next()
			if !ok {
				break
			}
			begun++
			underWay++

			limited := l.withAllowance(ctx)
			go func() {
				began := time.Now()
				run, err := series.Play(limited, try)
				results <- result{try, run, err, time.Since(began)}
			}()
		}

		switch {
		case underWay > 0:
		case isStopped:
			return failure
		default:
			return ctx.Err()
		}

		select {
		case <-ticks:
			series.Tick()

		case r := <-results:
			underWay--
			if r.run != nil && r.run.TimedOut() {
				series.Owed = 0
			}
			err := cmp.Or(r.err, l.settle(ctx, r.run, r.took))

			err = series.Done(r.try, r.run, err)
			isStopped = isStopped || err != nil
			if !errors.Is(err, ErrStop) {
				failure = cmp.Or(failure, err)
			}
		}
	}
}

// withAllowance returns the context of a try, which tells [Limit] how long its runs may take.
func (l *Loop) withAllowance(ctx context.Context) context.Context {
	if l.Deadline.IsZero() {
		return ctx
	}

	usual := l.spent / time.Duration(max(l.ended, 1))
	granted := allowance{deadline: l.Deadline, patience: max(patienceMin, patienceFactor*usual)}
	return context.WithValue(ctx, allowanceKey{}, granted)
}

// settle keeps a run that has overstayed. Any other try counts towards the usual time. run is nil after some errors.
func (l *Loop) settle(ctx context.Context, run *Run, took time.Duration) error {
	if run != nil && run.TimedOut() {
		l.Overstayed = append(l.Overstayed, run)
		return l.Runner.Keep(ctx, run)
	}

	l.ended++
	l.spent += took
	return nil
}

// Each makes a run of each spec, and passes the runs to use in the order of their specs. So the caller's result does not
// depend on which run ends first. use must keep or discard each run.
//
// If use returns an error, such as [ErrStop], no further run begins, but those under way still reach it. Each returns
// [ErrOutOfTime] if the deadline has kept a run from beginning.
func (l *Loop) Each(ctx context.Context, specs []Spec, use func(*Run) error) error {
	return l.each(ctx, specs, 0, use)
}

// Once makes a single run, even if the deadline has passed. The caller must keep or discard it.
func (l *Loop) Once(ctx context.Context, spec Spec) (run *Run, err error) {
	err = l.each(ctx, []Spec{spec}, 1, func(r *Run) error {
		run = r
		return nil
	})
	return run, err
}

// Repeat makes a simulated run again, and keeps the new run. It is an error if the cluster does not start.
func (l *Loop) Repeat(ctx context.Context, recorded *Run) (*Run, error) {
	again, err := l.Once(ctx, recorded.Spec)
	if err != nil {
		return nil, err
	}
	if again.StartErr != nil {
		return nil, again.StartErr
	}
	return again, l.Runner.Keep(ctx, again)
}

// each implements Each, with so many runs that are owed.
func (l *Loop) each(ctx context.Context, specs []Spec, owed int, use func(*Run) error) error {
	var (
		begun, used int
		waiting     = map[int]*Run{} // ended before an earlier one; nil after an error
		isStopped   bool
	)

	next := func() (int, bool) {
		// While one run is slow, the others must not get far ahead. Their work is in vain if it stops the series.
		isFarAhead := begun-used >= 2*max(l.Jobs, 1)
		if begun == len(specs) || isFarAhead {
			return 0, false
		}
		begun++
		return begun - 1, true
	}

	play := func(ctx context.Context, i int) (*Run, error) { return l.Runner.Run(ctx, specs[i], NopObserver{}) }

	done := func(i int, run *Run, err error) error {
		if err != nil {
			run = nil
		}
		waiting[i] = run

		for {
			run, hasEnded := waiting[used]
			if !hasEnded {
				return err
			}
			delete(waiting, used)
			used++

			if run != nil {
				useErr := use(run)
				isStopped = isStopped || useErr != nil
				if err == nil || errors.Is(err, ErrStop) {
					err = cmp.Or(useErr, err)
				}
			}
		}
	}

	err := Play(ctx, l, Series[int]{Next: next, Play: play, Done: done, Owed: owed})
	if err == nil && !isStopped && begun < len(specs) {
		return ErrOutOfTime
	}
	return err
}

// KeepIfCrossCheckFailed keeps a run whose cross-checks have a further failure, so that its Result has that failure too.
// One run for each such failure is enough for the verdict, and bounds the disk space.
func (l *Loop) KeepIfCrossCheckFailed(ctx context.Context, run *Run) error {
	further := run.AllFailures()[len(run.Result.Failures):]

	seen := len(l.crossChecked)
	l.crossChecked = l.crossChecked.With(further...)
	if len(l.crossChecked) == seen {
		return nil
	}
	return l.Runner.Keep(ctx, run)
}
