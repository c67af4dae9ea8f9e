package hunt

import (
	"slices"
	"sync"
	"time"

	"senkei/harness/runner"
	"senkei/internal/run/experiment"
)

// This file measures how a store on real nodes serves: how long it takes to start, and how fast it is.

// startTime returns how long the latest run that has served took until an operation succeeded, or 0 if none has. The
// first start is often much slower than the others.
func (h *liveHunt) startTime() time.Duration {
	for _, r := range slices.Backward(h.runs) {
		if r.hasServed() {
			return r.service.read().startTime
		}
	}
	return 0
}

// hasServed reports whether an operation has succeeded in any run.
func (h *liveHunt) hasServed() bool { return slices.ContainsFunc(h.runs, (*run).hasServed) }

// throughput returns the highest number of operations that succeeded within a second of any run on the described cluster.
func (h *liveHunt) throughput() (best float64) {
	for _, r := range h.runs {
		if r.variant.nodes == h.Setup.NodeCount {
			best = max(best, r.service.read().bestRate)
		}
	}
	return best
}

// serviceWatch is a experiment.Observer that measures how the store serves. Any goroutine may call read.
type serviceWatch struct {
	experiment.NopObserver
	began time.Time

	mu        sync.Mutex
	service   service
	succeeded int
	lap       runner.Snapshot // the start of the second that is being measured
	startup   []string        // the messages that takeStartup has yet to return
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

func (w *serviceWatch) Snapshot(s runner.Snapshot) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.Counts.OK == 0 && !s.OnlyProgram {
		return
	}

	w.service.violated = s.Violations > 0
	if w.service.servedAt.IsZero() {
		w.service.startTime, w.lap = time.Since(w.began), s
	}
	if s.Counts.OK > w.succeeded || s.OnlyProgram { // only the program knows of its successes
		w.succeeded, w.service.servedAt = s.Counts.OK, time.Now()
	}

	if took := s.Elapsed - w.lap.Elapsed; took >= time.Second {
		w.service.bestRate = max(w.service.bestRate, float64(s.Counts.OK-w.lap.Counts.OK)/took.Seconds())
		w.lap = s
	}
}
