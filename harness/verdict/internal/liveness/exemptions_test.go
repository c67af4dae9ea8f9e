package liveness

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/nemesis"
)

const s = time.Second

func TestAStoreWithoutThePromiseOwesWritesOnlyBetweenFaults(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	seconds := func(n int) time.Duration { return time.Duration(rng.IntN(n)) * s }

	for range 500 {
		var faults nemesis.Schedule
		for at := seconds(8); at < 30*s; at += seconds(8) {
			faults = append(faults, nemesis.Step{At: at, For: s + seconds(6)})
		}
		healthy := history.Period{From: seconds(10), To: 10*s + seconds(20)}

		owed := Owed(healthy, false, faults)
		for at := s / 2; at < 40*s; at += s {
			isCalm := !slices.ContainsFunc(faults, func(f nemesis.Step) bool { return f.At < at && at < f.At+f.For })
			isOwed := slices.ContainsFunc(owed, func(p history.Period) bool { return p.From < at && at < p.To })
			require.Equal(t, isCalm && healthy.From < at && at < healthy.To, isOwed, "at %v, with %v in %v", at, faults, healthy)
		}

		require.Equal(t, []history.Period{healthy}, Owed(healthy, true, faults))
	}
}

// outage is a failure between 20 s and 30 s.
func outage(demand Demand) Failure { return Failure{Demand: demand, From: 20 * s, To: 30 * s} }

// evidenceOf returns a run in which n1 is dead and n2 leads, and the clients have sent the operations on one key.
func evidenceOf(ops ...history.Op) Evidence {
	kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}
	return Evidence{
		Keys:    maps.All(map[string][]history.Op{"k": ops}),
		Applied: nemesis.Schedule{{At: 20 * s, For: 30 * s, Fault: kill}},
		Leader:  func(time.Duration, time.Duration) history.NodeID { return "n2" },
	}
}

func request(f history.Func, n history.NodeID, start, end time.Duration, outcome history.Outcome) history.Op {
	return history.Op{In: history.Input{F: f}, Node: n, Start: start, End: end, Outcome: outcome}
}

func refused(f history.Func, n history.NodeID, at time.Duration) history.Op {
	return request(f, n, at, at+time.Millisecond, history.Failed)
}

func TestADeathExemptsOnlyFromTheOutageThatItMayHaveCaused(t *testing.T) {
	for name, c := range map[string]struct {
		from, to               time.Duration
		keptMajority, isExempt bool
	}{
		"it took the majority":          {5 * s, 40 * s, false, true},
		"it may have cost an election":  {24 * s, 40 * s, true, true},
		"it came just before":           {19 * s, 40 * s, true, true},
		"the others have long sufficed": {5 * s, 40 * s, true, false},
		"the node was back":             {5 * s, 15 * s, false, false},
		"it came afterwards":            {31 * s, 40 * s, false, false},
	} {
		r := evidenceOf(refused(history.Write, "n2", 28*s))
		r.Exits = []Exit{{Downtime: recovery.Downtime{Node: "n3", From: c.from, To: c.to}}}
		r.KeptMajority = func(time.Duration, time.Duration) bool { return c.keptMajority }

		for _, demand := range []Demand{Expectation, Election, Majority} {
			assert.Equal(t, c.isExempt, r.Exemption(outage(demand)) != "", name)
		}
	}
}

func TestTheOwnExitOfOneNodeExemptsOnlyFromALostMajority(t *testing.T) {
	for _, keptMajority := range []bool{false, true} {
		r := evidenceOf(refused(history.Write, "n2", 28*s))
		r.Exits = []Exit{{Downtime: recovery.Downtime{Node: "n3", From: 21 * s, To: 40 * s}, IsOwn: true}}
		r.KeptMajority = func(time.Duration, time.Duration) bool { return keptMajority }
		assert.Equal(t, keptMajority, r.Exemption(outage(Majority)) == "")
	}
}

func TestTheOwnExitsOfSeveralNodesExemptOnlyUnderALaterFault(t *testing.T) {
	for from, isExempt := range map[time.Duration]bool{5 * s: true, 21 * s: false} {
		r := evidenceOf(refused(history.Write, "n2", 28*s))
		r.Exits = []Exit{{Downtime: recovery.Downtime{Node: "n3", From: from, To: 40 * s}, IsOwn: true}, {Downtime: recovery.Downtime{Node: "n2", From: 22 * s, To: 40 * s}, IsOwn: true}}
		r.KeptMajority = func(time.Duration, time.Duration) bool { return false }

		for _, demand := range []Demand{Expectation, Election, Majority} {
			assert.Equal(t, isExempt, r.Exemption(outage(demand)) != "", "an exit at %v", from)
		}
	}
}

func TestANodeThatIsDownExemptsFromNoPromisedMajority(t *testing.T) {
	for _, demand := range []Demand{AnyOperation, AnyWrite} {
		r, f := Evidence{Down: []history.NodeID{"n3"}, IsHealed: true}, Failure{Demand: demand, Attempts: recovery.FailuresMin}
		assert.NotEmpty(t, r.Exemption(f))

		r.NeedsNoDownNode = true
		assert.Empty(t, r.Exemption(f))

		r.Deaths = []Death{{"n3", "Something killed it"}}
		assert.NotEmpty(t, r.Exemption(f))
	}
}

func TestOverlappingPeriodsCountOnce(t *testing.T) {
	periods := []history.Period{{From: 4 * s, To: 9 * s}, {From: s, To: 5 * s}, {From: 2 * s, To: 3 * s}, {From: 11 * s, To: 20 * s}}
	assert.Equal(t, 8*s, Covered(periods, 2*s, 12*s))
}

func TestOnlyLateWritesThatHadToSucceedAccuseAMajority(t *testing.T) {
	deadNode := slices.Repeat([]history.Op{refused(history.Write, "n1", 27*s)}, 100)
	lost := request(history.Write, "n2", 20*s, 32*s, history.Unknown)

	for name, c := range map[string]struct {
		ops      []history.Op
		until    time.Duration
		isExempt bool
	}{
		"nobody writes":               {isExempt: true},
		"a late write fails":          {ops: []history.Op{refused(history.Write, "n2", 27*s)}},
		"an early write fails":        {ops: []history.Op{refused(history.Write, "n2", 21*s)}, isExempt: true},
		"the leader's clients wait":   {ops: slices.Concat(deadNode, []history.Op{lost}), isExempt: true},
		"their next write fails too":  {ops: []history.Op{lost, refused(history.Write, "n2", 32*s)}, until: 40 * s},
		"their next write is held":    {ops: []history.Op{lost, request(history.Write, "n2", 32*s, 41*s, history.OK)}, until: 40 * s},
		"a write ends just too late":  {ops: []history.Op{request(history.Write, "n2", 29*s, 31*s, history.OK)}, isExempt: true},
		"clients go to the dead node": {ops: slices.Concat(deadNode, []history.Op{request(history.Read, "n2", s, 2*s, history.OK)})},

		"a free lock is refused": {ops: []history.Op{refused(history.Acquire, "n2", 27*s)}},
		"a held lock is refused": {
			ops: []history.Op{request(history.Acquire, "n1", 19*s, 21*s, history.Unknown), refused(history.Acquire, "n2", 27*s)}, isExempt: true,
		},
		"a release is refused": {ops: []history.Op{refused(history.Release, "n2", 27*s)}, isExempt: true},
	} {
		f := outage(Majority)
		f.Until = c.until
		exemption := evidenceOf(c.ops...).Exemption(f)
		assert.Equal(t, c.isExempt, exemption != "", "%s: %s", name, exemption)
	}
}

func TestAnExpectationIsMissedOnlyIfAClientAskedInVain(t *testing.T) {
	quickRead := request(history.Read, "n2", 25*s, 25*s+time.Millisecond, history.OK)
	assert.NotEmpty(t, evidenceOf(quickRead).Exemption(outage(Expectation)))

	toDeadNode := refused(history.Write, "n1", 22*s)
	assert.NotEmpty(t, evidenceOf(quickRead, toDeadNode).Exemption(outage(Expectation)))
	assert.Empty(t, evidenceOf(slices.Repeat([]history.Op{toDeadNode}, 20)...).Exemption(outage(Expectation)))

	stuck := request(history.Write, "n1", 21*s, 31*s, history.Unknown)
	assert.NotEmpty(t, evidenceOf(quickRead, stuck).Exemption(outage(Expectation)))
	assert.Empty(t, evidenceOf(stuck).Exemption(outage(Expectation)))

	for _, inVain := range []history.Op{
		refused(history.Write, "n2", 21*s),
		request(history.Write, "n2", 20*s, 31*s, history.OK),
		request(history.Read, "n2", 19*s, 31*s, history.Unknown),
	} {
		assert.Empty(t, evidenceOf(quickRead, inVain).Exemption(outage(Expectation)), inVain)
	}
}

func TestAFaultHitsItsTargetsWhileItIsInjected(t *testing.T) {
	r := evidenceOf(refused(history.Write, "n1", 21*s))
	r.Applied[0].Begun, r.Applied[0].At = 20*s, 22*s
	assert.NotEmpty(t, r.Exemption(outage(Expectation)))
}
