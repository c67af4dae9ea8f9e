package sim

import (
	"time"

	"senkei/node/raft"
	"senkei/node/replica"
)

// eventKind is the type of an event. Any event could use onCall, which runs a closure. However, a run has
// tens of thousands of events, so the frequent ones have kinds of their own, which saves allocating a closure
// for each.
//
// The numeric values go into World.Hash, so add new kinds at the end.
type eventKind uint8

const (
	onCall      eventKind = iota // event.do is called
	onTick                       // a server's ticker fires
	onWake                       // a busy server is ready to process its inbox
	onPacket                     // a message reaches a server
	onDisk                       // a server's disk finishes a sync
	onCancelled                  // a cancelled event
)

// event is something that is scheduled to happen at a virtual time, such as a tick, the arrival of a message
// or a function call.
type event struct {
	kind   eventKind
	server *server
	epoch  int // server.epoch when scheduled; see World.handle for events from an earlier epoch
	from   *server
	packet packet
	do     func()
}

// packet is a message in flight between servers.
type packet struct {
	data     []byte
	message  *raft.Message   // decoded data, for a Raft message
	rpc      replica.PeerRPC // decoded data, for the reference node's other peer messages
	userKind string          // kind of a user node's message, if given
	tracePos int             // its position in the trace, if there is one
	number   uint64          // sequence number on the link, from 1
	sentAt   time.Duration
}

// queue is a priority queue of events. It orders them by time and then by insertion, so the order
// is total and deterministic.
type queue struct {
	heap   []heapItem // 4-ary min-heap; the children of i start at 4i+1
	events []event    // kept outside the heap, so that heap moves stay cheap
	unused []int32    // indices into events that are free
	pushed uint64
}

// heapItem is a heap element: an event's sort key and index.
type heapItem struct {
	at    time.Duration
	seq   uint64 // insertion number
	event int32  // index into events
}

func (i heapItem) before(q heapItem) bool {
	if i.at != q.at {
		return i.at < q.at
	}
	return i.seq < q.seq
}

func (q *queue) push(at time.Duration, e event) {
	var i int32
	if n := len(q.unused); n > 0 {
		i = q.unused[n-1]
		q.unused = q.unused[:n-1]
		q.events[i] = e
	} else {
		i = int32(len(q.events))
		q.events = append(q.events, e)
	}
	q.pushed++
	q.heap = append(q.heap, heapItem{})
	q.siftUp(len(q.heap)-1, heapItem{at: at, seq: q.pushed, event: i})
}

// next returns when the first event is due, or false if the queue is empty.
func (q *queue) next() (time.Duration, bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// pop removes and returns the first event. The queue must not be empty.
func (q *queue) pop() (time.Duration, event) {
	first := q.heap[0]
	last := len(q.heap) - 1
	moved := q.heap[last]
	q.heap = q.heap[:last]
	if last > 0 {
		q.siftDown(moved)
	}
	e := q.events[first.event]
	q.events[first.event] = event{} // release its references
	q.unused = append(q.unused, first.event)
	return first.at, e
}

// siftUp inserts p into the heap. It starts at the vacant index i and moves towards the root.
func (q *queue) siftUp(i int, p heapItem) {
	for i > 0 {
		parent := (i - 1) / 4
		if !p.before(q.heap[parent]) {
			break
		}
		q.heap[i] = q.heap[parent]
		i = parent
	}
	q.heap[i] = p
}

// siftDown fills the vacant root of the heap. It moves the earliest child up, level by level, until p fits in
// the vacancy, and stores p there.
func (q *queue) siftDown(p heapItem) {
	i := 0
	for first := 1; first < len(q.heap); first = 4*i + 1 {
		least := first
		for child := first + 1; child < min(first+4, len(q.heap)); child++ {
			if q.heap[child].before(q.heap[least]) {
				least = child
			}
		}
		if !q.heap[least].before(p) {
			break
		}
		q.heap[i] = q.heap[least]
		i = least
	}
	q.heap[i] = p
}
