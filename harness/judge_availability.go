package harness

import (
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster/traits"
	"senkei/harness/verdict/expect"
	"senkei/nemesis"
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

		periods := expect.Periods(applied, r.Test.roles(), time.Duration(r.Test.Time))
		property := expect.Property{
			Expected: expected, Observations: withRisingTerms(seen), Periods: periods, Applied: applied,
			Roles: r.Test.Roles, Lasting: r.Test.lastingKinds(), Partial: r.Test.PartialFaults, Deviations: r.Test.Deviations,
			Nodes: r.Test.Nodes, Exits: r.exits(applied, seen), Stalls: expect.Stalls(polls),
		}
		return asProperty(r.haltCheck(applied).Guard(property))
	}
}

// availability checks that the store accepted writes while a majority of its nodes was healthy, and accepted
// none without a majority; see expect.Availability.
//
// It skips a run that was cut short. The check examines the whole planned duration, so the missing time would
// look like a gap in service.
func availability(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if r.Test.Ended.IsZero() || r.Test.endedEarly() || r.Test.Time == 0 || len(r.Test.Nodes) == 0 {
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
		return asProperty(r.haltCheck(applied).Guard(expect.Availability{
			Nodes: r.Test.Nodes, Roles: r.Test.Roles, Observations: seen,
			ClientsEnd: time.Duration(r.Test.Time), OneFaultSuffices: r.Test.maySkipFaults(),
			Applied: applied, Within: r.Test.RecoveryTime(), ProgramStartTimeout: traits.ProgramStartTimeout,
			Voters:           r.Test.Observed.Voters && len(r.Test.Problems) == 0,
			Unconfirmed:      asPendingKills(r.Test.Deviations),
			MayNeedEveryNode: r.Test.mayNeedEveryNode(), HasWarned: r.Test.warnsOfMajority(),
		}.WithPeriods(append(r.Test.downtimes(), r.Test.briefStartups(applied, seen)...))))
	}
}
