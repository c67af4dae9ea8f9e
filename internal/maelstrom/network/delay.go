package network

import (
	"container/heap"
	"math/rand/v2"
	"time"
)

// This file delays messages. A message that is not due at once waits in a heap, and one goroutine,
// deliverDelayed, delivers each message when its time comes.

// Distribution is the shape of the latency between servers.
type Distribution string

const (
	Constant    Distribution = "constant"
	Uniform     Distribution = "uniform" // from 0 to twice the mean
	Exponential Distribution = "exponential"
)

// Distributions lists all distributions.
var Distributions = []Distribution{Constant, Uniform, Exponential}

// Latency describes how long a message between servers takes. Messages from or to a client take no time.
//
// It is stored in a run's maelstrom.json, so the JSON names must not change (see docs/compatibility.md).
type Latency struct {
	Mean         time.Duration `json:"mean"`
	Distribution Distribution  `json:"distribution"`
}

func (l Latency) draw(rng *rand.Rand) time.Duration {
	switch l.Distribution {
	case Uniform:
		return time.Duration(2 * rng.Float64() * float64(l.Mean))
	case Exponential:
		return time.Duration(rng.ExpFloat64() * float64(l.Mean))
	default:
		return l.Mean
	}
}

// delayQueue is a heap of packets, ordered by delivery time. Packets with the same delivery time are in the order in
// which they were sent.
type delayQueue []*packet

func (q delayQueue) Len() int      { return len(q) }
func (q delayQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *delayQueue) Push(p any)   { *q = append(*q, p.(*packet)) }

func (q delayQueue) Less(i, j int) bool {
	if q[i].due != q[j].due {
		return q[i].due < q[j].due
	}
	return q[i].id < q[j].id
}

func (q *delayQueue) Pop() any {
	last := len(*q) - 1
	p := (*q)[last]
	(*q)[last] = nil
	*q = (*q)[:last]
	return p
}

// enqueue keeps a packet until it is due. The caller holds n.mu.
func (n *Network) enqueue(p packet) {
	if !n.hasRoomFor(&p) {
		return
	}
	n.bytesHeld += p.bytes()
	heap.Push(&n.queue, &p)
	if n.queue[0] == &p {
		signal(n.wake)
	}
}

// signal wakes the goroutine that waits on c, which has a capacity of 1.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// deliverDelayed delivers queued packets when they are due, until the network is closed.
func (n *Network) deliverDelayed() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-n.closed:
			return
		case <-n.wake:
		case <-timer.C:
		}
		timer.Reset(n.deliverDue())
	}
}

// deliverDue delivers the packets that are due, and returns how long to wait for the next packet.
func (n *Network) deliverDue() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.Now()
	for len(n.queue) > 0 && n.queue[0].due <= now {
		p := heap.Pop(&n.queue).(*packet)
		n.bytesHeld -= p.bytes()
		n.deliver(p, now)
	}
	if len(n.queue) == 0 {
		return time.Hour
	}
	return n.queue[0].due - n.Now()
}
