package loop

import (
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file says which requests each node gets under the loads of the steps. The steering enforces that.

const (
	// quiesceTime is how long before a fault the step's load takes effect.
	quiesceTime = 350 * time.Millisecond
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

// isLoaded reports whether the step's load is in effect. That lasts from shortly before its fault until the healing.
func (s *step) isLoaded(now time.Duration) bool {
	if s.stage == waiting {
		// A step that lacks targets may have to wait for long.
		return s.bindErr == nil && s.at != never && s.at-quiesceTime <= now
	}
	return s.stage <= inForce
}

func (s *step) hasBurst() bool { return s.Load == nemesis.Burst || s.Load == nemesis.StrandedWrites }

// hasLoad reports whether the given load is in effect.
func (inj *Injector) hasLoad(load nemesis.Load, now time.Duration) bool {
	return inj.anyStep(func(s *step) bool { return s.Load == load && s.isLoaded(now) })
}

// admission returns the strictest admission that a load imposes on node n.
func (inj *Injector) admission(n history.NodeID, now time.Duration) admission {
	strictest, isLoaded := allRequests, false
	for _, s := range inj.steps {
		if s.Load == "" || !s.isLoaded(now) {
			continue
		}
		isLoaded = true
		switch s.Load {
		case nemesis.ReadsOnly:
			strictest = max(strictest, inj.admitReadsOnly(s, n, now))
		case nemesis.LateReads:
			strictest = max(strictest, inj.admitLateReads(s, n, now))
		case nemesis.StrandedWrites:
			strictest = max(strictest, inj.admitStrandedWrites(s, n, now))
		}
	}

	if !isLoaded && now < inj.repairedAt {
		return fewWrites
	}
	return strictest
}

// admitReadsOnly implements [nemesis.ReadsOnly]. Until the fault is in force, no node gets writes, because any of them
// may forward one to a target.
func (inj *Injector) admitReadsOnly(s *step, n history.NodeID, now time.Duration) admission {
	if s.stage != inForce || inj.isTarget(s, n) || inj.awaitsElection(s, now) {
		return onlyReads
	}
	return allRequests
}

// admitLateReads implements [nemesis.LateReads]. Until the fault is in force, no node gets requests, because a follower
// also asks its leader about reads.
func (inj *Injector) admitLateReads(s *step, n history.NodeID, now time.Duration) admission {
	if s.stage != inForce {
		return noRequests
	}
	isStale := s.expiry.takeoverAt > 0 && now >= s.expiry.takeoverAt+lateReadsDelay
	if inj.isTarget(s, n) && !isStale && s.mayHoldBack(now) {
		return noRequests
	}
	return inj.admitReadsOnly(s, n, now)
}

// admitStrandedWrites implements [nemesis.StrandedWrites].
func (inj *Injector) admitStrandedWrites(s *step, n history.NodeID, now time.Duration) admission {
	switch {
	case s.stage == waiting && (n == inj.leader() || inj.leader() == ""): // the targets have yet to be chosen
		return allRequests
	case s.stage != waiting && inj.isTarget(s, n):
		if s.gaveUp { // further writes would only wait there, and then lengthen the next leader's log
			return onlyReads
		}
		return allRequests
	case s.stage != inForce: // the clients would get stuck on the old leader, and miss the new one's first moment
		return noRequests
	case inj.awaitsElection(s, now) || s.expiry.othersServed:
		return onlyReads
	default:
		return fewWrites
	}
}

// watchStrandedWrites notes whether a completed operation shows that a target takes no more writes into its log.
func (inj *Injector) watchStrandedWrites(op history.Op) {
	if op.In.F.Looks() || op.Outcome == history.OK {
		return
	}
	for _, s := range inj.steps {
		s.gaveUp = s.gaveUp || s.Load == nemesis.StrandedWrites && inj.isTarget(s, op.Node)
	}
}

// awaitsElection reports whether writes must wait because a target still leads, and other nodes may send their clients
// on to it.
func (inj *Injector) awaitsElection(s *step, now time.Duration) bool {
	return inj.isTarget(s, inj.leader()) && s.mayHoldBack(now)
}

// mayHoldBack reports whether requests may still wait for an election. In case there is none, they get the second half
// of the fault's time, or the end of a long limit.
func (s *step) mayHoldBack(now time.Duration) bool {
	reserve := s.For / 2
	if len(s.EndsAfter) > 0 {
		reserve = min(reserve, reserveMax)
	}
	return now < s.from+s.For-reserve
}
