package cluster

import (
	"context"
	"time"

	"senkei/history"
)

// Traffic is how a shaped link treats what is sent over it. Percentages are 0 to 100. They count packets, or
// messages if the runtime has no packets.
type Traffic struct {
	Delay        time.Duration `json:"delay,omitempty"`  // on top of the usual
	Jitter       time.Duration `json:"jitter,omitempty"` // the most that is drawn on top of Delay
	Distribution Distribution  `json:"distribution,omitempty"`
	Loss         int           `json:"loss,omitempty"`
	Duplicate    int           `json:"duplicate,omitempty"`
	Reorder      int           `json:"reorder,omitempty"`   // are held back, so that later ones overtake them
	Corrupt      int           `json:"corrupt,omitempty"`   // arrive with one bit wrong
	Bandwidth    int           `json:"bandwidth,omitempty"` // kbit/s that arrive at most; 0 is no limit
	Flap         time.Duration `json:"flap,omitempty"`      // nothing arrives in every other time of this length
	// Reset ends connections on which something is sent, and refuses new ones. It comes alone.
	Reset bool `json:"reset,omitempty"`
}

// Distribution says how often each part of the jitter is drawn.
type Distribution string

const (
	Uniform Distribution = ""       // all of it alike
	Normal  Distribution = "normal" // mostly about half of it
	Pareto  Distribution = "pareto" // mostly little of it, rarely all: half as often for each doubling
)

// Distributions are all there are, as files name them.
var Distributions = []Distribution{"uniform", Normal, Pareto}

// Gone reports whether a link that flaps carries nothing at this time, on any clock.
func (t Traffic) Gone(now time.Duration) bool { return t.Flap > 0 && now/t.Flap%2 == 1 }

// Late draws by how much one packet is late. below returns a number from 0 to n-1, for an n of
// at least 1. All is done with integers, so that it comes to the same on every machine.
func (t Traffic) Late(below func(n int64) int64) time.Duration {
	span := int64(t.Jitter)
	switch {
	case span == 0:
		return t.Delay
	case t.Distribution == Normal: // the mean of four: Irwin and Hall
		sum := int64(0)
		for range 4 {
			sum += below(span + 1)
		}
		return t.Delay + time.Duration(sum/4)
	case t.Distribution == Pareto:
		most := span/64 + 1
		for most < span && below(2) == 0 {
			most *= 2
		}
		return t.Delay + time.Duration(below(min(most, span)+1))
	}
	return t.Delay + time.Duration(below(span+1))
}

// Lateness is how late a link is just now. It is drawn anew once as much time has passed as it can vary by:
// so packets that keep their order hardly wait for each other, and many of them are as late as one.
type Lateness struct {
	by    time.Duration
	of    Traffic
	drawn time.Time
}

// At returns by how much a packet is late that is sent now.
func (l *Lateness) At(now time.Time, t Traffic, below func(n int64) int64) time.Duration {
	if t != l.of || now.Sub(l.drawn) >= t.Jitter {
		*l = Lateness{t.Late(below), t, now}
	}
	return l.by
}

// Needs lists the capabilities that it takes.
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

// Shaper degrades links. Shaping is independent of cuts, and survives restarts of the nodes at either end.
// Shape must be given links that are not shaped yet. Unshape ignores links that are not shaped, so a heal can
// be repeated.
type Shaper interface {
	Shape(ctx context.Context, links []Link, t Traffic) error
	Unshape(ctx context.Context, links []Link) error
}

// LinkTest is what a LinkTester sends over each link.
type LinkTest struct {
	Packets int           // 1 to 4,000
	Bytes   int           // of each, 64 to 1,400
	Wait    time.Duration // for those that do not come, up to 5 s
	Kind    string        // the kind of message to send, where a runtime knows kinds
	Over    time.Duration // in which they are sent, one after the other; 0 is all at once
	// Connect opens a connection and sends no packets; Heard is 1 where that is accepted.
	Connect bool
}

// LinkResult is what became of a test on one link.
type LinkResult struct {
	Link      Link
	Sent      int
	Heard     int           // each counts once
	Twice     int           // came again
	Overtaken int           // came after one that was sent later
	Corrupted int           // came with wrong bits, and are not among Heard
	Delay     time.Duration // the median of those that were heard, on top of the usual where that is known
	Reset     bool          // the connection was refused or reset
	Rate      int           // kbit/s from the first to the last that was heard; 0 where fewer than two were
	// Around describes a connection between the two nodes that bypasses the link, and so its faults: "from
	// 127.0.0.1:4001 to 127.0.0.1:4002". It is empty if there is none, or the runtime cannot tell.
	Around string
}

// LinkTester sends test packets over links, in addition to the nodes' traffic. It does not rely on the code
// that cuts and shapes links. The nodes need not run.
type LinkTester interface {
	TestLinks(ctx context.Context, links []Link, t LinkTest) ([]LinkResult, error)
}

// ClientLoss says what is lost between clients and a node.
type ClientLoss struct{ Requests, Answers bool }

// ClientNetwork cuts clients off from nodes, the harness among them. The zero ClientLoss heals.
type ClientNetwork interface {
	LoseClients(ctx context.Context, lost ClientLoss, nodes ...history.NodeID) error
	// Answers returns nil if the node answers a client soon.
	Answers(ctx context.Context, n history.NodeID) error
}
