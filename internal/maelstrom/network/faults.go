package network

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// This file implements the link faults of package cluster: cuts, delay, loss, duplication and reordering.
// Faults apply only between nodes, never to clients or services.

// linkFaults holds the faults of one directed link, such as n1 to n2. The zero value is an intact link.
type linkFaults struct {
	cut     bool
	kinds   []string // if not empty, the cut drops only messages of these types
	traffic cluster.Traffic
}

// blocks reports whether the link is cut for messages of the given type. The network calls it at delivery, so
// a cut also drops the messages that are already in flight.
func (l linkFaults) blocks(kind string) bool {
	return l.cut && (len(l.kinds) == 0 || slices.Contains(l.kinds, kind))
}

// fate says how many copies of a message arrive, and how much each copy is delayed beyond the normal latency.
type fate struct {
	copies int
	delays [2]time.Duration
}

// A reordered message is held back for a random time in this range. In most protocols, that is long enough for the next
// message to overtake it.
const (
	holdBackMin = 10 * time.Millisecond
	holdBackMax = 200 * time.Millisecond
)

// draw randomly decides the fate of a message that is sent at the given time.
//
// The same seed need not give the same fates in every version. Maelstrom runs are not reproducible anyway,
// because the nodes use real clocks and threads.
func (l linkFaults) draw(rng *rand.Rand, now time.Duration) fate {
	t := l.traffic
	if t == (cluster.Traffic{}) {
		return fate{copies: 1}
	}
	happens := func(percent int) bool { return rng.IntN(100) < percent }
	if t.Gone(now) || happens(t.Loss) {
		return fate{}
	}
	f := fate{copies: 1}
	if happens(t.Duplicate) {
		f.copies = 2
	}
	for i := range f.copies {
		f.delays[i] = t.Late(rng.Int64N)
		if happens(t.Reorder) {
			f.delays[i] += holdBackMin + time.Duration(rng.Int64N(int64(holdBackMax-holdBackMin)))
		}
	}
	return f
}

// change modifies the faults of each link by calling the given function. If any link is not between two nodes
// of the cluster, it returns an error and modifies nothing.
func (n *Network) change(links []cluster.Link, do func(*linkFaults)) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range links {
		if !n.isNode(string(l.From)) || !n.isNode(string(l.To)) {
			return fmt.Errorf("%s>%s is not a link of this cluster", l.From, l.To)
		}
	}
	for _, l := range links {
		faults := n.links[l]
		do(&faults)
		n.links[l] = faults
	}
	return nil
}

// Cut implements cluster.Network.
func (n *Network) Cut(ctx context.Context, links []cluster.Link) error {
	return n.CutKinds(ctx, links, nil)
}

// CutKinds implements cluster.MessageFilter. A message's kind is the type in its body.
func (n *Network) CutKinds(_ context.Context, links []cluster.Link, kinds []string) error {
	return n.change(links, func(l *linkFaults) { l.cut, l.kinds = true, kinds })
}

// Mend implements cluster.Network.
func (n *Network) Mend(_ context.Context, links []cluster.Link) error {
	return n.change(links, func(l *linkFaults) { l.cut, l.kinds = false, nil })
}

// Shape implements cluster.Shaper for delay, loss, duplication and reordering.
func (n *Network) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	return n.change(links, func(l *linkFaults) { l.traffic = t })
}

// Unshape implements cluster.Shaper.
func (n *Network) Unshape(ctx context.Context, links []cluster.Link) error {
	return n.Shape(ctx, links, cluster.Traffic{})
}

// TestLinks implements cluster.LinkTester. It sends no real packets. Instead, it computes what would happen
// to each test packet under the rules that drop and delay messages. It therefore returns at once, and does
// not affect the message counts.
func (n *Network) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	n.mu.Lock()
	rng := rand.New(rand.NewPCG(n.rng.Uint64(), 0))
	faults := make([]linkFaults, len(links))
	for i, l := range links {
		faults[i] = n.links[l]
	}
	n.mu.Unlock()
	results := make([]cluster.LinkResult, len(links))
	for i, l := range links {
		results[i] = faults[i].test(rng, n.Now(), t)
		results[i].Link = l
	}
	return results, nil
}

// test simulates sending the packets of t over the link, starting at the given time.
func (l linkFaults) test(rng *rand.Rand, now time.Duration, t cluster.LinkTest) cluster.LinkResult {
	r := cluster.LinkResult{Sent: t.Packets}
	var delays, arrivals []time.Duration
	for i := range t.Packets {
		sent := now + t.Over*time.Duration(i)/time.Duration(t.Packets)
		f := l.draw(rng, sent)
		if f.copies == 0 || l.blocks(t.Kind) {
			continue
		}
		r.Received++
		r.Duplicates += f.copies - 1
		delays = append(delays, f.delays[0])
		arrivals = append(arrivals, sent+f.delays[0])
	}
	if r.Received == 0 {
		return r
	}
	earliest := arrivals[r.Received-1] // the earliest arrival among the packets sent after the current one
	for _, at := range slices.Backward(arrivals) {
		if at > earliest {
			r.Overtaken++
		}
		earliest = min(earliest, at)
	}
	slices.Sort(delays)
	r.Delay = delays[len(delays)/2]
	return r
}
