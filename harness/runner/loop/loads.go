package loop

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file says which requests each node gets under the loads of the steps. The steering enforces that.

const (
	// quiesceTime is how long before a fault the step's load takes effect.
	quiesceTime = 350 * time.Millisecond
	// surgeTime is how long paced clients speed up, once a fault with a burst is in force. A leader that is cut off
	// then takes the requests into its log before it steps down.
	surgeTime = 400 * time.Millisecond
	// cutTime is about how long it takes to cut all links of a partition.
	cutTime = 100 * time.Millisecond
	// lateReadsDelay lets a new leader change all keys in use, before the old one is asked for them.
	lateReadsDelay = 100 * time.Millisecond
	// repairTime is how long writes stay sparse after [nemesis.StrandedWrites].
	repairTime = 3 * time.Second
	// reserveMax is enough time for the requests that have waited in vain for an election.
	reserveMax = 3 * time.Second
	// fewWritesInterval is the least time between two updates under fewWrites.
	fewWritesInterval = 50 * time.Millisecond
)

// An admission says which requests a node gets. A higher one is stricter.
type admission uint8

const (
	allRequests admission = iota
	fewWrites
	onlyReads
	noRequests
)

// loads derives the clients' behaviour from the steps, which it only reads. It is all that the steering knows of the faults.
type loads struct {
	steps  func() []*step // the unfinished ones
	leader func() history.NodeID

	// recoveryBegan is when the latest healing of a fault that stops nodes began.
	recoveryBegan time.Duration
	// repairedAt is when the logs should have been repaired after the latest nemesis.StrandedWrites.
	repairedAt time.Duration
	// refusesWrites holds the attempts with nemesis.StrandedWrites in which a target has ended an update without success.
	refusesWrites map[*attempt]bool
}

// noteHealing records that the healing of the step's fault begins.
func (l *loads) noteHealing(s *step, now time.Duration) {
	if len(s.damagedNodes()) > 0 {
		l.recoveryBegan = now
	}
	if s.Load == nemesis.StrandedWrites {
		l.repairedAt = now + repairTime
	}
}

// isLoaded reports whether the step's load is in effect. That lasts from shortly before its fault until the healing.
func (s *step) isLoaded(now time.Duration) bool {
	if s.stage == waiting {
		// A step that lacks targets may have to wait for long.
		return s.bindErr == nil && s.at != never && s.at-quiesceTime <= now
	}
	return s.isInjected()
}

// hasLoad reports whether the given load is in effect.
func (l *loads) hasLoad(load nemesis.Load, now time.Duration) bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool { return s.Load == load && s.isLoaded(now) })
}

// isTestingMajority reports whether a fault is waiting for a bare majority to accept a write.
func (l *loads) isTestingMajority() bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool { return s.isInjected() && s.testsMajority() })
}

// isTestingPromise is like isTestingMajority, but only for a store that has promised such a write.
func (l *loads) isTestingPromise() bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool { return s.isInjected() && s.testsPromise() })
}

// isDown reports whether a fault has killed or paused node n.
func (l *loads) isDown(n history.NodeID) bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool {
		return s.isInjected() && slices.Contains(s.damagedNodes(), n) && s.attempt.fault.Damage().Whole
	})
}

// isSurging reports whether a fault with a burst has come into force within the last surgeTime.
func (l *loads) isSurging(now time.Duration) bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool {
		hasBurst := s.Load == nemesis.Burst || s.Load == nemesis.StrandedWrites
		isFresh := s.stage == inForce && now < s.attempt.injected+surgeTime
		return hasBurst && isFresh
	})
}

// isCuttingLinks reports whether writes are to be stranded behind a partition whose links may not all be cut yet.
func (l *loads) isCuttingLinks(now time.Duration) bool {
	return slices.ContainsFunc(l.steps(), func(s *step) bool {
		if s.Load != nemesis.StrandedWrites || !s.isLoaded(now) {
			return false
		}
		return s.stage == waiting || now < s.attempt.begun+cutTime
	})
}

// admission returns the strictest admission that a load imposes on node n.
func (l *loads) admission(n history.NodeID, now time.Duration) admission {
	strictest, isLoaded := allRequests, false
	for _, s := range l.steps() {
		if s.Load == "" || !s.isLoaded(now) {
			continue
		}
		isLoaded = true
		switch s.Load {
		case nemesis.ReadsOnly:
			strictest = max(strictest, l.admitReadsOnly(s, n, now))
		case nemesis.LateReads:
			strictest = max(strictest, l.admitLateReads(s, n, now))
		case nemesis.StrandedWrites:
			strictest = max(strictest, l.admitStrandedWrites(s, n, now))
		}
	}

	if !isLoaded && now < l.repairedAt {
		return fewWrites
	}
	return strictest
}

// admitReadsOnly implements [nemesis.ReadsOnly]. Until the fault is in force, no node gets writes, because any of them
// may forward one to a target.
func (l *loads) admitReadsOnly(s *step, n history.NodeID, now time.Duration) admission {
	if s.stage != inForce || s.hasTarget(n) || l.awaitsElection(s, now) {
		return onlyReads
	}
	return allRequests
}

// admitLateReads implements [nemesis.LateReads]. Until the fault is in force, no node gets requests, because a follower
// also asks its leader about reads.
func (l *loads) admitLateReads(s *step, n history.NodeID, now time.Duration) admission {
	if s.stage != inForce {
		return noRequests
	}
	isStale := s.attempt.expiry.takeoverAt > 0 && now >= s.attempt.expiry.takeoverAt+lateReadsDelay
	if s.hasTarget(n) && !isStale && s.mayHoldBack(now) {
		return noRequests
	}
	return l.admitReadsOnly(s, n, now)
}

// admitStrandedWrites implements [nemesis.StrandedWrites].
func (l *loads) admitStrandedWrites(s *step, n history.NodeID, now time.Duration) admission {
	mayLead := n == l.leader() || l.leader() == ""
	switch {
	case s.stage == waiting && mayLead: // the targets have yet to be chosen
		return allRequests
	case s.stage != waiting && s.hasTarget(n):
		if l.refusesWrites[s.attempt] { // further writes would only wait there, and then lengthen the next leader's log
			return onlyReads
		}
		return allRequests
	case s.stage != inForce: // the clients would get stuck on the old leader, and miss the new one's first moment
		return noRequests
	case l.awaitsElection(s, now) || s.attempt.expiry.othersServed:
		return onlyReads
	default:
		return fewWrites
	}
}

// watchStrandedWrites notes whether a completed operation shows that a target takes no more writes into its log.
func (l *loads) watchStrandedWrites(op history.Op) {
	if op.In.F.IsRead() || op.Outcome == history.OK {
		return
	}
	for _, s := range l.steps() {
		if s.Load == nemesis.StrandedWrites && s.hasTarget(op.Node) {
			l.refusesWrites[s.attempt] = true
		}
	}
}

// awaitsElection reports whether writes must wait because a target still leads, and other nodes may send their clients
// on to it.
func (l *loads) awaitsElection(s *step, now time.Duration) bool {
	return s.hasTarget(l.leader()) && s.mayHoldBack(now)
}

// mayHoldBack reports whether requests may still wait for an election. In case there is none, they get the second half
// of the fault's time, or the end of a long limit.
func (s *step) mayHoldBack(now time.Duration) bool {
	reserve := s.For / 2
	if len(s.EndsAfter) > 0 {
		reserve = min(reserve, reserveMax)
	}
	return now < s.attempt.injected+s.For-reserve
}
