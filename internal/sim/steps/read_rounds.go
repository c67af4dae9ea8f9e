package steps

import (
	"time"

	"senkei/node/raft"
)

// This file holds the design rules for read rounds. Before a leader answers a read, it must confirm that it still
// leads. To do so it begins a numbered round, and sends the number in its Appends. The round is confirmed once a
// majority has sent the number back.

const (
	// Before a leader answers a read, it must confirm that it still leads. A majority must acknowledge a round
	// of heartbeats that began after the read arrived (thesis §6.4).
	ruleReadConfirmation = "D24"
	// A leader does not delay reads. When a read is waiting, the leader begins the round of heartbeats that will
	// confirm it as soon as ruleReadBatching allows. It answers the read as soon as a majority has acknowledged
	// that round and the leader has applied the log up to the read index.
	ruleReadSchedule = "D37"
	// A leader confirms its leadership with one round of heartbeats at a time, and all reads that arrive
	// meanwhile share the next round. The next round begins when a majority has acknowledged the current one,
	// or when the heartbeat timer fires. Without the second case, a round whose messages were lost would block
	// all later reads.
	ruleReadBatching = "D39"
	// A leader's read lease lasts for Config.Lease from the start of its latest confirmed round. A leader
	// that has sent TimeoutNow has no lease (thesis §6.4.1).
	ruleReadLease = "D50"
)

// readRounds is the Checker's model of how a leader confirms that it still leads, before it answers reads. The
// leader sends numbered rounds of heartbeats, and a round is confirmed once a majority has acknowledged it.
//
// If the members change during a step, the leader may have counted a majority of either the old or the new
// members. The Checker then cannot know exactly which round is confirmed, or when the read lease ends. That is why
// the fields confirmed and leaseEnd are ranges.
type readRounds struct {
	first          uint64          // the last round begun before this term
	startedAt      []time.Duration // start times of rounds first+1, first+2, ..., on the server's clock
	confirmed      span[uint64]
	leaseEnd       span[time.Duration]
	leaseForfeited bool // the leader has sent TimeoutNow
	due            bool // a heartbeat interval has ended since the latest round began
	readPending    bool // a read may have arrived since the latest round began
	stale          bool // the replies or the members have changed since confirmed was computed

	// The following fields describe only the current step.
	gotReply bool // a peer has answered an Append
	mayBegin bool // a new round was allowed
}

// checkRounds checks the rounds of heartbeats with which a leader confirms that it still leads before it
// answers reads. The leader must begin each round at the right time, and must claim a read lease exactly when
// those rounds have earned it one.
func (ck *Checker) checkRounds() {
	b, a, l := ck.before, ck.after, ck.lead
	l.stale = l.stale || a.ConfigurationIndex != b.ConfigurationIndex
	if l.gotReply && l.stale {
		ck.updateConfirmed(b.Round)
	}
	renews := ck.cfg.Lease > 0 && l.heartbeatDue
	previousDone := l.due || l.confirmed.least >= b.Round
	l.mayBegin = a.knowsCommit() && previousDone
	mayBeginTwo := ck.leaderChanged // after a leader change, the server goes over its open reads again
	l.readPending = l.readPending || ck.leaderChanged
	switch {
	case a.Round == b.Round && renews && l.mayBegin:
		ck.fail(ruleReadLease, "sent heartbeats that do not renew its lease")
	case a.Round == b.Round:
	case !l.readPending && !renews:
		ck.fail(ruleNoRedundantIO, "began a round of reads although no read waited")
	case !l.due && l.confirmed.most < b.Round:
		ck.fail(ruleReadBatching, "began round %d of reads before round %d was confirmed", a.Round, b.Round)
	case a.Round < b.Round, a.Round > b.Round+1 && !mayBeginTwo:
		ck.fail(ruleReadBatching, "went from round %d of reads to round %d in one step", b.Round, a.Round)
	default:
		for range a.Round - b.Round {
			l.startedAt = append(l.startedAt, ck.clock)
		}
		l.due, l.readPending = false, ck.leaderChanged
		ck.updateConfirmed(a.Round)
	}
	switch {
	case a.Lease && l.leaseForfeited:
		ck.fail(ruleReadLease, "relies on its lease after it has asked another server to take over")
	case a.Lease && ck.clock >= l.leaseEnd.most:
		ck.fail(ruleReadLease,
			"relies on its lease, although no majority has confirmed a round that began in the last %v", ck.cfg.Lease)
	case !a.Lease && ck.cfg.Lease > 0 && !l.leaseForfeited && ck.clock < l.leaseEnd.least:
		ck.fail(ruleReadLease, "does not use its lease, which lasts for %v more", l.leaseEnd.least-ck.clock)
	}
}

// updateConfirmed recomputes the latest round of heartbeats that a majority has acknowledged, and extends the
// leader's read lease accordingly.
//
// The leader is part of that majority, and counts as having acknowledged every round up to latestBegun.
func (ck *Checker) updateConfirmed(latestBegun uint64) {
	l := ck.lead
	answered := func(id raft.ID) uint64 {
		if id == ck.cfg.ID {
			return latestBegun
		}
		return max(l.first, l.peer(id).round)
	}
	now := quorumValue(&ck.after.Configuration, answered)
	was := now
	if ck.before.ConfigurationIndex != ck.after.ConfigurationIndex {
		was = quorumValue(&ck.before.Configuration, answered)
	}
	l.confirmed = span[uint64]{min(was, now), max(was, now)}
	l.stale = was != now
	if ck.cfg.Lease == 0 {
		return
	}
	if round := l.confirmed.least; round > l.first {
		l.leaseEnd.least = max(l.leaseEnd.least, l.startedAt[round-l.first-1]+ck.cfg.Lease)
	}
	if round := l.confirmed.most; round > l.first {
		l.leaseEnd.most = max(l.leaseEnd.most, l.startedAt[round-l.first-1]+ck.cfg.Lease)
	}
}
