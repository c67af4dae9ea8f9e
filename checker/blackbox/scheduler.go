package blackbox

import (
	"container/heap"
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"
)

// scheduler shares a few goroutines among the checks of a history's partitions (typically one per key). Each
// check runs for a short turn, and then makes way for another. Every check gets a first turn. After that, the
// next turn goes to the check that seems closest to finding a violation.
type scheduler struct {
	parent, ctx context.Context
	cancel      context.CancelFunc // cancels ctx
	model       *Model
	options     Options
	parts       [][]porcupine.Operation
	workers     sync.WaitGroup
	yields      atomic.Bool // whether there may be more workers than processors

	mu           sync.Mutex
	started      int         // the number of parts whose checks have begun
	accepted     int         // the number of parts whose verdict is porcupine.Ok
	turns        int         // the number of turns that have ended
	stopTimer    *time.Timer // ends the checks Options.AfterViolation after the first violation
	paused       checkHeap
	spareWorkers int // goroutines to start once the check turns out to be long
	effort       int // the work so far: roughly, operations indexed plus search steps taken
	result       Result
	err          error
}

// singleWorkerEffort is how much work the scheduler does on one goroutine before it starts more, in the units
// of scheduler.effort. Short checks are faster without extra goroutines.
const singleWorkerEffort = 1 << 10

// effortPerTurn is what a turn adds to scheduler.effort.
const effortPerTurn = 1 << 7

// smallOpsMax is the size up to which a partition gets its second turn at once. That usually ends its check, so that
// the next can reuse the buffers.
const smallOpsMax = 16

// stallTime is how long all workers may stay in their turns before the scheduler assumes that they are blocked.
const stallTime = 2 * time.Millisecond

func (s *scheduler) addWorkers(n int) {
	for range n {
		s.workers.Go(s.work)
	}
}

// run works on the calling goroutine until the checks have ended, and waits for the other workers. If the model
// panics on this goroutine, run stops those workers before it lets the panic reach the caller.
func (s *scheduler) run() {
	defer s.workers.Wait()
	defer s.cancel()
	if s.model.StepContext != nil && len(s.parts) > 1 {
		s.workWatched()
	} else {
		s.work()
	}
	s.workers.Wait()
	if s.stopTimer != nil {
		s.stopTimer.Stop()
	}
	s.conclude()
}

// conclude completes the result after all workers have ended. A check may be missing from it even then, because the
// model can end a worker with runtime.Goexit, as t.Fatal does.
func (s *scheduler) conclude() {
	if s.accepted == len(s.parts) {
		s.result.Verdict = porcupine.Ok
	}
	for i := range s.result.Partitions {
		if p := &s.result.Partitions[i]; p.model == nil {
			*p = Partition{Ops: slices.Clone(s.parts[i]), Verdict: porcupine.Unknown, model: s.model}
		}
	}
}

// workWatched is work for a model with StepContext, whose steps may block until another partition ends the check.
func (s *scheduler) workWatched() {
	done := make(chan struct{})
	defer close(done)
	s.workers.Go(func() { s.watchForStall(done) })
	s.work()
}

// watchForStall gives each waiting check a worker of its own if no turn ends for stallTime. Doing so from the start
// would cost more than the checks of small partitions. It returns after that, or when done is closed.
func (s *scheduler) watchForStall(done <-chan struct{}) {
	for previous := 0; ; {
		select {
		case <-done:
			return
		case <-time.After(stallTime):
		}
		s.mu.Lock()
		turns, waiting := s.turns, len(s.parts)-s.started+len(s.paused)
		s.mu.Unlock()
		if turns == previous {
			s.yields.Store(true)
			s.addWorkers(waiting)
			return
		}
		previous = turns
	}
}

// work is the loop of one worker goroutine. It repeatedly takes an unfinished check from the scheduler and
// runs it for a short while. It returns when no check is waiting.
func (s *scheduler) work() {
	for p := s.next(nil); p != nil; p = s.next(p) {
		if s.parent.Err() != nil { // some contexts report their deadline only when asked
			s.cancel()
		}
		p.takeTurn()
		if !p.ended && p.turns == 1 && len(p.ops) <= smallOpsMax {
			p.takeTurn()
		}
		if s.yields.Load() {
			runtime.Gosched()
		}
	}
}

// next returns the check that should run next, or nil if none is waiting.
//
// previous is the check that the caller has just run, or nil. If that check has ended, next records its
// result. Otherwise next queues it to continue later.
func (s *scheduler) next(previous *partitionCheck) *partitionCheck {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case previous == nil:
	case previous.ended:
		s.turns++
		s.merge(previous)
		previous.recycle()
	default:
		s.turns++
		s.effort += effortPerTurn
		heap.Push(&s.paused, previous)
	}
	if s.isFinal() {
		return nil
	}
	if s.effort > singleWorkerEffort {
		s.addWorkers(s.spareWorkers)
		s.spareWorkers = 0
	}
	switch {
	case s.started < len(s.parts):
		p := takeIdle()
		p.checkState = checkState{
			ctx: s.ctx, model: s.model, explains: s.options.Explain,
			index: s.started, siblings: len(s.parts) - 1, ops: s.parts[s.started],
		}
		s.started, s.effort = s.started+1, s.effort+len(p.ops)
		return p
	case len(s.paused) > 0:
		return heap.Pop(&s.paused).(*partitionCheck)
	default:
		return nil
	}
}

// isFinal reports whether no further check can change the result.
func (s *scheduler) isFinal() bool {
	return s.err != nil || s.result.Verdict == porcupine.Illegal && !s.options.Explain
}

// merge folds the result of one partition of the history into the overall result.
func (s *scheduler) merge(p *partitionCheck) {
	if s.options.Explain {
		s.result.Partitions[p.index] = p.result
	}
	switch verdict := p.result.Verdict; {
	case s.isFinal():
	case p.err != nil:
		s.result.Verdict, s.err = porcupine.Unknown, p.err
	case verdict == porcupine.Ok:
		s.accepted++
	case verdict == porcupine.Illegal && s.result.Verdict != porcupine.Illegal:
		s.result.Verdict = verdict
		if s.options.AfterViolation > 0 {
			s.stopTimer = time.AfterFunc(s.options.AfterViolation, s.cancel)
		}
	}
	if s.isFinal() {
		s.cancel()
	}
}

// checkHeap implements heap.Interface. The check with the least estimated work left comes first.
type checkHeap []*partitionCheck

func (h checkHeap) Len() int           { return len(h) }
func (h checkHeap) Less(i, j int) bool { return h[i].remainingWork() < h[j].remainingWork() }
func (h checkHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *checkHeap) Push(p any)        { *h = append(*h, p.(*partitionCheck)) }

func (h *checkHeap) Pop() any {
	last := len(*h) - 1
	p := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return p
}
