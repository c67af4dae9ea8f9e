package workloads

import (
	"slices"

	"senkei/history"
)

const (
	// firstQueueReserve is the number of elements that the first queue of a run keeps. It exceeds the unanswered dequeues of
	// an outage, so these cannot excuse the loss of the whole queue.
	firstQueueReserve = 32
	// soleQueueEmptyings is how often the first queue must run empty before that, if no other queue is in use beside it.
	soleQueueEmptyings = 3
)

// queueReserve follows the length of a queue that keeps a reserve. The zero value keeps none.
type queueReserve struct {
	size         int // the least length to keep
	emptyingsDue int // the reserve begins once this is 0
	clients      int // those that use the queue, at least

	length       int  // the acknowledged enqueues, less the dequeues that took an element or may have
	longest      int  // the highest value that length has had
	openEnqueues int  // those that are under way
	hasDelivered bool // the latest acknowledged dequeue took an element
}

func newQueueReserve(o Options) queueReserve {
	r := queueReserve{size: firstQueueReserve, clients: slices.Min(o.groupSizes())}
	if o.Keys == 1 {
		r.emptyingsDue = soleQueueEmptyings
	}
	return r
}

func (r *queueReserve) isShort() bool { return r.emptyingsDue == 0 && r.size > max(0, r.length) }

// mayBlockAll reports whether one more enqueue may leave no client to dequeue. The reserve may have filled a bounded queue
// whose producers wait for room, unless that queue has held more before.
func (r *queueReserve) mayBlockAll() bool {
	mayBeFull := r.length+r.openEnqueues >= r.longest
	return mayBeFull && r.clients > 1 && r.openEnqueues >= r.clients-1
}

func (r *queueReserve) begin(in history.Input) {
	if in.F == history.Enqueue {
		r.openEnqueues++
	}
}

func (r *queueReserve) done(op history.Op) {
	if op.In.F == history.Enqueue {
		r.openEnqueues--
	}

	switch {
	case op.In.F == history.Enqueue && op.Outcome == history.OK:
		r.length++
		r.longest = max(r.longest, r.length)
	case op.In.F == history.Enqueue:
		r.size = min(r.size, max(r.length, 0)/2) // the queue may be full
	case op.Outcome == history.Unknown:
		r.length--
	case op.Outcome == history.OK && op.Out.Value != history.Absent:
		r.length--
		r.hasDelivered = true
	case op.Outcome == history.OK && r.hasDelivered:
		r.emptyingsDue = max(0, r.emptyingsDue-1)
		r.hasDelivered = false
	}
}
