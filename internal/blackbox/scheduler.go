package blackbox

import (
	"container/heap"
	"context"
	"runtime"
	"sync"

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
	workers     sync.WaitGroup
	yields      bool // whether there may be more workers than processors

	mu           sync.Mutex
	unstarted    [][]porcupine.Operation
	paused       checkHeap
	spareWorkers int // goroutines to start once the check turns out to be long
	effort       int // the work so far: roughly, operations indexed plus search steps taken
	result       Result
	err          error
}

// singleWorkerEffort is how much work the scheduler does on one goroutine before it starts more, in the units
// of scheduler.effort. Short checks are faster without extra goroutines.
const singleWorkerEffort = 1 << 10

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
	s.work()
	s.workers.Wait()
}

// work is the loop of one worker goroutine. It repeatedly takes an unfinished check from the scheduler and
// runs it for a short while. It returns when no check is waiting.
func (s *scheduler) work() {
	for p := s.next(nil); p != nil; p = s.next(p) {
		if s.parent.Err() != nil { // some contexts report their deadline only when asked
			s.cancel()
		}
		p.takeTurn(s.ctx, s.model, s.options)
		if s.yields {
			runtime.Gosched()
		}
	}
}

// next returns the check that should run next, or nil if none is waiting.
//
// `previous` is the check that the caller has just run, or nil. If that check has ended, next records its
// result. Otherwise next queues it to continue later.
func (s *scheduler) next(previous *partitionCheck) *partitionCheck {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case previous == nil:
	case previous.ended:
		s.merge(previous.result, previous.err)
		previous.recycle()
	default:
		s.effort += expansionsPerTurn
		heap.Push(&s.paused, previous)
	}
	if s.err != nil || s.result.Verdict == porcupine.Illegal {
		return nil
	}
	if s.effort > singleWorkerEffort {
		s.addWorkers(s.spareWorkers)
		s.spareWorkers = 0
	}
	switch {
	case len(s.unstarted) > 0:
		ops := s.unstarted[0]
		s.unstarted, s.effort = s.unstarted[1:], s.effort+len(ops)
		return newPartitionCheck(ops)
	case len(s.paused) > 0:
		return heap.Pop(&s.paused).(*partitionCheck)
	default:
		return nil
	}
}

// merge folds the result of one partition of the history into the overall result. The first violation or
// error is final.
func (s *scheduler) merge(r Result, err error) {
	if r.Verdict == porcupine.Ok || s.err != nil || s.result.Verdict == porcupine.Illegal {
		return
	}
	s.result, s.err = r, err
	if err != nil || r.Verdict == porcupine.Illegal {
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
