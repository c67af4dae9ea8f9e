package situation

import (
	"cmp"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Setup describes what a run can show.
type Setup struct {
	Nodes         []history.NodeID // those that can lead
	ReportsLeader bool
	HasReads      bool
	CanRepeat     bool // see [cluster.Repeater]
}

// Tracker looks for situations in the events of a run, which it must get in the order of their times.
type Tracker struct {
	Setup

	seen   map[name]time.Duration // when each was first seen
	basics basicsTracker

	// The effects of the faults in force.
	hadFault bool // until then nothing counts, such as the rivals of the first election
	halted   []history.NodeID
	cut      []cluster.Link

	reportsLogs bool
	answers     []cluster.Status // of the latest poll
	leader      cluster.Status   // the latest answer in which the latest leader claimed to lead
	campaign    cluster.Status   // of the first node that was seen to campaign in the latest term
	hadConflict bool
	failover    failover
	followers   map[history.NodeID]catchUp // since the latest election
	snapshots   map[history.NodeID]uint64  // each node's count of installed snapshots
}

// failover describes the latest time that faults took a leader's majority away. Its times are 0 until they are known.
type failover struct {
	side   []history.NodeID // the old leader, and then the nodes that it still reached
	isDown bool             // the old leader was killed, so no request could reach it

	from, until time.Duration // while the faults were in force
	electedAt   time.Duration // when a poll showed a new leader
	servedAt    time.Duration // when the other side had acknowledged an update
	readAt      time.Duration // the earliest start of a successful read on the other side
}

// catchUp is the progress of one follower after an absence.
type catchUp struct {
	wasAway     bool
	isBehind    bool // in its latest answer since, it followed the leader, but lacked committed entries
	interrupted bool
	bySnapshot  bool
}

// NewTracker returns a Tracker that has seen nothing.
func NewTracker(s Setup) *Tracker {
	return &Tracker{
		Setup: s,
		seen:  map[name]time.Duration{}, basics: basicsTracker{missedWrites: map[history.NodeID]bool{}},
		followers: map[history.NodeID]catchUp{}, snapshots: map[history.NodeID]uint64{},
	}
}

func (t *Tracker) see(n name, at time.Duration) {
	if _, isSeen := t.seen[n]; !isSeen && t.hadFault {
		t.seen[n] = at
	}
}

// SetFaults replaces the faults in force.
func (t *Tracker) SetFaults(inForce nemesis.Schedule, now time.Duration) {
	wereAway := slices.DeleteFunc(slices.Clone(t.Nodes), t.hasMajority)

	t.hadFault = true
	t.halted, t.cut = nil, nil
	var latest nemesis.Step
	var stopped []history.NodeID
	for _, s := range inForce {
		d := s.Fault.Damage()
		if !d.Whole {
			continue
		}
		t.halted, t.cut = append(t.halted, d.Nodes...), append(t.cut, d.Links...)
		if s.At >= latest.At {
			latest = s
		}
		if slices.Contains(s.Fault.Needs(), cluster.CanKill) {
			stopped = append(stopped, d.Nodes...)
		}
	}

	t.noteAbsence(inForce, now)

	for _, n := range stopped {
		t.snapshots[n] = 0 // the count begins anew with the process
	}
	if t.hadConflict && len(stopped) >= len(t.Nodes) {
		t.see(restartAfterConflict, now)
	}

	if f := &t.failover; len(f.side) > 0 && t.hasMajority(f.side[0]) {
		f.until = cmp.Or(f.until, now)
	}
	for _, n := range t.Nodes {
		if t.hasMajority(n) || slices.Contains(wereAway, n) {
			continue
		}

		// A quick store has a new leader by the time that a fault is confirmed. So ask who led when it began.
		if n == latest.Led {
			t.failover = failover{side: append([]history.NodeID{n}, t.peersOf(n)...), from: now}
			if t.leader.Node != n {
				t.failover.electedAt = now
			}
		}
		c := t.followers[n]
		c.wasAway, c.interrupted = true, c.interrupted || c.isBehind
		t.followers[n] = c
	}
	if f := &t.failover; len(f.side) > 0 && slices.Contains(stopped, f.side[0]) {
		f.isDown = true
	}

	// Nodes that return may complete an election before the next poll.
	t.compareLogs(now)
}

// peersOf returns the other nodes with which n can exchange messages.
func (t *Tracker) peersOf(n history.NodeID) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(peer history.NodeID) bool {
		isHalted := slices.Contains(t.halted, n) || slices.Contains(t.halted, peer)
		isCut := slices.Contains(t.cut, cluster.Link{From: n, To: peer}) || slices.Contains(t.cut, cluster.Link{From: peer, To: n})
		return peer == n || isHalted || isCut
	})
}

func (t *Tracker) hasMajority(n history.NodeID) bool { return 2*(len(t.peersOf(n))+1) > len(t.Nodes) }

// AddPoll takes the status of each node that has answered a poll.
func (t *Tracker) AddPoll(all []cluster.Status, now time.Duration) {
	// The answers of one poll differ a little in their times, so followers are compared with the poll before.
	before := t.leader
	for _, s := range all {
		t.reportsLogs = t.reportsLogs || s.First > 0
		if s.IsLeader && s.Term >= t.leader.Term {
			t.leader = s
		}
		t.noteCampaign(s, now)

		c := t.followers[s.Node]
		if c.wasAway && t.hasMajority(s.Node) {
			c.isBehind = s.Leader == before.Node && s.Last < before.Commit
			c.bySnapshot = c.bySnapshot || s.Snapshots > t.snapshots[s.Node]
		}
		t.followers[s.Node], t.snapshots[s.Node] = c, s.Snapshots
	}

	if t.leader.Term > before.Term {
		t.noteElection(now)
	}
	t.noteWait(now)
	t.answers = all
	t.compareLogs(now)
}

func (t *Tracker) noteCampaign(s cluster.Status, now time.Duration) {
	switch {
	case !s.Candidate && !s.IsLeader || !t.reportsLogs:
	case s.Term > t.campaign.Term:
		t.campaign = s
	case s.Term == t.campaign.Term && s.Node != t.campaign.Node:
		t.see(rivalCandidates, now)
	}
}

func (t *Tracker) noteElection(now time.Duration) {
	switch c := t.followers[t.leader.Node]; {
	case c.interrupted && c.bySnapshot:
		t.see(snapshotCatchUp, now)
	case c.interrupted:
		t.see(logCatchUp, now)
	}
	clear(t.followers)

	if f := &t.failover; f.until == 0 && !slices.Contains(f.side, t.leader.Node) {
		f.electedAt = cmp.Or(f.electedAt, now)
	}
}

// compareLogs looks for a node that can ask for the vote of one with a better log (§5.4.1). That takes a majority which
// has no working leader.
func (t *Tracker) compareLogs(now time.Duration) {
	all := t.answers
	isLeaderless := !slices.ContainsFunc(all, func(s cluster.Status) bool { return s.IsLeader && t.hasMajority(s.Node) })
	for _, candidate := range all {
		for _, voter := range all {
			isStale := candidate.LastTerm < voter.LastTerm
			t.hadConflict = t.hadConflict || isStale && candidate.Last >= voter.Last

			if !isLeaderless || t.hearsLeader(candidate) || t.hearsLeader(voter) || !t.hasMajority(candidate.Node) {
				continue
			}
			switch {
			case !slices.Contains(t.peersOf(candidate.Node), voter.Node):
			case isStale && candidate.Last > voter.Last:
				t.see(longerStaleLog, now)
			case candidate.Last < voter.Commit:
				t.see(shorterLog, now)
			}
		}
	}
}

// hearsLeader reports whether a node follows a leader whose messages can reach it. Those of a dead leader may still be on
// their way.
func (t *Tracker) hearsLeader(s cluster.Status) bool {
	if s.Leader == "" || slices.Contains(t.cut, cluster.Link{From: s.Leader, To: s.Node}) {
		return false
	}
	hasSteppedDown := func(other cluster.Status) bool { return other.Node == s.Leader && !other.IsLeader }
	return !slices.ContainsFunc(t.answers, hasSteppedDown)
}

// AddOp takes a completed operation, and whether its client has repeated it at a second node.
func (t *Tracker) AddOp(op history.Op, wasRepeated bool) {
	if !op.In.ReadOnly() {
		t.noteUpdate(op)
		t.noteWait(op.End)
	}
	if wasRepeated && op.Outcome == history.OK {
		t.see(repeatedCommand, op.End)
	}

	f := &t.failover
	if len(f.side) == 0 || op.Start < f.from || f.until > 0 && op.Start >= f.until {
		return
	}
	switch {
	case slices.Contains(f.side, op.Node):
	case op.Wrote() && f.until == 0:
		f.servedAt = cmp.Or(f.servedAt, op.End)
	case op.In.F.IsRead() && op.Outcome == history.OK:
		f.readAt = min(cmp.Or(f.readAt, op.Start), op.Start)
	}

	if f.electedAt == 0 {
		return
	}
	if f.readAt > 0 && f.readAt < f.electedAt {
		t.see(newLeaderRead, f.electedAt)
	}
	if f.servedAt == 0 {
		return
	}
	if len(f.side) > 1 {
		t.see(leaderInMinority, f.servedAt)
	}
	if op.In.F.IsRead() && op.Node == f.side[0] && op.Start > f.servedAt && !f.isDown {
		t.see(deposedLeaderRead, op.Start)
	}
}
