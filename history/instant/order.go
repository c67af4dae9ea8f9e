package instant

import (
	"cmp"
	"math"
	"slices"
)

// This file breaks ties between equal timestamps, because a history must be a total order of events. Equal
// times do not show which event came first, so we choose an order by two rules:
//
//  1. If one client starts an operation just as another client ends one on the same key, we put the start
//     first. The two operations then overlap, and the checker is free to try both orders.
//  2. If a client ends one operation just as it starts its next, we put the end first. The client's own
//     operations then stay sequential.
//
// For example:
//
//	client A:  write 1 at 10–20, read at 20–30
//	client B:  write 2 at 15–20
//
// At time 20, A's write ends, then A's read starts, and then B's write ends.
//
// Sometimes no order satisfies both rules. Rule 2 then gives way for one client; see breakDeadlock.

// Edge is the start or the end of an operation.
type Edge struct {
	From, To    int64 // the operation's start and end; To == Never if it has no end
	Ends        bool  // this edge is the end, not the start
	Alone       bool  // the operation belongs to no known client
	Client, Key int   // identifiers of its client and its key
	Op          int   // identifier of the operation
}

// Never is the value of Edge.To for an operation that has no end, because it may take effect at any later
// time.
const Never = math.MaxInt64

// At returns the time of the edge.
func (e *Edge) At() int64 {
	if e.Ends {
		return e.To
	}
	return e.From
}

// An Order sorts the starts and ends of operations by time, and breaks ties cautiously. If equal timestamps
// leave it unclear which of two clients acted first on a key, the Order makes their operations overlap.
//
// A long history can be sorted in successive batches, with one call of Sort for each. Create an Order with
// NewOrder.
type Order struct {
	lastEnd  map[int]int64 // by client: when its last operation ended
	parallel map[int]bool  // clients with overlapping operations, such as a connection pool

	// The remaining fields are scratch space for ordering the edges that share one timestamp.
	queueIDs         []int          // in the order of each queue's first edge; see queueID
	queues           map[int][]Edge // by queue ID: the edges that are not placed yet
	pendingStarts    map[int]int    // by key: number of start edges not placed yet
	ownPendingStarts map[[2]int]int // the same count, by queue and key
	placed           []Edge
}

// NewOrder returns an empty Order.
func NewOrder() *Order {
	return &Order{
		lastEnd: map[int]int64{}, parallel: map[int]bool{}, queues: map[int][]Edge{}, pendingStarts: map[int]int{},
		ownPendingStarts: map[[2]int]int{},
	}
}

// Parallel returns how many clients are known so far to run several operations at once, as a connection pool does.
//
// Sort breaks ties differently for such clients. A caller that sorts a history in batches should therefore watch
// this number. If it grows, the earlier batches may be in the wrong order.
func (o *Order) Parallel() int { return len(o.parallel) }

// Sort sorts the starts and ends of operations by time, in place. If one client has several starts or ends with
// the same timestamp, pass them in the order in which they happened.
//
// If an operation ends at the very time at which another client starts an operation on the same key, we cannot
// tell which came first. Sort then places the end after the start, so that the two operations overlap. It returns
// the number of ends that it moved for this reason.
func (o *Order) Sort(edges []Edge) (touching int) {
	slices.SortStableFunc(edges, func(a, b Edge) int {
		return cmp.Or(cmp.Compare(a.At(), b.At()), cmp.Compare(a.To, b.To))
	})
	for i := range edges {
		if e := &edges[i]; !e.Ends && !e.Alone {
			if last, before := o.lastEnd[e.Client]; before && e.From < last {
				o.parallel[e.Client] = true
			}
			if e.To != Never {
				o.lastEnd[e.Client] = max(o.lastEnd[e.Client], e.To)
			}
		}
	}
	for from := 0; from < len(edges); {
		to := from + 1
		for to < len(edges) && edges[to].At() == edges[from].At() {
			to++
		}
		if to > from+1 {
			touching += o.breakTie(edges[from:to])
		}
		from = to
	}
	return touching
}

// queueID helps breakTie to order the starts and ends of operations that share a timestamp. breakTie sorts them
// into queues, and then merges the queues, keeping the order within each. queueID returns the queue for e.
//
// Normally each client has one queue, which keeps its operations sequential. An operation gets a queue of its
// own if its client is unknown, or if its client runs operations in parallel.
func (o *Order) queueID(e *Edge) int {
	if !e.Alone && !o.parallel[e.Client] {
		return e.Client
	}
	return -1 - e.Op
}

// breakTie orders, in place, events that all have the same timestamp. If one client's operation ends just as
// another client's operation on the same key starts, we cannot tell which happened first. So breakTie puts the
// start event first, which makes the two operations overlap. It returns the number of end events that it held
// back.
func (o *Order) breakTie(edges []Edge) (delayed int) {
	if !slices.ContainsFunc(edges, func(e Edge) bool { return e.Ends != edges[0].Ends }) {
		return 0 // all begin or all end, so their order is irrelevant
	}
	o.buildQueues(edges)
	for o.placed = o.placed[:0]; len(o.placed) < len(edges); {
		before := len(o.placed)
		for _, c := range o.queueIDs {
			queue := o.queues[c]
			for len(queue) > 0 && o.tryPlace(c, queue[0]) {
				queue = queue[1:]
			}
			o.queues[c] = queue
			if len(queue) > 0 && before == 0 {
				delayed++
			}
		}
		if len(o.placed) == before {
			o.breakDeadlock()
		}
	}
	copy(edges, o.placed)
	return delayed
}

// buildQueues distributes starts and ends that share one timestamp to o.queues. Normally there is one queue for
// each client (see queueID).
func (o *Order) buildQueues(edges []Edge) {
	o.queueIDs = o.queueIDs[:0]
	clear(o.queues)
	clear(o.pendingStarts)
	clear(o.ownPendingStarts)
	// Each edge is the start or the end of an operation, and all have the same timestamp, say 20. If a client
	// has one operation at 10–20 and another at 20–30, the first must end before the second starts. So make two
	// passes: first queue the ends of the operations that started before 20, and then queue everything else.
	for _, older := range []bool{true, false} {
		for _, e := range edges {
			if older != (e.Ends && e.From < e.To) {
				continue
			}
			c := o.queueID(&e)
			if _, known := o.queues[c]; !known {
				o.queueIDs = append(o.queueIDs, c)
			}
			o.queues[c] = append(o.queues[c], e)
			if !e.Ends {
				o.pendingStarts[e.Key]++
				o.ownPendingStarts[[2]int{c, e.Key}]++
			}
		}
	}
}

// tryPlace is one step in ordering the events that share a timestamp. It appends the event e to the output,
// o.placed, unless another event must come first. It reports whether it appended e. c identifies e's client, as
// returned by queueID.
//
// A start event can always be placed. An end event must come after other clients' start events with the same
// timestamp and key. We cannot tell which really came first, so we make the operations overlap.
func (o *Order) tryPlace(c int, e Edge) bool {
	key := e.Key
	switch {
	case !e.Ends:
		o.pendingStarts[key]--
		o.ownPendingStarts[[2]int{c, key}]--
	case o.pendingStarts[key] > o.ownPendingStarts[[2]int{c, key}]:
		return false
	}
	o.placed = append(o.placed, e)
	return true
}

// breakDeadlock resolves a contradiction between the rules for ordering events that share a timestamp. It lets
// one client overlap its own operations.
//
// Say that clients A and B both end a write at time 20, and both start a read of the same key at time 20. The
// rules ask for all of these, which is impossible:
//
//   - A's write ends before A's read starts, and likewise for B, because a client runs one operation at a time.
//   - A's read starts before B's write ends, and vice versa, because those operations may have overlapped.
//
// breakDeadlock drops the first rule for A, so that A's read starts before A's write ends.
func (o *Order) breakDeadlock() {
	for _, c := range o.queueIDs {
		begins := func(e Edge) bool { return !e.Ends }
		if queue := o.queues[c]; slices.ContainsFunc(queue, begins) {
			slices.SortStableFunc(queue, func(a, b Edge) int {
				switch {
				case begins(a) == begins(b):
					return 0
				case begins(a):
					return -1
				}
				return 1
			})
			return
		}
	}
}
