package expect

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// NoIdleNode checks that no node failed all its requests while a node that does not lead served. Such a node is broken, or
// serves nothing by design. The history cannot tell which, so the verdict is unknown.
//
// The check needs no polls, which may lag or be missing. If two nodes take turns at serving one key, one of them does not
// lead it. That never happens if all followers refuse, even if leaders change or each shard has its own.
type NoIdleNode struct {
	Nodes     []history.NodeID
	Downtimes []Downtime
	// Remedies holds, by node, the change to the description which says that its refusals are by design.
	Remedies map[history.NodeID]string
}

const (
	// idleRequestsMin is how often a node must have failed to count as idle. It may well fail its only request.
	idleRequestsMin = 3
	// turnsMin is how often a node must have taken a key over from another to count as serving beside it.
	turnsMin = 5
	// rejoinTime is how long a node may take to serve after its last fault. The final reads do not wait for a node that has
	// never served.
	rejoinTime = 5 * time.Second
)

func (NoIdleNode) Name() string { return "service of each node" }

// nodeRequests counts what became of a node's requests of one class, reads or updates. Each followed a success on its key,
// and no fault began or ended in between.
type nodeRequests struct {
	turns    int // succeeded after another node's success
	stays    int // succeeded after the node's own
	refusals int // did not succeed
}

// takesTurns reports whether the node served beside another. A new leader also takes over each key once, but it had refused
// before, and it keeps the key.
func (r nodeRequests) takesTurns() bool {
	return r.turns >= turnsMin && r.turns > 2*r.refusals && 3*r.turns >= r.stays
}

// nodeService is the record of one node.
type nodeService struct {
	faults         []history.Period // in which it has an excuse
	rejoinedAt     time.Duration    // rejoinTime after the last of them, or 0
	hasServed      bool
	reads, updates nodeRequests

	failures    int // without an excuse
	lastFailure history.Op
}

// Scan reports the first idle node.
func (c NoIdleNode) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	valid := checker.Verdict{Property: c.Name(), Status: checker.Valid}
	nodes := map[history.NodeID]*nodeService{}
	for _, n := range c.Nodes {
		nodes[n] = c.newService(n, faults)
	}

	idle := slices.Clone(c.Nodes)
	for _, ops := range keys {
		for i := range ops {
			if s := nodes[ops[i].Node]; s != nil && !s.hasServed && ops[i].Outcome == history.OK && ops[i].In.F != history.Follow {
				s.hasServed = true
				idle = slices.DeleteFunc(idle, func(n history.NodeID) bool { return n == ops[i].Node })
			}
		}
		if len(idle) == 0 {
			return valid
		}
	}

	contrast := c.count(nodes, keys, faults)
	for _, n := range idle {
		if s := nodes[n]; s.failures >= idleRequestsMin && contrast != "" {
			remedy := cmp.Or(c.Remedies[n], "class its answer `is: not-leader`, or give it a role that serves no clients")
			return checker.Verdict{
				Property: c.Name(), Summary: checker.NothingProved,
				Reason: fmt.Sprintf("%s never served a request, although %s (if %[1]s serves nothing by design, %[3]s). "+
					"It failed %s without any fault on it; %s",
					n, contrast, remedy, textfmt.Count(s.failures, "request"), checker.Cause(s.lastFailure)),
			}
		}
	}
	return valid
}

// newService returns the record of a node whose requests are yet to be counted.
func (c NoIdleNode) newService(n history.NodeID, faults []history.Span) *nodeService {
	s := &nodeService{}
	for _, fault := range faults {
		if mayHit(fault, n) {
			s.faults = append(s.faults, history.Period{From: fault.Start, To: fault.End})
		}
	}
	for _, d := range c.Downtimes {
		if d.Node == n {
			s.faults = append(s.faults, history.Period{From: d.From, To: d.To})
		}
	}

	for _, fault := range s.faults {
		s.rejoinedAt = max(s.rejoinedAt, fault.To+rejoinTime)
	}
	return s
}

// mayHit reports whether a fault is aimed at n, at one of its links, or at no node in particular.
func mayHit(fault history.Span, n history.NodeID) bool {
	name := history.Text(string(n))
	names := func(list history.Value) bool { return slices.Contains(slices.Collect(list.Elements()), name) }

	hasTargets := fault.Targets != history.Absent && fault.Targets != history.List()
	return !hasTargets || names(fault.Targets) || slices.ContainsFunc(slices.Collect(fault.Links.Elements()), names)
}

// count adds all requests to the records of their nodes. It returns the fact that sets an idle node apart from a follower
// that refuses like all others, or "" if there is none.
func (c NoIdleNode) count(
	nodes map[history.NodeID]*nodeService, keys iter.Seq2[string, []history.Op], faults []history.Span,
) (contrast string) {
	for key, ops := range keys {
		var success *history.Op // the latest on this key
		failedReaders := map[history.NodeID]bool{}
		for i := range ops {
			op := &ops[i]
			if s := nodes[op.Node]; s != nil && s.owesAnswer(op) {
				s.add(op, success, faults)
				if op.In.F == history.Read {
					failedReaders[op.Node] = true
				}
			}
			if op.Outcome == history.OK {
				success = op
			}
		}

		// In a sharded store, the keys of an idle node are left without service.
		if success == nil && len(failedReaders) == len(nodes) {
			contrast = "no other node served the key " + key + " either, so that key may be its own"
		}
	}

	for _, n := range c.Nodes {
		if nodes[n].reads.takesTurns() || nodes[n].updates.takesTurns() {
			return string(n) + " and another node served the same keys side by side"
		}
	}
	return contrast
}

// owesAnswer reports whether op reached the node while no fault hit it, and says something about its service.
func (s *nodeService) owesAnswer(op *history.Op) bool {
	wasNotSent := op.EndedWith(history.NotAsked) || op.EndedWith(history.ClientFailed)
	overlaps := func(fault history.Period) bool { return fault.From <= op.End && op.Start <= fault.To }
	return op.In.F != history.Follow && !wasNotSent && !slices.ContainsFunc(s.faults, overlaps)
}

// add counts a request. success is the latest earlier one on its key that succeeded, or nil.
func (s *nodeService) add(op, success *history.Op, faults []history.Span) {
	isRejoining := s.rejoinedAt-rejoinTime <= op.Start && op.Start < s.rejoinedAt
	if op.Outcome != history.OK && !op.EndedWith(history.NotLeader) && !isRejoining {
		s.failures++
		if op.Invoke >= s.lastFailure.Invoke {
			s.lastFailure = *op
		}
	}

	// A fault that begins or ends may move the leadership.
	isBetween := func(t time.Duration) bool { return success.Start <= t && t <= op.End }
	if success == nil || slices.ContainsFunc(faults, func(f history.Span) bool { return isBetween(f.Start) || isBetween(f.End) }) {
		return
	}

	class := &s.updates
	if op.In.F.Looks() {
		class = &s.reads
	}
	switch {
	case op.Outcome != history.OK:
		class.refusals++
	case op.Node != success.Node:
		class.turns++
	default:
		class.stays++
	}
}
