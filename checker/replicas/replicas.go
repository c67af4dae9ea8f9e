// Package replicas compares the states that the replicas of a store report.
//
// A replicated state machine has one state for each index of its log. So two samples with the same index and different
// hashes are a violation, whenever they were taken, and even if no client has noticed. A replica that keeps answering
// but never applies what the others have is a violation too.
package replicas

import (
	"cmp"
	"slices"
	"time"

	"senkei/history"
)

// Sample is one node's report of its state. Samples are stored in a run's replicas.jsonl, so the JSON names must not
// change (see docs/compatibility.md).
type Sample struct {
	At    time.Duration  `json:"time"` // when the answer was received, in ns since the run began
	Node  history.NodeID `json:"node"`
	Index uint64         `json:"index"`
	Hash  string         `json:"hash"`
	// Final is set if the node was asked after the final reads, when no fault and no client was at work.
	Final bool `json:"final,omitempty"`
}

const (
	// stillSamplesMin is how many samples must show a replica standing still. Time alone is not enough, because the
	// whole machine may have been suspended between two samples.
	stillSamplesMin = 5
	// lazyLag is how far an idle follower may trail: some learn that an entry is committed only with the next one.
	lazyLag = time.Second
)

// Comparison collects samples, in the order of their times. Set its exported fields before the first call of Add.
type Comparison struct {
	Nodes []history.NodeID
	// Within is how long a replica may take to catch up.
	Within time.Duration
	// MayRollBack is set if the store may take back what it has applied, so that an index can come again with another
	// state. A difference then counts only if it remains for the time Within, after the final reads.
	MayRollBack bool

	first    map[uint64]Sample // the first sample of each index
	agreed   map[uint64]bool   // the indexes at which two nodes had the same hash
	conflict *conflict         // the first one seen
	replicas map[history.NodeID]*replica
}

// conflict is a pair of samples with one index and two hashes.
type conflict struct{ earlier, later Sample }

// replica sums up the samples of one node.
type replica struct {
	latest   Sample
	advanced []Sample // the samples whose index is above all earlier ones
	compared bool     // a final sample had the index and hash of another node's sample

	// stillSince is the time of the first final sample that had the index and hash of latest, and stillSamples counts
	// those samples.
	stillSince   time.Duration
	stillSamples int
}

// Add takes the next sample.
func (c *Comparison) Add(s Sample) {
	if c.replicas == nil {
		c.first, c.agreed, c.replicas = map[uint64]Sample{}, map[uint64]bool{}, map[history.NodeID]*replica{}
	}
	if c.replicas[s.Node] == nil {
		c.replicas[s.Node] = &replica{}
	}
	c.replicas[s.Node].add(s)
	if s.Index == 0 { // a node that is starting may report this before it has loaded its index
		return
	}
	switch first, seen := c.first[s.Index]; {
	case !seen:
		c.first[s.Index] = s
	case first.Hash != s.Hash:
		if c.conflict == nil && !c.MayRollBack {
			c.conflict = &conflict{first, s}
		}
	case first.Node != s.Node:
		c.agreed[s.Index] = true
	}
	if s.Final {
		c.matchFinal(s)
	}
}

// matchFinal marks the nodes whose latest final samples are equal to s as compared.
func (c *Comparison) matchFinal(s Sample) {
	for _, other := range c.finals() {
		if other.latest.Node != s.Node && other.latest.Index == s.Index && other.latest.Hash == s.Hash {
			other.compared, c.replicas[s.Node].compared = true, true
		}
	}
}

func (r *replica) add(s Sample) {
	if len(r.advanced) == 0 || s.Index > r.advanced[len(r.advanced)-1].Index {
		r.advanced = append(r.advanced, s)
	}
	if !r.latest.Final || s.Index != r.latest.Index || s.Hash != r.latest.Hash {
		r.stillSince, r.stillSamples = s.At, 0
	}
	r.latest = s
	r.stillSamples++
}

// stoodStill reports whether the replica has not changed for the given time, counted from no earlier than "from".
func (r *replica) stoodStill(from, duration time.Duration) bool {
	return r.stillSamples >= stillSamplesMin && r.latest.At-max(from, r.stillSince) >= duration
}

// passed returns the time at which the replica was first seen beyond the given index. ok is false unless the replica
// moved on again, lazyLag or more after that. By then, even a lazy follower has heard of the earlier entries.
func (r *replica) passed(index uint64) (at time.Duration, ok bool) {
	i, _ := slices.BinarySearchFunc(r.advanced, index+1, func(s Sample, i uint64) int { return cmp.Compare(s.Index, i) })
	if i == len(r.advanced) || r.latest.Index <= index {
		return 0, false
	}
	at = r.advanced[i].At
	return at, r.advanced[len(r.advanced)-1].At-at >= lazyLag
}

// finals returns the replicas that have answered after the final reads, in the order of c.Nodes.
func (c *Comparison) finals() (all []*replica) {
	for _, n := range c.Nodes {
		if r := c.replicas[n]; r != nil && r.latest.Final {
			all = append(all, r)
		}
	}
	return all
}

// anyPair returns the first ordered pair of replicas with final samples that satisfies f.
func (c *Comparison) anyPair(f func(a, b *replica) bool) (a, b *replica, found bool) {
	finals := c.finals()
	for _, a := range finals {
		for _, b := range finals {
			if a != b && f(a, b) {
				return a, b, true
			}
		}
	}
	return nil, nil, false
}

func differ(a, b *replica) bool {
	return a.latest.Index == b.latest.Index && a.latest.Index > 0 && a.latest.Hash != b.latest.Hash
}

// difference returns the samples that prove that the replicas have diverged, or nil.
func (c *Comparison) difference() *conflict {
	if !c.MayRollBack {
		return c.conflict
	}
	a, b, found := c.anyPair(func(a, b *replica) bool {
		return differ(a, b) && a.stoodStill(b.stillSince, c.Within) && b.stoodStill(a.stillSince, c.Within)
	})
	if !found {
		return nil
	}
	return &conflict{a.latest, b.latest}
}

// stuck returns a replica that has stood still for the time c.Within, while another one was ahead of it.
func (c *Comparison) stuck() (behind, ahead *replica, found bool) {
	return c.anyPair(func(a, b *replica) bool {
		at, passed := b.passed(a.latest.Index)
		return passed && a.stoodStill(at, c.Within)
	})
}

// Violated reports whether the samples so far show a violation.
func (c *Comparison) Violated() bool {
	_, _, stuck := c.stuck()
	return stuck || c.difference() != nil
}

// Complete reports whether every node has agreed with another one after the final reads. A single node need only have
// answered then.
func (c *Comparison) Complete() bool {
	if len(c.Nodes) == 1 {
		return len(c.finals()) == 1
	}
	return len(c.uncompared()) == 0
}

// Suspect reports whether the latest samples become a violation if they stay as they are.
func (c *Comparison) Suspect() bool {
	_, _, found := c.anyPair(trailsOrDiffers)
	return found
}

// Unsettled reports whether node n has not answered after the final reads, is well behind another node, or differs
// from one.
func (c *Comparison) Unsettled(n history.NodeID) bool {
	r := c.replicas[n]
	if r == nil || !r.latest.Final {
		return true
	}
	return slices.ContainsFunc(c.finals(), func(other *replica) bool { return other != r && trailsOrDiffers(r, other) })
}

func trailsOrDiffers(a, b *replica) bool {
	_, passed := b.passed(a.latest.Index)
	return passed || differ(a, b)
}

// uncompared returns the nodes that have not agreed with another one after the final reads.
func (c *Comparison) uncompared() []history.NodeID {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n history.NodeID) bool {
		return c.replicas[n] != nil && c.replicas[n].compared
	})
}
