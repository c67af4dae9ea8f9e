package situation

import (
	"cmp"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Basics holds the evidence that any store gives, whatever its protocol and its status.
type Basics struct {
	// Failover is set if the other nodes acknowledged a write while a fault held their leader.
	Failover bool
	// UnreportedLeader is set if the store names no leader, but has stopped serving when only some nodes were away.
	UnreportedLeader bool
	// LongestWait is the longest time for which the leader was away without a failover. If the store names no leader, any
	// absent node may have been it.
	LongestWait time.Duration
	// LongestOutage is the longest time between two acknowledged writes.
	LongestOutage time.Duration

	// MissedWrites is set if a node was away while the others acknowledged a write.
	MissedWrites bool
	// BareMajority is set if a majority acknowledged a write with no node to spare. NeededReturnedNode is set if one of
	// its nodes had missed writes before.
	BareMajority, NeededReturnedNode bool

	// Refusal is set if a compare-and-set was refused, and returned a value. FailedCAS is set if one failed.
	Refusal, FailedCAS bool
}

// electionTimeMin is the shortest pause of the service that is taken for an election.
const electionTimeMin = 250 * time.Millisecond

// basicsTracker is the part of a [Tracker] that gathers the [Basics].
type basicsTracker struct {
	Basics
	absence         absence
	lastWrite       time.Duration
	missedWrites    map[history.NodeID]bool
	longestElection time.Duration // of those that only a pause of the service has shown
}

// absence is a period in which the faults keep the same nodes away, which may be none.
type absence struct {
	from   time.Duration
	away   []history.NodeID // those without a majority
	leader history.NodeID   // the reported leader that a fault has hit, if any
	// isLeaderOnlySlow is set if that leader keeps its majority, as under a delay. Nobody need take over from it.
	isLeaderOnlySlow bool
	// isOnlyCause is set if nothing else explains a pause of the service: the whole cluster served just before, and the
	// other nodes have no faults.
	isOnlyCause bool

	askedAt  map[history.NodeID]time.Duration // when each remaining node got its first write
	isServed bool                             // one of them has acknowledged a write
}

// Basics returns the evidence so far.
func (t *Tracker) Basics() Basics {
	b := t.basics.Basics
	if t.ReportsLeader {
		return b
	}

	// A pause was no election if the store has waited far longer for some node, as it does for a fixed primary. But if
	// the store has served without each of its nodes, it has done so without its leader.
	hadElection := t.basics.longestElection >= max(electionTimeMin, b.LongestWait/4)
	b.Failover = hadElection || len(t.basics.missedWrites) == len(t.Nodes)

	b.UnreportedLeader = hadElection || b.LongestWait >= electionTimeMin
	return b
}

// noteAbsence begins a new absence if the faults in force have changed who is away.
func (t *Tracker) noteAbsence(inForce nemesis.Schedule, now time.Duration) {
	t.noteWait(now)

	away := slices.DeleteFunc(slices.Clone(t.Nodes), t.hasMajority)
	if len(t.Nodes) == 2 { // neither has a majority, yet a standby may take over
		away = slices.DeleteFunc(away, func(n history.NodeID) bool { return !slices.Contains(t.halted, n) })
	}

	var leader history.NodeID
	areWhole := true
	for _, s := range inForce {
		d := s.Fault.Damage()
		areWhole = areWhole && d.Whole

		// A lesser fault, such as a delay, holds a leader only until another fault has taken the lead from it.
		stillLeads := s.Led == t.leader.Node && !slices.Contains(t.basics.absence.away, s.Led)
		if slices.Contains(away, s.Led) || len(away) == 0 && stillLeads && touches(d, s.Led) {
			leader = s.Led
		}
	}

	a := &t.basics.absence
	if !slices.Equal(away, a.away) || leader != a.leader {
		*a = absence{from: now, away: away, leader: leader, isOnlyCause: len(a.away) == 0 && a.isServed}
	}
	a.isOnlyCause = a.isOnlyCause && areWhole
	a.isLeaderOnlySlow = leader != "" && t.hasMajority(leader)
}

// touches reports whether d includes node n, its disk or one of its links.
func touches(d nemesis.Damage, n history.NodeID) bool {
	endsAtNode := func(l cluster.Link) bool { return l.From == n || l.To == n }
	return slices.Contains(slices.Concat(d.Nodes, d.Disks), n) || slices.ContainsFunc(slices.Concat(d.Links, d.Shaped), endsAtNode)
}

// noteWait looks whether the other nodes have taken over in the current absence, or for how long they have not.
func (t *Tracker) noteWait(now time.Duration) {
	b, a := &t.basics, &t.basics.absence
	mayHoldLeader := a.leader != "" || !t.ReportsLeader && len(a.away) > 0 && len(a.askedAt) > 0
	if !mayHoldLeader || len(a.away) == len(t.Nodes) {
		return
	}

	// The writes of a workload program are not seen, so the election must do.
	serves := a.isServed || b.lastWrite == 0
	hasSuccessor := t.ReportsLeader && t.leader.Node != a.leader
	switch {
	case serves && hasSuccessor:
		b.Failover = true
	case !a.isServed && !a.isLeaderOnlySlow:
		b.LongestWait = max(b.LongestWait, now-a.from)
	}
}

// noteUpdate takes a completed operation that was meant to change the store.
func (t *Tracker) noteUpdate(op history.Op) {
	b, a := &t.basics, &t.basics.absence
	if op.In.F == history.CAS {
		isRefused := op.Outcome == history.OK && !op.Out.Swapped
		b.Refusal = b.Refusal || isRefused && op.Out.Value != history.Absent
		b.FailedCAS = b.FailedCAS || op.Outcome == history.Failed
	}
	if op.Wrote() {
		b.LongestOutage = max(b.LongestOutage, op.End-cmp.Or(b.lastWrite, op.End))
		b.lastWrite = op.End
	}

	// An absence needs only its first acknowledgement by the remaining nodes.
	if a.isServed || op.Start < a.from || slices.Contains(a.away, op.Node) {
		return
	}
	if a.askedAt == nil {
		a.askedAt = map[history.NodeID]time.Duration{}
	}
	a.askedAt[op.Node] = cmp.Or(a.askedAt[op.Node], op.Start)
	a.isServed = op.Wrote()
	if !a.isServed || len(a.away) == 0 {
		return
	}

	// The node that kept its clients waiting must be the one that serves now, because followers may always refuse.
	if a.isOnlyCause {
		b.longestElection = max(b.longestElection, op.End-a.askedAt[op.Node])
	}
	if len(t.Nodes)-len(a.away) == len(t.Nodes)/2+1 {
		hasReturned := func(n history.NodeID) bool { return b.missedWrites[n] && !slices.Contains(a.away, n) }
		b.BareMajority = true
		b.NeededReturnedNode = b.NeededReturnedNode || slices.ContainsFunc(t.Nodes, hasReturned)
	}
	for _, n := range a.away {
		b.MissedWrites, b.missedWrites[n] = true, true
	}
}
