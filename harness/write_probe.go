package harness

import (
	"context"
	"io"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/internal/recovery"
	"senkei/history"
	"senkei/workloads"
)

// This file finds out whether the store accepts writes after the faults. If the history does not show that, the
// workload resumes after the final reads. Those operations stay out of the history: there, they could cover up a lost
// write, and would need final reads of their own.

const (
	// recentWriteAge is how long before the end of the main phase a write may begin, and still make a probe needless.
	recentWriteAge = time.Second
	// probeTimeMin is how long writes are tried at least, even if the time to recover is over.
	probeTimeMin = 5 * time.Second
	// probePause is the least time between two operations of a probe.
	probePause = 20 * time.Millisecond
)

const phaseWriting = "awaiting a write"

// isWrite reports whether a request needs a store that accepts writes. Taking from an empty queue does not.
func isWrite(in history.Input) bool {
	return !in.ReadOnly() && in.F != history.Dequeue && in.F != history.Drain && in.F != history.Pop
}

// successes tracks the latest operations of the history that succeeded.
type successes struct {
	writeStart, writeEnd time.Duration                    // of the acknowledged write that began last
	failedWrites         int                              // since that write
	storedValues         int64                            // counts all acknowledged writes that carried a value
	byNode               map[history.NodeID]time.Duration // when each node's latest success began
	unanswered           map[history.NodeID]history.Op    // each node's latest operation of unknown outcome
}

func (s *successes) add(op history.Op) {
	if op.In.F == history.Follow { // it may not have reached the node
		return
	}
	if op.Outcome == history.OK {
		s.byNode[op.Node] = max(s.byNode[op.Node], op.Start)
	} else if op.Outcome != history.Failed {
		s.unanswered[op.Node] = op
	}
	if op.Changed() && isWrite(op.In) && op.In.F.Asks() {
		s.storedValues++
	}
	switch {
	case op.Start < s.writeStart || !isWrite(op.In):
	case op.Changed():
		s.writeStart, s.writeEnd = op.Start, op.End
		s.failedWrites = 0
	case op.Outcome != history.OK:
		s.failedWrites++
	}
}

// needsWriteProbe reports whether the workload writes, and the history leaves open whether the store still lets it.
func (r *run) needsWriteProbe() bool {
	s := r.successes
	if s.writeEnd == 0 {
		return s.failedWrites > 0
	}
	calmSince, _ := r.injector.Stalled()
	return s.writeStart < max(calmSince, time.Duration(r.test.Time)-recentWriteAge)
}

// probeWrites resumes the workload until a write succeeds, or until the deadline. No operation may follow it.
func (r *run) probeWrites(ctx context.Context, deadline time.Duration) error {
	if !r.test.mustRecover() || !r.needsWriteProbe() || len(r.downNodes()) > 0 {
		return nil
	}
	if r.loop.Open() > 0 {
		r.noteSymptom("no write was tried after the faults, because the final reads did not end")
		return nil
	}
	g := &probeGenerator{Generator: r.resumedWorkload(), pause: probePause}
	if r.test.Rate > 0 {
		g.pause = max(g.pause, time.Duration(float64(time.Second)/r.test.Rate))
	}
	g.result.LastWrite = r.successes.writeEnd
	if g.result.LastWrite == 0 && len(r.injector.Attempted()) == 0 { // there is nothing to recover from
		deadline = 0
	}
	deadline = max(deadline+finalReadsMargin, r.cluster.Now()+probeTimeMin)
	r.loop.Divert(history.NewRecorder(discardFile{io.Discard}))
	r.loop.Issue(g)
	over := func() bool {
		refuses := g.result.Failures >= recovery.FailuresMin && r.isOverdue(deadline)
		return g.result.Succeeded || refuses || r.loop.Exhausted() || len(r.downNodes()) > 0
	}
	err := r.drive(ctx, phaseWriting, deadline+healTimeout, over)
	g.stopped = true
	if err == nil {
		err = r.drive(ctx, phaseWriting, r.cluster.Now()+finalReadsTimeout, func() bool { return r.loop.Open() == 0 })
	}
	wasTried := g.result.Succeeded || g.result.Failures > 0
	if wasTried && (err == nil || g.result.Succeeded) {
		g.result.Until = r.cluster.Now()
		r.test.Recovery.Writes = &g.result
	}
	return err
}

// resumedWorkload returns a generator of further operations. A replay has used up its own, so it gets new ones.
func (r *run) resumedWorkload() workloads.Generator {
	for _, w := range workloads.All() {
		if r.test.Verbatim && w.Name == r.test.Workload {
			return w.Phases(r.test.options()).Main
		}
	}
	return r.phases.Main
}

// noteStalledWrites records a problem if an interrupted run had been waiting for a write for half of the time to
// recover. The interruption would otherwise hide a store that has stopped for good.
func (r *run) noteStalledWrites() {
	calmSince, _ := r.injector.Stalled()
	isWaiting := false
	switch r.progress.phase {
	case phaseDriving, phaseWriting:
		isWaiting = r.injector.Idle()
	case phaseRecovering, phaseFinalReads:
		isWaiting = !r.successes.anySince(time.Duration(r.test.Healed))
	}
	since := max(calmSince, r.successes.writeEnd)
	if isWaiting && r.successes.writeEnd > 0 && r.isOverdue(since+r.test.recoveryTime()/2) {
		r.noteSymptom("no write had succeeded for %v, although no fault was in force",
			(r.cluster.Now() - since).Round(time.Second))
	}
}

func (s *successes) anySince(t time.Duration) bool {
	for _, start := range s.byNode {
		if start >= t {
			return true
		}
	}
	return false
}

// probeGenerator issues the requests of a workload at a steady pace, and records how the writes among them end.
type probeGenerator struct {
	workloads.Generator
	pause   time.Duration
	next    time.Duration
	clock   time.Duration // of the wrapped generator, which skips that generator's own pauses
	stopped bool
	result  recovery.WriteProbe
}

func (g *probeGenerator) Next(v workloads.View) workloads.Next {
	if g.stopped {
		return workloads.Next{Status: workloads.Pending}
	}
	if v.Now < g.next {
		return workloads.Next{Status: workloads.Pending, At: g.next}
	}
	g.next = v.Now + g.pause
	v.Now = max(v.Now, g.clock)
	next := g.Generator.Next(v)
	if next.Status == workloads.Pending {
		g.clock = max(g.clock, next.At)
		next.At = g.next
	}
	return next
}

func (g *probeGenerator) Done(op history.Op) {
	g.Generator.Done(op)
	switch {
	case !isWrite(op.In):
	case op.Changed():
		g.result.Succeeded = true
	case op.Outcome != history.OK:
		g.result.Failures++
		g.result.Cause = checker.Cause(op)
		g.result.Unclear = cluster.Marked(op, cluster.ErrMayServe) || cluster.Marked(op, cluster.ErrNotAsked)
	}
}

// discardFile is a history.File that keeps nothing.
type discardFile struct{ io.Writer }

func (discardFile) Sync() error  { return nil }
func (discardFile) Close() error { return nil }
