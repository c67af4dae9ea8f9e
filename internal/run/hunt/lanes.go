package hunt

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness"
	"senkei/internal/batch/tally"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
)

// This file decides when runs begin. A run mostly waits, for elections and timeouts, so several can share a machine.
// Only the launch of a run has a goroutine of its own. Planning, judging and the list of attacks stay with the caller.

const (
	// lanesMax is the largest number of runs at a time.
	lanesMax = 3
	// heavyStartTime is the time to start from which a store is taken to need the machine for itself.
	heavyStartTime = 15 * time.Second
	// silenceNoteInterval is the time between two lines of progress on a store that does not serve.
	silenceNoteInterval = 20 * time.Second
	// quietStartTime is how long a cluster may take to start before the user is told about its start-up.
	quietStartTime = 5 * time.Second
)

// playLive plays runs on real nodes, until one is invalid, the time is over, ctx ends, or nothing is left to play.
func (h *Hunt) playLive(ctx context.Context, runtime runtimes.Runtime) (err error) {
	h.launcher, err = h.Setup.NewLauncher(ctx, h.System, runtime)
	if err != nil {
		return err
	}
	defer h.launcher.Close()
	h.began = time.Now()
	// Each run swaps the standard logger's output and restores it, but runs end in any order.
	defer systems.CountUnsolicitedResponses()()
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
			r, err := h.begin(ctx, attacks, limit)
			if err != nil {
				fail(err)
				break
			}
			playing = append(playing, r)
			for _, other := range playing {
				other.hadCompany = other.hadCompany || len(playing) > 1
			}
			launches.Go(func() {
				r.err = r.launch(running)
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
			if h.hasFound() {
				return failure
			}
			if !r.unproven && !h.hasServed() || tally.IsMisunderstood(r.result.Checks) {
				cancel() // the description or the store is broken, and another run would show the same
			}
		}
	}
}

// mainPhaseLimit returns for how long the next run may begin scenes. No run gets more than a third of the budget, or
// else a minute, so that a slow one leaves time for other attacks. But a run may always last four times as long as its
// start.
func (h *Hunt) mainPhaseLimit() time.Duration {
	share := max(time.Duration(h.Setup.Time)/3, time.Minute, 4*h.startTime())
	return min(h.TimeLeft()-reserve-h.startTime(), share)
}

// lanes returns how many runs may be played at a time. The first run is alone until the store has served for a second.
func (h *Hunt) lanes() int {
	if !h.sideBySide || h.crowded || h.throughput() == 0 || h.startTime() >= heavyStartTime {
		return 1
	}
	return lanesMax
}

// startTime returns how long the latest run that has served took until an operation succeeded, or 0 if none has. The
// first start is often much slower than the others.
func (h *Hunt) startTime() time.Duration {
	for _, r := range slices.Backward(h.runs) {
		if r.hasServed() {
			return r.service.read().startTime
		}
	}
	return 0
}

func (h *Hunt) hasServed() bool { return slices.ContainsFunc(h.runs, (*run).hasServed) }

// throughput returns the highest number of operations that succeeded within a second of any run on the described cluster.
func (h *Hunt) throughput() (best float64) {
	for _, r := range h.runs {
		if r.attacks[0].Nodes == h.Setup.NodeCount {
			best = max(best, r.service.read().bestRate)
		}
	}
	return best
}

// noteSlowStarts passes on the start-up messages of clusters that are slow to serve, such as the reason why a node is
// not ready. Most runs have the same messages, so each is passed on once.
func (h *Hunt) noteSlowStarts(playing []*run) {
	for _, r := range playing {
		if r.hasServed() || time.Since(r.service.began) < quietStartTime {
			continue
		}
		for _, line := range r.service.takeStartup() {
			if !slices.Contains(h.startupNotes, line) {
				h.startupNotes = append(h.startupNotes, line)
				h.Progress(fmt.Sprintf("run %d: %s", r.number, line))
			}
		}
	}
}

// noteSilence tells the user about the runs in which no operation has succeeded for a while.
func (h *Hunt) noteSilence(playing []*run) {
	for _, r := range playing {
		since, note := r.service.began, "still waiting for the cluster to start and serve, after"
		if servedAt := r.service.read().servedAt; !servedAt.IsZero() {
			since, note = servedAt, "no operation has succeeded for"
		}
		if min(time.Since(since), time.Since(r.silenceNotedAt)) >= silenceNoteInterval {
			r.silenceNotedAt = time.Now()
			h.Progress(fmt.Sprintf("run %d: %s %.0f s", r.number, note, time.Since(since).Seconds()))
		}
	}
}

// serviceWatch is a runsetup.Observer that measures how the store serves. Any goroutine may call read.
type serviceWatch struct {
	runsetup.Silent
	began time.Time

	mu        sync.Mutex
	service   service
	succeeded int
	lap       harness.Snapshot // the start of the second that is being measured
	startup   []string         // the messages that takeStartup has yet to return
}

// service describes how the store has served in a run so far. It is zero if no operation has succeeded.
type service struct {
	startTime time.Duration // until the first success
	servedAt  time.Time     // of the latest success
	bestRate  float64       // successes per second
	violated  bool          // the checks during the run have noticed a violation
}

func (w *serviceWatch) read() service {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.service
}

func (w *serviceWatch) Startup(line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.startup = append(w.startup, line)
}

// takeStartup returns the start-up messages since its last call.
func (w *serviceWatch) takeStartup() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	lines := w.startup
	w.startup = nil
	return lines
}

func (w *serviceWatch) Snapshot(s harness.Snapshot) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.Counts.OK == 0 {
		return
	}
	w.service.violated = s.Violations > 0
	if w.succeeded == 0 {
		w.service.startTime, w.lap = time.Since(w.began), s
	}
	if s.Counts.OK > w.succeeded {
		w.succeeded, w.service.servedAt = s.Counts.OK, time.Now()
	}
	if took := s.Elapsed - w.lap.Elapsed; took >= time.Second {
		w.service.bestRate = max(w.service.bestRate, float64(s.Counts.OK-w.lap.Counts.OK)/took.Seconds())
		w.lap = s
	}
}
