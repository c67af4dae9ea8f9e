package hunt

import (
	"cmp"
	"context"
	"errors"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
)

// This file follows one run on real nodes, from its beginning to its verdict.

var errNoService = errors.New("the store did not serve")

// run is one run of a hunt on real nodes.
type run struct {
	number   int // counted from 1
	attacks  []*Attack
	tries    []*try // one for each attack
	spec     experiment.Spec
	variant  variant
	standing standing
	// startLimit, if set, is how long the cluster gets to serve.
	startLimit time.Duration
	service    *serviceWatch

	neighbors      []*run // the runs that were played at the same time
	silenceNotedAt time.Time

	// These fields are set when the run has ended.
	err     error // of the runner
	stopped bool  // the hunt ended the run, for a reason outside it
	dir     harness.Dir
	test    record.Record // as recorded
	result  harness.Result
}

// begin returns a run that plays attacks, which must be able to share one. No scene begins after the time limit.
func (h *liveHunt) begin(ctx context.Context, attacks []*Attack, limit time.Duration) (*run, error) {
	spec, err := h.planRun(ctx, attacks, limit)
	if err != nil {
		return nil, err
	}

	r := &run{number: len(h.runs) + 1, attacks: attacks, spec: spec, service: &serviceWatch{began: time.Now()}}
	r.variant = h.variantFor(attacks)
	r.spec.Disks = r.variant.disks
	r.standing = h.standingOf(r.variant)
	r.startLimit = h.startLimit(r)

	for _, a := range attacks {
		r.tries = append(r.tries, a.beginTry())
	}
	for _, other := range h.playing {
		r.neighbors = append(r.neighbors, other)
		other.neighbors = append(other.neighbors, r)
	}

	h.runs = append(h.runs, r)
	h.playing = append(h.playing, r)
	h.noteBeginning(r)
	return r, nil
}

func (r *run) hasServed() bool { return !r.service.read().servedAt.IsZero() }

// play carries out the run, and sets r.stopped.
func (r *run) play(ctx context.Context, runner experiment.Runner) (*experiment.Run, error) {
	limited, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if r.startLimit > 0 {
		giveUp := time.AfterFunc(r.startLimit, func() {
			if !r.hasServed() {
				cancel(errNoService)
			}
		})
		defer giveUp.Stop()
	}

	ended, err := runner.Run(limited, r.spec, r.service)
	r.stopped = ctx.Err() != nil
	if errors.Is(context.Cause(limited), errNoService) {
		return ended, errNoService
	}
	return ended, err
}

// finish takes in the results of [run.play], and records what became of the run's attacks. None of its tries is under way
// afterwards. An error ends the hunt.
func (h *liveHunt) finish(ctx context.Context, r *run, ended *experiment.Run, err error) error {
	if ended == nil { // the run did not even get a directory
		r.countTries()
		return err
	}
	r.dir, r.err = ended.Dir, err

	// A trusted cluster that starts and then never serves is judged like any other.
	if !r.hasServed() && (r.err != nil || r.standing == onTrial) {
		return h.finishUnstarted(ctx, r)
	}

	err = h.check(ctx, r, ended)
	h.longestRun = max(h.longestRun, time.Since(r.service.began))
	h.noteVerdict(r)
	h.record(r)
	return cmp.Or(r.err, err)
}

// check sets r.test and r.result. The hunt does not leave this to the runner, for three reasons. The report needs the
// run's replay command, which is known only now. A run that ended with an error may hold a violation. And checks take
// much memory, so they must take turns.
func (h *liveHunt) check(ctx context.Context, r *run, ended *experiment.Run) error {
	var replayErr error
	r.test, replayErr = h.recordReplay(r.dir)

	result, err := h.Check(ctx, r.dir)
	if err != nil && result.Checks.Status != checker.Invalid {
		result.Checks = checker.Verdict{Summary: checker.SummaryUnknown, Reason: err.Error()}
	}
	ended.SetResult(result)
	r.result = ended.Result

	if ended.TimedOut() { // it was ended by force, and may lack files
		return nil
	}
	return replayErr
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
