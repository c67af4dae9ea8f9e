package sim

import (
	"fmt"
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks each reference node's liveness while faults are active. A check at the end of the run is
// not enough, because a cluster that recovers in the end may still have kept its clients waiting too long.
//
// Package steps also checks timing, and more strictly, by predicting a node's exact behaviour. However, it
// cannot always make a prediction. The rules here always apply, because they only compare elapsed time with
// generous limits.

// These values identify, in a Finding, the rules that this file checks.
var (
	// A leader that loses its majority steps down within a few election timeouts, so that its
	// clients try another server (thesis §6.2).
	majorityRuleKey = rulebook.ByID("D16").Key()
	// A leader whose disk hangs must step down, because it cannot confirm clients' writes.
	diskRuleKey = rulebook.ByID("D17").Key()
	// deadlineRuleKey identifies the rule that every request must be answered in time, even if the answer only
	// says that the outcome is unknown.
	deadlineRuleKey = rulebook.ByID("I20").Key()
	// If a lagging follower can receive messages from its leader, it must catch up, by means of entries or a
	// snapshot (paper §5.3, §7).
	catchUpRuleKey = rulebook.ByID("I33").Key()
)

const (
	// majorityTimeouts is how many election timeouts a leader may go without hearing from a majority. A
	// correct leader steps down within three, which leaves one to spare.
	majorityTimeouts = 4
	// diskTimeouts is how many election timeouts a leader may wait for its disk. A correct leader steps down
	// after four, which leaves two to spare.
	diskTimeouts = 6
	// catchUpTimeouts is how many election timeouts a lagging follower may go without progress before the
	// simulator reports it as stuck. It leaves room for several retries: resending a lost snapshot chunk takes one
	// timeout.
	catchUpTimeouts = 9
)

// livenessTimers tracks how long a server has waited for its peers, its disk and its open requests.
//
// A server must not be blamed for time during which it was paused or its clock stood still. The timers
// therefore measure "observed time", which advances only when the server handles a tick. Each tick adds the
// time that has passed on the server's clock since the previous tick, capped at one heartbeat interval.
type livenessTimers struct {
	clockAtTick    time.Duration   // clock reading at the latest tick
	observed       time.Duration   // total observed time; a tick adds at most one heartbeat interval
	maxClock       time.Duration   // highest clock reading passed to a step; the clock may since have jumped back
	maxClockAtTick time.Duration   // the value of maxClock at the latest tick
	term           uint64          // the term in which the server is leader, or 0
	configIndex    uint64          // log index of the server's configuration as leader
	since          time.Duration   // observed time at which term or configIndex last changed
	repliedAt      []time.Duration // observed time of each peer's latest reply to this leader, by server number
	diskOKAt       time.Duration   // latest observed time at which no write was stalled
	requests       []timedRequest  // requests that were open at the last check, oldest first
}

// timedRequest records when an open request arrived, so that we can tell when it is overdue.
//
// There are two ways to measure how long the request has waited, with one field for each. Both can overestimate
// the wait, so the check uses whichever gives the shorter wait.
type timedRequest struct {
	id uint64
	// observedAtArrival is the value that livenessTimers.observed had when the request arrived. That counter
	// leaves out pauses of the server, but it advances only at ticks. So a wait that is measured with it starts
	// at the last tick before the request arrived, which is a little too early.
	observedAtArrival time.Duration
	// clockAtArrival is the server's clock reading when the request arrived. If a fault had set the clock back, it
	// is the highest reading until then, because no time passes for a server until its clock catches up again.
	//
	// A wait that is measured from clockAtArrival is too long if the server was paused in the meantime.
	clockAtArrival time.Duration
}

// recordInputs records the ticks and requests of one step. "now" is the server's clock reading, and
// interval is the heartbeat interval.
func (t *livenessTimers) recordInputs(now, interval time.Duration, inputs []replica.Input) {
	t.maxClock = max(t.maxClock, now)
	for _, in := range inputs {
		switch r := in.(type) {
		case replica.Tick:
			t.observed += min(t.maxClock-t.maxClockAtTick, interval)
			t.maxClockAtTick = t.maxClock
		case replica.Request:
			t.requests = append(t.requests, timedRequest{r.ID, t.observed, t.maxClock})
		}
	}
}

// recordReply records that this server, as leader, has heard from the peer that sent m. Only an AppendReply
// or a SnapshotReply in the leader's term counts. Other messages are ignored.
func (t *livenessTimers) recordReply(from *server, m *raft.Message) {
	if m == nil || m.Term != t.term {
		return
	}
	if m.Type != raft.AppendReply && m.Type != raft.SnapshotReply {
		return
	}
	for len(t.repliedAt) <= from.number {
		t.repliedAt = append(t.repliedAt, 0)
	}
	t.repliedAt[from.number] = t.observed
}

// checkLiveness checks a server's liveness timers, just before the server receives a tick.
func (w *World) checkLiveness(s *server) {
	d := &s.timers
	shown := max(d.clockAtTick, d.maxClock, s.clock.at(w.now))
	if shown == d.clockAtTick {
		s.slot.touchedAt = w.now // the clock jumped back; no time passes for the server until it catches up
	}
	d.clockAtTick = shown
	w.checkRequestDeadline(s)
	w.checkCatchUp(s)
	if s.status.Role != raft.Leader {
		d.term = 0
		return
	}
	if d.term != s.status.Term {
		d.term = s.status.Term
		d.since = d.observed
		d.diskOKAt = d.observed
		clear(d.repliedAt)
	}
	if d.configIndex != s.status.ConfigurationIndex {
		d.configIndex, d.since = s.status.ConfigurationIndex, d.observed // the majority may have changed, so start over
	}
	if !s.disk.hasStalledSync() {
		d.diskOKAt = d.observed
	}
	timeout := w.opts.Replica.ElectionTimeout
	if alone := d.observed - max(d.since, w.majorityRepliedAt(s)); alone > majorityTimeouts*timeout {
		w.warn(majorityRuleKey, s.id, fmt.Sprintf("%s led term %d for %v without an answer from a majority",
			s.id, d.term, alone))
	}
	if waits := d.observed - d.diskOKAt; waits > diskTimeouts*timeout {
		w.warn(diskRuleKey, s.id, fmt.Sprintf("%s led term %d for %v while its disk was stuck", s.id, d.term, waits))
	}
}

// checkRequestDeadline checks that the oldest open request is not overdue. A request is overdue if it is
// still unanswered one election timeout after its RequestTimeout has expired. The extra time lets the server
// notice the expiry.
func (w *World) checkRequestDeadline(s *server) {
	d := &s.timers
	for len(d.requests) > 0 && s.waiting[d.requests[0].id] == nil {
		d.requests = d.requests[1:]
	}
	if len(d.requests) == 0 {
		return
	}
	oldest, within := d.requests[0], w.opts.Replica.RequestTimeout
	if waits := min(d.observed-oldest.observedAtArrival,
		d.maxClock-oldest.clockAtArrival); waits > within+w.opts.Replica.ElectionTimeout {
		w.fail(deadlineRuleKey, s.id, fmt.Sprintf("%s left request %d unanswered for %s; the limit is %s",
			s.id, oldest.id, textfmt.Duration(waits), textfmt.Duration(within)))
	}
}

// majorityRepliedAt returns when s, a leader, last heard from a majority of the voters. Compare the result with
// s.timers.observed, which measures how long s has been running, not counting pauses.
//
// If s is a voter, it counts itself. So with five voters, the result is the second most recent reply time among
// the other four.
func (w *World) majorityRepliedAt(s *server) time.Duration {
	var room [limits.ServersMax]time.Duration // avoids an allocation on every tick
	times := room[:0]
	for _, member := range s.status.Configuration.Servers {
		if member.Learner {
			continue
		}
		at := s.timers.observed
		if on := w.byID[member.ID]; on != s {
			at = 0
			if on.number < len(s.timers.repliedAt) {
				at = s.timers.repliedAt[on.number]
			}
		}
		times = append(times, at)
	}
	if len(times) == 0 {
		return s.timers.observed
	}
	slices.Sort(times)
	return times[(len(times)-1)/2]
}

// snapshotTransfer tracks how far a follower has come in its attempts to receive a snapshot.
type snapshotTransfer struct {
	beganAt time.Duration // when the latest attempt began
	chunks  uint64        // the most chunks that an attempt has staged
}

// recordChunk counts a staged chunk as progress, unless the follower had come as far before a needless restart.
func (w *World) recordChunk(s *server, chunk *replica.Stage) {
	t := &s.transfer
	if chunk.Number >= t.chunks || w.mayRestartTransfer(s) {
		t.chunks = chunk.Number + 1
		w.availability.progressedAt, s.progressedAt = w.now, w.now
	}

	if chunk.Number == 0 {
		t.beganAt = w.now
	}
	if chunk.Chunk.Last {
		t.chunks = 0
	}
}

// mayRestartTransfer reports whether the snapshot transfer to s had a reason to go back: a fault or an election
// since it began, a change of members, or a log so small that the workload can fill it.
func (w *World) mayRestartTransfer(s *server) bool {
	leader, since := w.currentLeader(), s.transfer.beganAt
	if leader == nil || w.opts.Replica.Bounds.WithDefaults().LogBytes < limits.LogBytesMax {
		return true
	}
	return max(s.leaderChangedAt, leader.leaderChangedAt) > since || !w.isServedSince(s, leader, since)
}

// isServedSince reports whether s is a member that follows leader, and no fault has touched the two since the given
// time.
func (w *World) isServedSince(s, leader *server, since time.Duration) bool {
	if !w.network.isReliableSince(since) || s.status.Leader != leader.id || w.Changing() {
		return false
	}
	if _, member := leader.status.Configuration.Find(s.id); !member {
		return false
	}
	nodes := w.healthyMajority(since)
	return slices.Contains(nodes, s.slot.node) && slices.Contains(nodes, leader.slot.node)
}

// checkCatchUp checks that a lagging follower makes progress within catchUpTimeouts election timeouts. It
// allows extra time if the network, the servers or the disks are configured to be slow.
func (w *World) checkCatchUp(s *server) {
	leader, o := w.currentLeader(), &w.opts
	if leader == nil || s.status.Commit >= leader.status.Commit {
		s.progressedAt = w.now
		return
	}
	slack := 20*(o.Network.DelayMax+o.Network.Jitter+o.WorkMax) + 4*o.Disk.SyncMax
	since := w.now - catchUpTimeouts*o.Replica.ElectionTimeout - slack
	if max(s.progressedAt, s.leaderChangedAt, leader.leaderChangedAt) >= since {
		return // recent progress, or a recent election
	}
	if w.isServedSince(s, leader, since) {
		w.warn(catchUpRuleKey, s.id, fmt.Sprintf(
			"%s has been at entry %d for %s, although it hears %s, which has committed entry %d",
			s.id, s.status.Commit, textfmt.Duration(w.now-s.progressedAt), leader.id, leader.status.Commit))
	}
}
