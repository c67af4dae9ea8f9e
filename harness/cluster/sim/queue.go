package sim

import (
	"time"

	"senkei/node/raft"
	"senkei/node/replica"
)

// eventKind says what happens. The frequent kinds are not closures, because a run has tens
// of thousands of them.
type eventKind uint8

const (
	onCall    eventKind = iota // do is called
	onTick                     // a server's ticker fires
	onWake                     // a server takes what is in its inbox
	onPacket                   // a message reaches a server
	onDisk                     // a server's disk has finished what it was doing
	onNothing                  // what was to happen was taken away
)

// event is something that will happen to a server, or a call.
type event struct {
	kind   eventKind
	server *server
	life   int // of the server; an event of an earlier life is void, unless it is a packet
	from   *server
	packet packet
	do     func()
}

// packet is a message on its way between servers.
type packet struct {
	data    []byte
	message *raft.Message  // what data holds, if it is one of raft's
	errand  replica.Errand // the same, if it is another message of the reference node
	named   string         // the kind of any other, if its sender tells it
	traced  int            // its position in the trace, if there is one
	number  uint64         // of all that the link took, from 1
	sent    time.Duration
}

// queue orders events by their time and, at the same time, by when they were pushed: so
// that no two events can come in either order.
type queue struct {
	heap   []position // a heap in which four children follow parent i, from 4i+1 on
	events []event    // kept outside the heap, so that heap moves stay cheap
	unused []int32    // indices into events that are free
	pushed uint64
}

// position is when an event is due: by time, then by the number of its push.
type position struct {
	at    time.Duration
	nth   uint64 // of all that were pushed
	event int32  // index into events
}

func (p position) before(q position) bool { return p.at < q.at || p.at == q.at && p.nth < q.nth }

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
	q.heap = append(q.heap, position{})
	q.rise(len(q.heap)-1, position{at: at, nth: q.pushed, event: i})
}

// next returns when the first event is due, or false if the queue is empty.
func (q *queue) next() (time.Duration, bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// pop takes the first event, which must be there.
func (q *queue) pop() (time.Duration, event) {
	first := q.heap[0]
	last := len(q.heap) - 1
	moved := q.heap[last]
	q.heap = q.heap[:last]
	if last > 0 {
		q.sink(moved)
	}
	e := q.events[first.event]
	q.events[first.event] = event{} // lets go of what it holds
	q.unused = append(q.unused, first.event)
	return first.at, e
}

// rise moves the parents of p down, from i on, until p has its place.
func (q *queue) rise(i int, p position) {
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

// sink moves the least children up, from the top on, until p has its place.
func (q *queue) sink(p position) {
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
