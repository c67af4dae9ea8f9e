package cluster

import (
	"context"
	"time"

	"senkei/history"
)

// Traffic describes how a Shaper degrades a link. The fields Loss, Duplicate, Reorder and Corrupt are
// percentages from 0 to 100. They apply to packets, or to whole messages if the runtime has no packets. To
// add a kind of degradation, also add its Capability to Traffic.Needs.
//
// The harness sends a Traffic as JSON to the agent, which may come from a different build, so the JSON names must not
// change.
type Traffic struct {
	Delay        time.Duration `json:"delay,omitempty"`  // added to the normal latency
	Jitter       time.Duration `json:"jitter,omitempty"` // maximum random delay added to Delay
	Distribution Distribution  `json:"distribution,omitempty"`
	Loss         int           `json:"loss,omitempty"`
	Duplicate    int           `json:"duplicate,omitempty"`
	Reorder      int           `json:"reorder,omitempty"`   // percent held back so that later packets overtake them
	Corrupt      int           `json:"corrupt,omitempty"`   // percent delivered with one bit flipped
	Bandwidth    int           `json:"bandwidth,omitempty"` // limit in kbit/s; 0 is no limit
	Flap         time.Duration `json:"flap,omitempty"`      // the link goes down or up again after each such period
	// If the Reset field is true, an open connection is reset as soon as it carries traffic, and new
	// connections are refused. All other fields of Traffic must then be zero.
	Reset bool `json:"reset,omitempty"`
}

// Distribution is the probability distribution of a link's random delay; see Traffic.Jitter.
type Distribution string

const (
	Uniform Distribution = ""       // evenly spread between 0 and Jitter
	Normal  Distribution = "normal" // concentrated around half of Jitter
	Pareto  Distribution = "pareto" // mostly small, with a long tail: each doubling is half as likely
)

// Distributions lists the delay distributions that a user can name when describing a network fault. It has
// "uniform" in place of the constant Uniform, because that constant is the default and so is the empty string.
var Distributions = []Distribution{"uniform", Normal, Pareto}

// Gone reports whether a flapping link is down at the given time; see Traffic.Flap. The caller may measure
// the time from any fixed starting point.
func (t Traffic) Gone(now time.Duration) bool { return t.Flap > 0 && now/t.Flap%2 == 1 }

// Late draws at random how late one packet will be. The result is t.Delay plus a random jitter. randomBelow(n)
// must return a random number in [0, n), for n >= 1.
//
// The simulator calls this method with its seeded random numbers, and a seed must give the same run on every
// machine. The method therefore uses only integer arithmetic. If you change the number or the order of the
// random draws, existing seeds that use the Normal or Pareto distribution will give different runs.
func (t Traffic) Late(randomBelow func(n int64) int64) time.Duration {
	span := int64(t.Jitter)
	switch {
	case span == 0:
		return t.Delay
	case t.Distribution == Normal: // mean of four uniform draws (Irwin–Hall)
		sum := int64(0)
		for range 4 {
			sum += randomBelow(span + 1)
		}
		return t.Delay + time.Duration(sum/4)
	case t.Distribution == Pareto:
		most := span/64 + 1
		for most < span && randomBelow(2) == 0 {
			most *= 2
		}
		return t.Delay + time.Duration(randomBelow(min(most, span)+1))
	}
	return t.Delay + time.Duration(randomBelow(span+1))
}

// Lateness holds a link's current random delay, which all its packets share. The delay is redrawn at
// intervals of Traffic.Jitter.
//
// We avoid giving each packet its own delay. A link keeps packets in order, so nearly every packet would end
// up waiting behind a slow one.
type Lateness struct {
	delay   time.Duration
	traffic Traffic
	drawnAt time.Time
}

// At returns how long to delay a packet that is sent at the time "now", on a link that t degrades.
// randomBelow(n) must return a random number in [0, n).
func (l *Lateness) At(now time.Time, t Traffic, randomBelow func(n int64) int64) time.Duration {
	if t != l.traffic || now.Sub(l.drawnAt) >= t.Jitter {
		*l = Lateness{t.Late(randomBelow), t, now}
	}
	return l.delay
}

// Needs lists the capabilities that t requires.
func (t Traffic) Needs() []Capability {
	var all []Capability
	for _, part := range []struct {
		wanted bool
		can    Capability
	}{
		{t.Delay > 0 || t.Jitter > 0, CanDelay},
		{t.Loss > 0, CanLose},
		{t.Duplicate > 0, CanDuplicate},
		{t.Reorder > 0, CanReorder},
		{t.Corrupt > 0, CanCorrupt},
		{t.Bandwidth > 0, CanLimit},
		{t.Flap > 0, CanFlap},
		{t.Reset, CanReset},
	} {
		if part.wanted {
			all = append(all, part.can)
		}
	}
	return all
}

// Shaper degrades links, for example by delaying or losing packets. Shaping is independent of Network.Cut,
// and survives restarts of the nodes at either end. Shape replaces any earlier shaping of its links.
// Unshape ignores links that are not shaped, so it is safe to repeat.
type Shaper interface {
	Shape(ctx context.Context, links []Link, t Traffic) error
	Unshape(ctx context.Context, links []Link) error
}

// LinkTest describes the packets that a LinkTester sends over each link.
type LinkTest struct {
	Packets int           // 1 to 4,000
	Bytes   int           // packet size, 64 to 1,400
	Wait    time.Duration // time to wait for missing packets, up to 5 s
	Kind    string        // kind of message to send, if the runtime distinguishes kinds
	Over    time.Duration // period over which the packets are spread; 0 sends them all at once
	// If Connect is true, the LinkTester opens a connection over each link instead of sending packets. An accepted
	// connection is reported as one received packet (LinkResult.Received is 1).
	Connect bool
}

// LinkResult is the result of a test on one link. Its JSON is a part of the agent's protocol.
type LinkResult struct {
	Link       Link
	Sent       int
	Received   int           `json:"Heard"` // distinct packets received
	Duplicates int           `json:"Twice"` // duplicates received
	Overtaken  int           // packets that arrived after one sent later
	Corrupted  int           // packets with wrong bits; not counted in Received
	Delay      time.Duration // median latency of received packets, minus a healthy link's if that is known
	Reset      bool          // the connection was refused or reset
	Rate       int           // kbit/s between the first and last packets received; 0 if fewer than two arrived
	// The Around field is set if the two nodes have a direct connection that goes around the runtime's proxies, so
	// that network faults have no effect on it. It describes the connection, for example "from 127.0.0.1:4001 to
	// 127.0.0.1:4002". It is empty if the runtime knows of none.
	Around string
}

// LinkTester measures links by sending its own test packets over them. It does not rely on the code that cuts
// and shapes links, so it can verify that a fault took effect. The nodes need not be running.
type LinkTester interface {
	TestLinks(ctx context.Context, links []Link, t LinkTest) ([]LinkResult, error)
}

// ClientLoss selects the traffic to drop between a node and its clients: the clients' requests, the node's
// responses, or both.
type ClientLoss struct{ Requests, Answers bool }

// ClientNetwork drops the traffic between nodes and their clients. The harness's own requests count as client
// traffic. To heal the fault, call LoseClients with a zero ClientLoss value.
type ClientNetwork interface {
	LoseClients(ctx context.Context, lost ClientLoss, nodes ...history.NodeID) error
	// The Answers method returns nil if node n responds promptly to a client's request.
	Answers(ctx context.Context, n history.NodeID) error
}
