package experiment

import (
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/reproduce"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// Spec is the input of a run. On virtual time, equal specs on equal builds give equal runs.
//
// Copies of a spec share its slices, so nobody may change their elements. The methods return changed copies.
type Spec struct {
	// Test holds the settings, among them the seed and its choices, and no outcome; see [harness.Test.Settings].
	Test harness.Test
	// Faults is the schedule as planned, not as applied. Nothing draws it again from the settings.
	Faults nemesis.Schedule

	// Disks gives real nodes Senkei's disks, even if no fault needs them.
	Disks bool
	// Proxies is [harness.Parts.Proxies]. Only control runs set it, so it is not stored.
	Proxies bool
	// FollowsLeader is set if Faults are those that an earlier run applied to real nodes. They name their targets, so
	// they are redirected if this run elects another leader; see [reproduce.Recorded.Again].
	FollowsLeader bool
	// Operations and FinalReads take the place of the workload's own, if Test.Verbatim is set. They need FollowsLeader.
	Operations []simulation.Operation
	FinalReads []history.Input

	// Probe, if set, traces a simulated run or branches it.
	Probe *trace.Probe
}

// The clients of a shortened run work for leadTime before its first fault, and for TailTime after its last.
const (
	leadTime = 2 * time.Second
	TailTime = 5 * time.Second
)

// Repeating returns the spec that repeats the faults of a recorded run on real nodes, and its operations if it has any.
func Repeating(r reproduce.Recorded) Spec {
	return Spec{Test: r.Test, Faults: r.Faults, FollowsLeader: true, Operations: r.Operations, FinalReads: r.Final}
}

// Recorded is the inverse of [Repeating].
func (s Spec) Recorded() reproduce.Recorded {
	return reproduce.Recorded{Test: s.Test, Faults: s.Faults, Operations: s.Operations, Final: s.FinalReads}
}

// IsSimulated reports whether the run takes place on virtual time.
func (s Spec) IsSimulated() bool {
	return s.Test.Runtime == record.MachineSim || s.Test.Runtime == record.GoSim
}

// derive returns a copy of s that is about to be changed. The command that gave s does not give that copy.
func (s Spec) derive() Spec {
	s.Test.Replay = ""
	return s
}

// WithSeed returns s with another seed. The faults stay as they were planned, and a workload program keeps its seed.
func (s Spec) WithSeed(seed uint64) Spec {
	s = s.derive()
	s.Test.Seed = seed
	return s
}

// WithFaults returns s with another schedule.
func (s Spec) WithFaults(faults nemesis.Schedule) Spec {
	s = s.derive()
	s.Faults = faults
	return s
}

// WithProbe returns s as a run that p traces or branches.
func (s Spec) WithProbe(p trace.Probe) Spec {
	s.Probe = &p
	return s
}

// HasExpectations reports whether a step of the schedule demands something of the store, such as a new leader.
func (s Spec) HasExpectations() bool {
	return slices.ContainsFunc(s.Faults, func(step nemesis.Step) bool { return len(step.Expect) > 0 })
}

// WithoutExpectations returns s with only the faults of its schedule.
//
// An expectation holds under the schedule for which it was written, and may rest on any of its steps. For example, one
// step kills the followers, and another expects that there is no leader. Without the kill, a healthy cluster would miss
// that expectation. So whoever drops a fault must drop all expectations too.
func (s Spec) WithoutExpectations() Spec {
	faults := s.Faults.Subset(func(i int) bool {
		isOnlyExpectation := s.Faults[i].Fault == nil && len(s.Faults[i].Expect) > 0
		return !isOnlyExpectation
	})
	for i := range faults {
		faults[i].Expect = nil
	}
	return s.WithFaults(faults)
}

// Hastened returns s without the idle time before its first fault. s must have a fault.
func (s Spec) Hastened() Spec {
	idle := max(0, s.Faults.Sorted()[0].At-leadTime)

	faults := make(nemesis.Schedule, len(s.Faults))
	for i, step := range s.Faults {
		faults[i] = step.Earlier(idle)
	}

	s.Test.Time -= harness.Duration(idle)
	return s.WithFaults(faults)
}

// EndingAt returns s with a main phase that lasts until the given time, unless it ends earlier as it is.
func (s Spec) EndingAt(end time.Duration) Spec {
	s = s.derive()
	s.Test.Time = min(s.Test.Time, harness.Duration(end))
	return s
}

// Plain returns a run with the settings of s, but of the given length and with the given faults. It leaves out those
// faults that the user has skipped. Such a run shows how the store behaves without the attacks of s.
func (s Spec) Plain(length time.Duration, faults nemesis.Schedule) Spec {
	isSkipped := func(step nemesis.Step) bool { return s.Test.Skip.Covers(step.Fault) }

	s.Test.Time = harness.Duration(length)
	s.Test.Profile = ""
	s.Test.Expect = nil
	return s.WithFaults(slices.DeleteFunc(slices.Clone(faults), isSkipped))
}

// ControlTime is the length of a control run.
const ControlTime = 4 * time.Second

// Control returns the plainest run of s in which the store has to recover: it kills all nodes once. If they cannot
// restart, it has no fault.
func (s Spec) Control() Spec {
	if s.Test.Crash == record.CrashStop {
		return s.Plain(ControlTime, nil)
	}

	killAll := nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}
	return s.Plain(ControlTime, nemesis.Schedule{{At: 2 * time.Second, For: time.Second / 2, Fault: killAll}})
}

// ShortestPrefix bisects for the smallest n below limit for which the first n parts of a failed run, such as its faults,
// still fail. It returns limit if there is none. After an error, it returns the smallest n so far.
//
// Bisection is sound on virtual time, because dropping the last faults leaves the beginning of a run as it was.
func ShortestPrefix(limit int, fails func(n int) (bool, error)) (int, error) {
	passing, failing := -1, limit
	for failing-passing > 1 {
		n := (passing + failing + 1) / 2

		failed, err := fails(n)
		if failed {
			failing = n
		} else {
			passing = n
		}
		if err != nil {
			return failing, err
		}
	}
	return failing, nil
}
