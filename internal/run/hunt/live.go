package hunt

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/batch/tally"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/nemesis"
)

// This file has the loop of a hunt on real nodes. Only the launch of a run has a goroutine of its own. Planning, judging
// and the list of attacks stay with the caller.

const (
	// reserve is the part of the budget in which no scene begins. It is for healing, final reads and judging.
	reserve = 10 * time.Second
	// runTimeMin is the shortest main phase that is worth a new cluster.
	runTimeMin = 5 * time.Second
)

// launchFunc carries out a run, and records it in dir. If disks is set, the nodes get Senkei's disks.
type launchFunc func(ctx context.Context, plan *runsetup.Plan, disks bool, dir harness.Dir, o experiment.Observer) error

// liveHunt is a hunt on real nodes. A run is expensive there, so each plays chosen attacks, and what it shows about the
// store shapes the next.
type liveHunt struct {
	*Hunt
	launch launchFunc

	runs     []*run // in the order in which they began
	laneMode laneMode
	// watchesDisks is set while runs get Senkei's disks even if they need none, to learn crash points.
	watchesDisks bool
	diskCalls    map[int][]*diskCall // by the size of the cluster, the rarest first
	startupNotes []string            // the start-up messages that Progress has received
}

func newLiveHunt(h *Hunt, launch launchFunc) *liveHunt {
	canCrash := h.offers.Lacks(cluster.CanCrashAtCalls) == nil
	skipsCrashes := h.Setup.Skip.Covers(nemesis.Crash{}) && h.Setup.Skip.Covers(nemesis.Crash{Power: true})
	return &liveHunt{
		Hunt: h, launch: launch, laneMode: h.firstLaneMode(),
		watchesDisks: canCrash && !skipsCrashes, diskCalls: map[int][]*diskCall{},
	}
}

// play plays runs until one is invalid, the time is over, ctx ends, or nothing is left to play.
func (h *liveHunt) play(ctx context.Context) error {
	h.began = time.Now()
	var launches sync.WaitGroup
	defer launches.Wait()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	// After an error, the other runs are stopped but still judged, because a violation outranks it.
	var failure error
	fail := func(err error) {
		failure = cmp.Or(failure, err)
		cancel()
	}

	var playing []*run
	finished := make(chan *run, lanesMax)
	for {
		for running.Err() == nil && len(playing) < h.lanes() {
			attacks := h.nextAttacks()
			limit := h.mainPhaseLimit()
			if len(attacks) == 0 || limit < runTimeMin {
				break
			}
			r, err := h.begin(ctx, attacks, limit, playing)
			if err != nil {
				fail(err)
				break
			}
			playing = append(playing, r)
			launches.Go(func() {
				r.err = r.launch(running, h.launch)
				r.stopped = running.Err() != nil
				finished <- r
			})
		}
		if len(playing) == 0 {
			return failure
		}

		select {
		case <-tick.C:
			h.noteSlowStarts(playing)
			h.noteSilence(playing)
		case r := <-finished:
			playing = slices.DeleteFunc(playing, func(other *run) bool { return other == r })
			if err := h.finish(ctx, r); err != nil {
				fail(err)
			}
			if h.phase == found {
				return failure
			}
			if h.showsBrokenSetup(r) {
				cancel()
			}
		}
	}
}

// showsBrokenSetup reports whether the description or the store is so broken that another run would only show the same
// as r.
func (h *liveHunt) showsBrokenSetup(r *run) bool {
	neverServes := r.standing != onTrial && !h.hasServed()
	return neverServes || tally.IsMisunderstood(r.result.Checks)
}

// mainPhaseLimit returns for how long the next run may begin scenes. No run gets more than a third of the budget, or
// else a minute, so that a slow one leaves time for other attacks. But a run may always last four times as long as its
// start.
func (h *liveHunt) mainPhaseLimit() time.Duration {
	share := max(h.Budget()/3, time.Minute, 4*h.startTime())
	return min(h.TimeLeft()-reserve-h.startTime(), share)
}
