package hunt

import (
	"cmp"
	"context"
	"errors"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/run/runsetup"
)

// This file follows one run on real nodes, from its beginning to its verdict.

var errNoService = errors.New("the store did not serve")

// run is one run of a hunt on real nodes.
type run struct {
	number   int // counted from 1
	attacks  []*Attack
	tries    []*try // one for each attack
	plan     *runsetup.Plan
	dir      harness.Dir
	variant  variant
	standing standing
	// startLimit, if set, is how long the cluster gets to serve.
	startLimit time.Duration
	service    *serviceWatch

	neighbors      []*run // the runs that were played at the same time
	silenceNotedAt time.Time

	// These fields are set when the launch has returned.
	err     error
	stopped bool // the hunt ended the launch, for a reason outside this run
	test    harness.Test
	result  harness.Result
}

// begin returns a run that plays attacks, which must be able to share one. No scene begins after the time limit.
func (h *liveHunt) begin(ctx context.Context, attacks []*Attack, limit time.Duration, playing []*run) (*run, error) {
	plan, err := h.planRun(ctx, attacks, limit)
	if err != nil {
		return nil, err
	}
	dir, err := harness.NewDir(h.Store, plan.Test.Name, plan.Test.Started)
	if err != nil {
		return nil, err
	}

	r := &run{number: len(h.runs) + 1, attacks: attacks, plan: plan, dir: dir, service: &serviceWatch{began: time.Now()}}
	r.variant = h.variantFor(attacks)
	r.standing = h.standingOf(r.variant)
	r.startLimit = h.startLimit(r)
	for _, a := range attacks {
		r.tries = append(r.tries, a.beginTry())
	}
	for _, other := range playing {
		r.neighbors = append(r.neighbors, other)
		other.neighbors = append(other.neighbors, r)
	}

	h.runs = append(h.runs, r)
	h.noteBeginning(r)
	return r, nil
}

func (r *run) hasServed() bool { return !r.service.read().servedAt.IsZero() }

// launch carries out the run.
func (r *run) launch(ctx context.Context, launch launchFunc) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if r.startLimit > 0 {
		giveUp := time.AfterFunc(r.startLimit, func() {
			if !r.hasServed() {
				cancel(errNoService)
			}
		})
		defer giveUp.Stop()
	}

	err := launch(ctx, r.plan, r.variant.disks, r.dir, r.service)
	if errors.Is(context.Cause(ctx), errNoService) {
		return errNoService
	}
	return err
}

// finish judges a run whose launch has returned, and records what became of its attacks. None of its tries is under way
// afterwards. An error ends the hunt.
func (h *liveHunt) finish(ctx context.Context, r *run) error {
	// A trusted cluster that starts and then never serves is judged like any other.
	if !r.hasServed() && (r.err != nil || r.standing == onTrial) {
		return h.finishUnstarted(ctx, r)
	}

	// Judge the run even after an error, because its history may hold a violation.
	var replayErr, judgeErr error
	r.test, replayErr = h.recordReplay(r.dir)
	r.result, judgeErr = h.Judge(ctx, r.dir)
	if judgeErr != nil && r.result.Checks.Status != checker.Invalid {
		r.result.Checks = checker.Verdict{Summary: checker.NothingProved, Reason: judgeErr.Error()}
	}
	h.longestRun = max(h.longestRun, time.Since(r.service.began))

	h.noteVerdict(r)
	h.record(r)
	return cmp.Or(r.err, replayErr)
}

// countTries lets all the run's attacks use their turn.
func (r *run) countTries() {
	for _, t := range r.tries {
		t.becomeCounted()
	}
}

// returnTries gives all the run's attacks their turn back.
func (r *run) returnTries() {
	for _, t := range r.tries {
		t.becomeReturned()
	}
}
