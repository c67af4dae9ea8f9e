package hunt

import (
	"cmp"
	"context"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
	"senkei/nemesis"
)

// This file decides when the runs of a hunt on real nodes begin and end. Only [run.play] has a goroutine of its own.
// Planning, judging and the list of attacks stay with the caller, so they need no lock.

const (
	// reserve is the part of the budget in which no scene begins. It is for healing, final reads and judging.
	reserve = 10 * time.Second
	// runTimeMin is the shortest main phase that is worth a new cluster.
	runTimeMin = 5 * time.Second
)

// liveHunt is a hunt on real nodes. A run is expensive there, so each plays chosen attacks, and what it shows about the
// store shapes the next.
type liveHunt struct {
	*Hunt

	runs     []*run // in the order in which they began
	playing  []*run // those of runs that are under way
	laneMode laneMode
	// watchesDisks is set while runs get Senkei's disks even if they need none, to learn crash points.
	watchesDisks bool
	diskCalls    map[int][]*diskCall // by the size of the cluster, the rarest first
	startupNotes []string            // the start-up messages that Progress has received
}

func newLiveHunt(h *Hunt) *liveHunt {
	canCrash := h.offers.Lacks(cluster.CanCrashAtCalls) == nil && !h.isCrashStop
	skipsCrashes := h.Setup.Skip.Covers(nemesis.Crash{}) && h.Setup.Skip.Covers(nemesis.Crash{Power: true})
	return &liveHunt{
		Hunt: h, laneMode: h.firstLaneMode(), watchesDisks: canCrash && !skipsCrashes, diskCalls: map[int][]*diskCall{},
	}
}

// playRuns plays runs until one is invalid, the time is over, ctx ends, or nothing is left to play.
func (h *liveHunt) playRuns(ctx context.Context) error {
	// Once the hunt is over, the runs under way are stopped: on real nodes, they could take minutes.
	running, stopRuns := context.WithCancel(ctx)
	defer stopRuns()

	var planErr error
	next := func() (*run, bool) {
		r, err := h.beginNextRun(ctx)
		if err != nil {
			planErr = err
			stopRuns()
		}
		return r, r != nil
	}

	done := func(r *run, ended *experiment.Run, err error) error {
		h.playing = slices.DeleteFunc(h.playing, func(other *run) bool { return other == r })

		// The runs that a violation has stopped are not worth the wait for their checks. Those that an error has stopped
		// are judged, because a violation outranks the error.
		if h.phase == found {
			return experiment.ErrStop
		}
		err = h.finish(ctx, r, ended, err)
		if err == nil {
			h.noteBrokenSetup(r)
		}

		if err == nil && !h.isOver() {
			return nil
		}
		stopRuns()
		return cmp.Or(err, experiment.ErrStop)
	}

	err := experiment.Play(running, &h.loop, experiment.Series[*run]{
		Next: next,
		Play: func(ctx context.Context, r *run) (*experiment.Run, error) { return r.play(ctx, h.loop.Runner) },
		Done: done,
		Tick: func() {
			h.noteSlowStarts()
			h.noteSilence()
		},
	})
	if len(h.possibleAttacks()) == 0 {
		h.stop("no attack is left that is possible here")
	}
	return cmp.Or(planErr, err)
}

// beginNextRun returns nil if no run is to begin now.
func (h *liveHunt) beginNextRun(ctx context.Context) (*run, error) {
	limit := h.mainPhaseLimit()
	if len(h.playing) >= h.lanes() || limit < runTimeMin {
		return nil, nil
	}

	attacks := h.nextAttacks()
	if len(attacks) == 0 {
		return nil, nil
	}
	return h.begin(ctx, attacks, limit)
}

// noteBrokenSetup stops the hunt if the description or the store is so broken that another run would only show the same
// as r.
func (h *liveHunt) noteBrokenSetup(r *run) {
	if r.hasServed() || tally.IsMisunderstood(r.result.Checks) {
		h.noteAnswers(r.result.Checks)
	}

	switch neverServes := r.standing != onTrial && !h.hasServed(); {
	case h.bypass != "":
		h.stop("network faults do not work here: " + h.bypass)
	case neverServes:
		h.stop("no operation has succeeded, so further runs would show the same")
	}
}

// mainPhaseLimit returns for how long the next run may begin scenes. No run gets more than a third of the budget, or
// else a minute, so that a slow one leaves time for other attacks. But a run may always last four times as long as its
// start.
func (h *liveHunt) mainPhaseLimit() time.Duration {
	share := max(h.Budget()/3, time.Minute, 4*h.startTime())
	return min(h.TimeLeft()-reserve-h.startTime(), share)
}
