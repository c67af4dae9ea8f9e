package liveness

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/harness/record/recovery"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// NoIdleNode checks that no node failed all its reads, or all its updates, while a node that does not lead served them. Such
// a node is broken, or refuses by design. The history cannot tell which, so the verdict is unknown.
//
// The check needs no polls, which may lag or be missing. If two nodes take turns at serving one key, one of them does not
// lead it. That never happens if all followers refuse, even if leaders change or each shard has its own.
type NoIdleNode struct {
	Nodes     []history.NodeID
	Downtimes []recovery.Downtime
	// Remedies holds, by node, the change to the description which says that its refusals are by design.
	Remedies map[history.NodeID]string
}

const (
	// idleRequestsMin is how often a node must have failed to count as idle. It may well fail its only request.
	idleRequestsMin = 3
	// idleClassRequestsMin is the same for a node that serves the other class of requests.
	idleClassRequestsMin = 10
	// turnsMin is how often a node must have taken a key over from another to count as serving beside it.
	turnsMin = 5
	// rejoinTime is how long a node may take to serve after its last fault. The final reads do not wait for a node that has
	// never served.
	rejoinTime = 5 * time.Second
)

func (NoIdleNode) Name() string { return "service of each node" }

// nodeRequests counts what became of a node's requests of one class, reads or updates.
type nodeRequests struct {
	hasServed   bool
	failures    int // without an exemption
	lastFailure history.Op

	afterClass turnCounts // the requests that followed a success of their own class
	afterAny   turnCounts // those that followed a success of either class
}

// turnCounts counts requests that followed a success on their key, while no fault began or ended in between.
type turnCounts struct {
	turns    int // succeeded after another node's success
	stays    int // succeeded after the node's own
	refusals int // did not succeed
}

// takesTurns reports whether the node served beside another. A new leader also takes over each key once, but it had refused
// before, and it keeps the key.
func (r turnCounts) takesTurns() bool {
	return r.turns >= turnsMin && r.turns > 2*r.refusals && 3*r.turns >= r.stays
}

// nodeService is the record of one node.
type nodeService struct {
	faults         []history.Period // in which it has an exemption
	rejoinedAt     time.Duration    // rejoinTime after the last of them, or 0
	reads, updates nodeRequests
}

func (s *nodeService) classOf(op *history.Op) *nodeRequests {
	if op.In.F.IsRead() {
		return &s.reads
	}
	return &s.updates
}

// Scan reports the first idle node.
func (c NoIdleNode) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	valid := checker.Verdict{Property: c.Name(), Status: checker.Valid}
	nodes := map[history.NodeID]*nodeService{}
	for _, n := range c.Nodes {
		nodes[n] = c.newService(n, faults)
	}
	if markServed(nodes, keys) {
		return valid
	}

	unservedKey := c.count(nodes, keys, faults)
	for _, n := range c.Nodes {
		idle, what, contrast := c.findIdleness(nodes[n], nodes, unservedKey)
		if contrast == "" {
			continue
		}

		remedy := cmp.Or(c.Remedies[n], "class its answer `is: not-leader`, or give it a role that serves no clients")
		return checker.Verdict{
			Property: c.Name(), Summary: checker.SummaryUnknown,
			Reason: fmt.Sprintf("%s never served %s, although %s (if that is by design, %s). It failed %s without any fault on it; %s",
				n, what, contrast, remedy, textfmt.Count(idle.failures, "request"), checker.Cause(idle.lastFailure)),
		}
	}
	return valid
}

// markServed notes which classes of requests each node has served. It reports true, and stops early, once every node has
// served all the classes that occurred so far.
func markServed(nodes map[history.NodeID]*nodeService, keys iter.Seq2[string, []history.Op]) bool {
	var hasReads, hasUpdates bool
	for _, ops := range keys {
		for i := range ops {
			op := &ops[i]
			if s := nodes[op.Node]; s != nil && op.Outcome == history.OK && op.In.F != history.Follow {
				s.classOf(op).hasServed = true
				hasReads, hasUpdates = hasReads || s.reads.hasServed, hasUpdates || s.updates.hasServed
			}
		}

		allServe := hasReads || hasUpdates
		for _, s := range nodes {
			allServe = allServe && s.reads.hasServed == hasReads && s.updates.hasServed == hasUpdates
		}
		if allServe {
			return true
		}
	}
	return false
}

// findIdleness returns the requests that s never served, and a noun for them. contrast is the fact that sets s apart from a
// follower that refuses like all others, or "" if there is none.
func (c NoIdleNode) findIdleness(
	s *nodeService, nodes map[history.NodeID]*nodeService, unservedKey string,
) (idle nodeRequests, what, contrast string) {
	var byReads, byUpdates, byAny string
	for _, n := range slices.Backward(c.Nodes) {
		sideBySide := string(n) + " and another node served the same keys side by side"
		reads, updates := &nodes[n].reads, &nodes[n].updates
		if reads.afterClass.takesTurns() {
			byReads = sideBySide
		}
		if updates.afterClass.takesTurns() {
			byUpdates = sideBySide
		}
		if reads.afterAny.takesTurns() || updates.afterAny.takesTurns() {
			byAny = sideBySide
		}
	}

	all := nodeRequests{failures: s.reads.failures + s.updates.failures, lastFailure: s.reads.lastFailure}
	if s.updates.failures > 0 && s.updates.lastFailure.Invoke >= all.lastFailure.Invoke {
		all.lastFailure = s.updates.lastFailure
	}

	switch {
	case !s.reads.hasServed && !s.updates.hasServed && all.failures >= idleRequestsMin:
		return all, "a request", cmp.Or(byReads, byUpdates, byAny, unservedKey)
	case !s.reads.hasServed && s.reads.failures >= idleClassRequestsMin:
		return s.reads, "a read", byReads
	case !s.updates.hasServed && s.updates.failures >= idleClassRequestsMin:
		return s.updates, "an update", byUpdates
	default:
		return nodeRequests{}, "", ""
	}
}

// newService returns the record of a node whose requests are yet to be counted.
func (c NoIdleNode) newService(n history.NodeID, faults []history.FaultInterval) *nodeService {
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
func mayHit(fault history.FaultInterval, n history.NodeID) bool {
	name := history.Text(string(n))
	names := func(list history.Value) bool { return slices.Contains(slices.Collect(list.Elements()), name) }

	hasTargets := fault.Targets != history.Absent && fault.Targets != history.List()
	return !hasTargets || names(fault.Targets) || slices.ContainsFunc(slices.Collect(fault.Links.Elements()), names)
}

// count adds all requests to the records of their nodes. It returns a clause on a key that no node served, or "".
func (c NoIdleNode) count(
	nodes map[history.NodeID]*nodeService, keys iter.Seq2[string, []history.Op], faults []history.FaultInterval,
) (unservedKey string) {
	for key, ops := range keys {
		var lastRead, lastUpdate, lastAny *history.Op // the latest successes on this key
		failedReaders := map[history.NodeID]bool{}
		for i := range ops {
			op, lastOfClass := &ops[i], &lastUpdate
			if op.In.F.IsRead() {
				lastOfClass = &lastRead
			}

			if s := nodes[op.Node]; s != nil && s.owesAnswer(op) {
				s.addFailure(op)
				s.classOf(op).afterClass.add(op, *lastOfClass, faults)
				s.classOf(op).afterAny.add(op, lastAny, faults)
				if op.In.F == history.Read {
					failedReaders[op.Node] = true
				}
			}
			if op.Outcome == history.OK {
				*lastOfClass, lastAny = op, op
			}
		}

		// In a sharded store, the keys of an idle node are left without service.
		if lastAny == nil && len(failedReaders) == len(nodes) {
			unservedKey = "no other node served the key " + key + " either, so that key may be its own"
		}
	}
	return unservedKey
}

// owesAnswer reports whether op reached the node while no fault hit it, and says something about its service.
func (s *nodeService) owesAnswer(op *history.Op) bool {
	wasNotSent := op.EndedWith(history.NotAsked) || op.EndedWith(history.ClientFailed)
	overlaps := func(fault history.Period) bool { return fault.From <= op.End && op.Start <= fault.To }
	return op.In.F != history.Follow && !wasNotSent && !slices.ContainsFunc(s.faults, overlaps)
}

// addFailure counts op if it failed without an exemption.
func (s *nodeService) addFailure(op *history.Op) {
	class := s.classOf(op)
	isRejoining := s.rejoinedAt-rejoinTime <= op.Start && op.Start < s.rejoinedAt
	if op.Outcome != history.OK && !op.EndedWith(history.NotLeader) && !isRejoining {
		class.failures++
		if op.Invoke >= class.lastFailure.Invoke {
			class.lastFailure = *op
		}
	}
}

// add counts op, which followed success. That may be nil.
func (r *turnCounts) add(op, success *history.Op, faults []history.FaultInterval) {
	// A fault that begins or ends may move the leadership.
	isBetween := func(t time.Duration) bool { return success.Start <= t && t <= op.End }
	if success == nil || slices.ContainsFunc(faults, func(f history.FaultInterval) bool { return isBetween(f.Start) || isBetween(f.End) }) {
		return
	}

	switch {
	case op.Outcome != history.OK:
		r.refusals++
	case op.Node != success.Node:
		r.turns++
	default:
		r.stays++
	}
}
