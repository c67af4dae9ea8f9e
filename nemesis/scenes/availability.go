package scenes

import (
	"slices"
	"time"

	"senkei/nemesis"
)

// Availability is the name of the scene that tests the promise of [nemesis.Profile.MajorityServes].
const Availability = "restart-follower-lose-leader"

// LeavesBareMajority reports whether the named scene keeps a minority down until the others serve.
func LeavesBareMajority(scene string) bool { return scene == Availability || scene == memberMajority }

// AvailabilityRunTime returns the time limit of a run that plays [Availability], for a store that has the given time
// to recover. That is enough for a slow restart and both waits for the majority. Most runs end much sooner.
func AvailabilityRunTime(recovery time.Duration) time.Duration { return OutageRunTime(3 * recovery) }

var availabilityScene = scene{
	name:     Availability,
	summary:  "the leader dies as a follower restarts, and stays down until the others accept writes",
	kinds:    []string{"kill"},
	restarts: true,
	once:     true,
	nodesMin: 3,
	steps:    leaveBareMajority,
}

// leaveBareMajority twice leaves the smallest majority, with a follower in it that has yet to catch up. Suppose that n1
// leads five nodes:
//
//  1. n2 and n3 are down, and miss some entries.
//  2. As they return, n1 and another node die, say n4. The others must elect a leader, say n5, and accept a write.
//  3. As n1 and n4 return, n2 and n3 die. n5 must bring both up to date to accept a write.
//
// The leader stays in step 3, because an election would free a follower that is stuck with that one leader.
func leaveBareMajority(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	followers, withLeader, otherFollowers := nemesis.Follower, nemesis.Leader, nemesis.Follower

	// If some nodes can lead but do not vote, or the reverse, only a single node is sure to be a minority.
	if slices.Equal(d.candidates, d.voters) {
		followers = nemesis.CountedSpec(nemesis.MaxMinority(d.Nodes), nemesis.CountedFollowers)
		withLeader = nemesis.LeaderInMinority
		if d.Nodes%2 == 1 {
			otherFollowers = nemesis.HalfOfFollowers
		}
	}

	absence := max(d.hold, 3*time.Second)
	if d.isBrisk {
		absence = max(d.hold, time.Second)
	}
	return nemesis.Schedule{
		{After: nemesis.Events{startDelay, d.rejoined(), nemesis.Write}, For: absence,
			Fault: kill(nemesis.Targets{Spec: followers})},
		d.killUntilOthersServe(withLeader, stepIsOver(firstStep)),
		d.killUntilOthersServe(otherFollowers.But(firstStep+1), stepIsOver(firstStep+1)),
	}
}

// noticeTime is how long a store may go on as if its dead nodes were alive.
const noticeTime = 2 * time.Second

// killUntilOthersServe returns a step that keeps a minority down until the majority has accepted a write. A store that
// cannot do so is often cured by the minority's return, so only an expectation during the outage shows the bug.
func (d *draws) killUntilOthersServe(minority nemesis.Spec, after nemesis.Event) nemesis.Step {
	s := nemesis.Step{
		After: nemesis.Events{after}, Fault: kill(nemesis.Targets{Spec: minority}),
		For: max(d.takeoverLimit, d.drawFailoverHold()), EndsAfter: nemesis.Events{nemesis.Takeover, "300ms"},
	}
	if d.promisedFailover > 0 {
		s.For = d.promisedFailover + d.drawFailoverHold()
		s.Expect = nemesis.ExpectMajority(d.promisedFailover)

		// If the store reports no leader, nothing shows the election. Its writes count once it has had time to notice
		// the fault.
		if !d.seesFollowers {
			s.EndsAfter = slices.Insert(s.EndsAfter, 0, nemesis.Event(noticeTime.String()))
			s.For += noticeTime
		}

		// The store is blamed only for writes that came late. Clients whose earlier writes were lost in the election must
		// have the time to give up on them, and to send others.
		if 2*d.opTimeout > d.promisedFailover {
			s.For += d.opTimeout
		}
	}
	return s
}
