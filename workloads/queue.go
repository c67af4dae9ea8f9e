package workloads

import (
	"math/rand/v2"

	"senkei/checker/specs"
	"senkei/history"
)

// Queue returns a workload, modeled on Jepsen's queue, in which clients enqueue and dequeue unique elements.
// The final phase empties every queue. It uses the store's drain operation, or repeated dequeues if the store
// has none.
func Queue() Workload {
	return Workload{
		Name:      "queue",
		Summary:   "enqueues, dequeues and a drain at the end, checked as a linearizable queue of any order",
		Object:    history.OnQueue,
		Functions: []history.Func{history.Enqueue, history.Dequeue},
		Spares:    []history.Func{history.Drain},
		Property:  specs.UnorderedQueue.Property,
		Phases: func(o Options) Phases {
			last := history.Drain
			if o.lacks(last) {
				last = history.Dequeue
			}

			main := newElements(o, history.Enqueue, history.Dequeue, o.value)
			newQueue, count := main.newGenerator, 0
			main.newGenerator = func() keyGenerator {
				count++
				q := &refilledQueue{queue: newQueue(), staysShort: count == 2 && o.Reads == 0}
				if count == 1 {
					q.reserve = newQueueReserve(o)
				}
				return q
			}
			return main.withFinalPhase(o, history.Input{F: last})
		},
	}
}

// refilledQueue wraps the generator of one queue. It adds an element for each dequeue with an unknown outcome, and keeps a
// reserve in the first queue. Such a dequeue excuses the loss of any one element, so a few of them would otherwise excuse
// the loss of all.
//
// While elements are owed or the reserve is short, it holds back dequeues for as long as enqueues succeed. If those do not,
// the queue may be full, or a node may serve only dequeues, so dequeues must go on. They back off while they get no answer
// either, because each then excuses another loss.
type refilledQueue struct {
	queue   keyGenerator
	owed    int // the dequeues with an unknown outcome that no acknowledged enqueue has made up for
	reserve queueReserve
	// staysShort makes the queue run empty often, which the one with the reserve never does.
	staysShort bool

	misses  int // the enqueues in a row that were not acknowledged
	backoff int // a dequeue is sent once misses exceeds this
}

const (
	// dequeueBackoffMax bounds refilledQueue.backoff.
	dequeueBackoffMax = 31
	// shortQueueDequeues is the share of dequeues on a queue that stays short.
	shortQueueDequeues readFraction = 0.6
)

func (q *refilledQueue) next(rng *rand.Rand, c Client, readShare readFraction) history.Input {
	needsElements := q.owed > 0 || q.reserve.isShort()
	switch {
	case q.reserve.mayBlockAll() && q.backoff == 0:
		readShare = allReads
	case needsElements && q.misses <= q.backoff:
		readShare = noReads
	case q.staysShort:
		readShare = max(readShare, shortQueueDequeues)
	}

	in := q.queue.next(rng, c, readShare)
	q.reserve.begin(in)
	if in.F == history.Dequeue && q.backoff > 0 {
		q.misses = 0
	}
	return in
}

func (q *refilledQueue) done(op history.Op) {
	q.queue.done(op)
	q.reserve.done(op)

	switch {
	case op.In.F == history.Dequeue && op.Outcome == history.Unknown:
		q.owed++
		q.backoff = min(2*q.backoff+1, dequeueBackoffMax)
	case op.In.F == history.Dequeue && op.Outcome == history.OK:
		q.backoff = 0
	case op.In.F == history.Enqueue && op.Outcome == history.OK:
		q.owed, q.misses = max(0, q.owed-1), 0
	case op.In.F == history.Enqueue:
		q.misses++
	}
}
