package verdict

import (
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/harness/record/polling"
	"senkei/harness/verdict/internal/liveness"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file checks how the store served during the faults.

// expectations checks the conditions that schedule steps set, such as "commits: none", against the history
// and the results of the status polls.
func expectations(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if len(r.Test.Expect) == 0 {
			return nil, nil
		}
		seen, err := r.observations()
		if err != nil {
			return nil, err
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		polls, err := r.pollsShowingStalls()
		if err != nil {
			return nil, err
		}

		// A profile plans no other expectations. Stored runs may lack their mark.
		expected := slices.Clone(r.Test.Expect)
		for i := range expected {
			expected[i].Promised = expected[i].Promised || r.Test.Profile != ""
		}

		periods := liveness.Periods(applied, r.Test.NodeRoles(), time.Duration(r.Test.Time))
		property := liveness.Expectations{
			Expected: expected, Observations: polling.WithRisingTerms(seen), Periods: periods, Applied: applied,
			Roles: r.Test.Roles, Lasting: lastingKinds(r.Test), Partial: r.Test.PartialFaults, Deviations: r.Test.Deviations,
			Nodes: r.Test.Nodes, Exits: r.exits(applied, seen), Stalls: liveness.Stalls(polls),
		}
		return asProperty(r.haltCheck(applied).Guard(property))
	}
}

// availability checks that the store accepted writes while a majority of its nodes was healthy, and accepted
// none without a majority; see liveness.Availability.
//
// It skips a run that was cut short. The check examines the whole planned duration, so the missing time would
// look like a gap in service.
func availability(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if r.Test.Ended.IsZero() || endedEarly(r.Test) || r.Test.Time == 0 || len(r.Test.Nodes) == 0 {
			return nil, nil
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		seen, err := r.pollsShowingStalls()
		if err != nil {
			return nil, err
		}
		return asProperty(r.haltCheck(applied).Guard(liveness.Availability{
			Nodes: r.Test.Nodes, Roles: r.Test.Roles, Observations: seen,
			ClientsEnd: time.Duration(r.Test.Time), OneFaultSuffices: r.Test.MaySkipFaults(),
			Applied: applied, Within: r.Test.RecoveryTime(), ProgramStartTimeout: traits.ProgramStartTimeout,
			Voters:           r.Test.Observed.Voters && len(r.Test.Problems) == 0,
			Unconfirmed:      record.AsPendingKills(r.Test.Deviations),
			MayNeedEveryNode: mayNeedEveryNode(r.Test), HasWarned: warnsOfMajority(r.Test),
		}.WithPeriods(slices.Concat(r.Test.Recovery.Downtimes, briefStartups(r.Test, applied, seen)))))
	}
}

// mayNeedEveryNode reports whether the store has in no way said that it serves without a minority: by the promise
// available, by the promise crash-stop, or by reporting its voters.
func mayNeedEveryNode(t record.Record) bool {
	return !t.MajorityServes && t.Crash != record.CrashStop && !t.Observed.Voters
}

// warnsOfMajority reports whether the run itself warns if a bare majority accepts no write.
func warnsOfMajority(t record.Record) bool {
	isPlanned := slices.ContainsFunc(t.Plays, func(p facts.Play) bool { return p.Scene == scenes.Availability })
	return isPlanned && t.CanTestMajority()
}

// endedEarly reports whether the clients may have stopped before Test.Time, as after an interrupt.
func endedEarly(t record.Record) bool {
	isShortSince := func(start time.Time) bool {
		isRealTime := !t.Traits().VirtualClock
		return isRealTime && !start.IsZero() && t.Ended.Sub(start) < time.Duration(t.Time)
	}

	// The time since Started includes the build, and the nodes' start and removal. So it can be long even for a run that
	// was stopped before it healed its faults.
	wasStopped := t.Healed == 0 && (t.Interrupted || t.FailFast || isShortSince(t.Began))
	return wasStopped || isShortSince(t.Started)
}
