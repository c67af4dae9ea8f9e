package liveness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

// scene is a recorded run of three nodes, polled every half second. The fault, step 1, is in force from 4
// s to 10 s.
type scene struct {
	observations []polling.Observation
	history      history.History
	periods      []Period
	applied      nemesis.Schedule
	isPromised   bool // Senkei planned the expectation
}

// led returns the scene with the time at which the injection began, and the leader at that time.
func (s scene) led(by history.NodeID, begun float64) scene {
	s.applied = nemesis.Schedule{{At: 4 * time.Second, For: 6 * time.Second, Fault: nemesis.Kill{}, Led: by, Begun: time.Duration(begun * float64(time.Second))}}
	return s
}

// statusFunc returns a node's status at a given time.
type statusFunc func(n history.NodeID, at float64) cluster.Status

func newScene(says statusFunc, ops ...history.Op) scene {
	s := scene{history: history.History{
		Faults: []history.FaultInterval{{ID: 1, Kind: "kill", Text: "kill n1", Start: 4 * time.Second, End: 10 * time.Second, To: 100}},
		Ops:    ops,
	}, periods: []Period{{0, 4 * time.Second, Healthy}, {4 * time.Second, 10 * time.Second, Lost}, {10 * time.Second, 16 * time.Second, Healthy}}}
	for at := 0.0; at < 16; at += 0.5 {
		asked := time.Duration(at * float64(time.Second))
		for _, n := range []history.NodeID{"n1", "n2", "n3"} {
			status := says(n, at)
			status.Node = n
			s.observations = append(s.observations, polling.Observation{
				SentAt: asked, ReceivedAt: asked + time.Millisecond, Status: status, Unresponsive: status.Last == 0,
			})
		}
	}
	return s
}

// judge checks one expectation, such as "commits: none". It applies to the step with the fault,
// except that "logs" applies to a step without one.
func (s scene) judge(what string) checker.Verdict {
	of, is, _ := strings.Cut(what, ": ")
	step := nemesis.Step{At: 4 * time.Second, For: 6 * time.Second, Expect: nemesis.Expectations{{Of: nemesis.Observable(of), Is: is, Promised: s.isPromised}}}
	if of != "logs" {
		step.Fault = nemesis.Kill{}
	}
	return scan(Expectations{
		Expected: nemesis.Schedule{step}.Expectations(), Observations: s.observations, Periods: s.periods, Applied: s.applied,
		Stalls: Stalls(s.observations),
	}, s.history)
}

// refusedAt returns a write that fails at the given time.
func refusedAt(at float64) []history.Op { return []history.Op{write(at, at+0.1, history.Failed)} }

// write returns a client's write with the given outcome.
func write(from, to float64, outcome history.Outcome) history.Op {
	return history.Op{
		In: history.Input{F: history.Write, Key: "x", Value: "1"}, Outcome: outcome,
		Start: time.Duration(from * float64(time.Second)), End: time.Duration(to * float64(time.Second)),
	}
}

// unparsedWrite returns a write whose reply could not be parsed.
func unparsedWrite(from, to float64) history.Op {
	op := write(from, to, history.Unknown)
	op.Err = cluster.ErrMayServe.Error() + ": it has no value"
	return op
}

// growing describes a cluster that n1 leads in term 1, and whose log grows by one entry a second.
func growing(n history.NodeID, at float64) cluster.Status {
	index := uint64(at) + 10
	return cluster.Status{
		Leader: "n1", IsLeader: n == "n1", Term: 1, Commit: index, Applied: index, Last: index, State: fmt.Sprint("state ", index),
	}
}

// electing is a cluster in which n2 leads term 2 from the given time. From 4 s until then, there is no
// leader and nothing commits.
func electing(leader history.NodeID, from float64) statusFunc {
	return func(n history.NodeID, at float64) cluster.Status {
		s := growing(n, at)
		switch {
		case at >= from:
			s.Term, s.Leader, s.IsLeader = 2, leader, n == leader
		case at >= 4:
			stopped := growing(n, 4)
			s.IsLeader, s.Leader, s.Commit, s.Applied, s.State = false, "", stopped.Commit, stopped.Applied, stopped.State
		}
		return s
	}
}

func TestExpectationVerdicts(t *testing.T) {
	const (
		valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
		fails                   = history.Failed
	)
	attempts := func(ops ...history.Op) []history.Op {
		return append(ops, write(1, 1.1, history.OK), write(7, 7.1, fails), write(15, 15.1, fails))
	}
	diverged := func(n history.NodeID, at float64) cluster.Status {
		s := growing(n, at)
		if n == "n3" && at >= 6 {
			s.State = "another"
		}
		return s
	}
	stuck := func(n history.NodeID, at float64) cluster.Status {
		if n == "n3" {
			return growing(n, min(at, 3))
		}
		return growing(n, at)
	}
	stateless := func(n history.NodeID, at float64) cluster.Status {
		s := growing(n, at)
		s.State = ""
		return s
	}
	late := func(n history.NodeID, at float64) cluster.Status {
		if n == "n3" && at < 8 {
			return stateless(n, at)
		}
		return growing(n, at)
	}
	mute := func(history.NodeID, float64) cluster.Status { return cluster.Status{} }
	commits := func(n history.NodeID, at float64) cluster.Status {
		s := electing("n2", 11)(n, at)
		if at >= 8 {
			s.Commit++
		}
		return s
	}
	steady := func(from, to float64) (ops []history.Op) {
		for at := from; at < to; at += 0.5 {
			ops = append(ops, write(at, at+0.1, history.OK))
		}
		return ops
	}
	two := func(n history.NodeID, at float64) cluster.Status {
		s := growing(n, at)
		s.IsLeader = s.IsLeader || n == "n2" && at > 8
		return s
	}
	var said golden.Sentences
	for _, c := range []struct {
		says   string
		what   string
		scene  scene
		status checker.Status
	}{
		{"logs that agree", "logs: equal", newScene(growing, attempts()...), valid},
		{"two states after one entry", "logs: equal", newScene(diverged, attempts()...), invalid},
		{"a log that does not grow", "logs: equal", newScene(stuck, attempts()...), invalid},
		{"no answers", "logs: equal", newScene(mute, attempts()...), unknown},
		{"a node that tells its state late", "logs: equal", newScene(late, attempts()...), valid},
		{"logs without states", "logs: equal", newScene(stateless, attempts()...), unknown},

		{"another leader", "leader: new", newScene(electing("n2", 5), attempts()...), valid},
		{"the same leader", "leader: new", newScene(electing("n1", 5), attempts()...), invalid},
		{"a leader too late", "leader: new", newScene(electing("n2", 11), attempts()...), invalid},
		{"another leader before the fault was seen", "leader: new", newScene(electing("n2", 3.5), attempts()...).led("n1", 3), valid},
		{"a fault for who had just lost the lead", "leader: new", newScene(electing("n2", 3.5), attempts()...).led("n1", 3.45), unknown},
		{"no leader before", "leader: new", newScene(mute, attempts()...), unknown},

		{"nobody who leads", "leader: none", newScene(electing("n2", 11), attempts()...), valid},
		{"an election that ends", "leader: none", newScene(electing("n2", 8), attempts()...), invalid},
		{"no answers to tell", "leader: none", newScene(mute, attempts()...), unknown},

		{"one leader", "leader: one", newScene(growing, attempts()...), valid},
		{"two in one term", "leader: one", newScene(two, attempts()...), invalid},
		{"none where there is to be one", "leader: one", newScene(electing("n2", 11), attempts()...), invalid},
		{"no answers of one", "leader: one", newScene(mute, attempts()...), unknown},

		{"nothing committed", "commits: none", newScene(electing("n2", 11), attempts()...), valid},
		{"a write acknowledged", "commits: none", newScene(electing("n2", 11), attempts(write(8, 8.1, history.OK))...), invalid},
		{"a commit index that moves", "commits: none", newScene(commits, attempts()...), invalid},
		{"nobody who tried", "commits: none", newScene(electing("n2", 11), write(1, 1.1, history.OK)), unknown},
		{"no answers meanwhile", "commits: none", newScene(mute, attempts()...), unknown},
		{"something committed", "commits: some", newScene(growing, attempts(write(8, 8.1, history.OK))...), valid},
		{"nothing where there is to be something", "commits: some", newScene(growing, attempts()...), invalid},
		{"nobody who tried to", "commits: some", newScene(growing, write(1, 1.1, history.OK)), unknown},

		{"service all the time", "available: true", newScene(growing, steady(3, 15)...), valid},
		{"service with a hole", "available: true", newScene(growing, slices.Concat(steady(3, 6), refusedAt(7), steady(9, 15))...), invalid},
		{"a hole in which nobody asked", "available: true", newScene(growing, slices.Concat(steady(3, 6), steady(9, 15))...), unknown},
		{"service of which nobody knows the end", "available: true", newScene(growing, steady(3, 6)...), unknown},
		{"no service", "available: false", newScene(growing, attempts()...), valid},
		{"service where there is to be none", "available: false", newScene(growing, attempts(write(8, 8.1, history.OK))...), invalid},
		{"nobody who asked", "available: false", newScene(growing, write(1, 1.1, history.OK)), unknown},

		{"service again", "recovers-within: 2s", newScene(electing("n2", 11), attempts(write(11, 11.2, history.OK))...), valid},
		{"service too late", "recovers-within: 2s", newScene(electing("n2", 14), append(refusedAt(11), attempts(write(14, 14.2, history.OK))...)...), invalid},
		{"answers that nobody understands", "recovers-within: 2s", newScene(electing("n2", 14), attempts(unparsedWrite(10.5, 10.6), write(14, 14.2, history.OK))...), unknown},
		{"an outage of answers that nobody understands", "available: true", newScene(growing, write(3.9, 4, history.OK), unparsedWrite(6, 6.1), write(15, 15.1, history.OK)), unknown},
		{"a refusal that nobody understands", "available: false", newScene(growing, unparsedWrite(7, 7.1)), unknown},
		{"a run that ends too early", "recovers-within: 2s", newScene(electing("n2", 14), write(1, 1.1, history.OK)), unknown},
	} {
		t.Run(c.what+": "+c.says, func(t *testing.T) {
			v := c.scene.judge(c.what)
			require.Len(t, v.Parts, 1)
			require.Equal(t, c.status, v.Status, v.Parts[0].Reason)
			said.Add(c.what+": "+c.says, v.Parts[0].Reason)
		})
	}
	said.Equal(t, "expectations")
}

func TestOnlyANewLeadersTermMayLagWhereOneLeaderIsExpected(t *testing.T) {
	for winner, want := range map[history.NodeID]checker.Status{"n2": checker.Valid, "n1": checker.Invalid} {
		// From 4 s on, n2 also claims the term of n1. At 9 s, the winner reports term 2.
		contested := func(n history.NodeID, at float64) cluster.Status {
			s := growing(n, at)
			switch {
			case at >= 9:
				s.Leader, s.IsLeader, s.Term = winner, n == winner, 2
			case at >= 4 && n != "n1":
				s.Leader, s.IsLeader = "n2", n == "n2"
			}
			return s
		}
		require.Equal(t, want, newScene(contested, write(1, 1.1, history.OK)).judge("leader: one").Status, winner)
	}
}

func TestAFaultThatWasNeverInForceProvesNothing(t *testing.T) {
	s := newScene(growing, write(1, 1.1, history.OK))
	s.history.Faults = nil
	for _, what := range []string{"leader: new", "commits: none", "recovers-within: 2s"} {
		require.Equal(t, checker.Unknown, s.judge(what).Status)
	}
}

func TestAMissedExpectationHasOneSubjectForAllNodes(t *testing.T) {
	s := newScene(growing, write(1, 1.1, history.OK), write(7, 7.1, history.OK), write(15, 15.1, history.OK))
	for _, text := range []string{"kill n1", "kill n3"} {
		s.history.Faults[0].Text = text
		v := s.judge("commits: none")
		require.Equal(t, missed, v.Kind)
		require.Equal(t, "commits: none (kill)", v.Subject)
	}
}

func scan(s checker.Scanner, h history.History) checker.Verdict { return s.Scan(h.ByKey(), h.Faults) }

func TestEqualLogsAreNotExpectedOfANodeThatNeverCameBack(t *testing.T) {
	s := newScene(func(n history.NodeID, at float64) cluster.Status {
		if n == "n1" && at >= 4 {
			return cluster.Status{}
		}
		index := uint64(1 + 2*at)
		return cluster.Status{Last: index, Commit: index, Applied: index, State: "equal"}
	})
	logs := nemesis.Step{At: 5 * time.Second, For: 4 * time.Second, Expect: nemesis.Expectations{{Of: nemesis.ExpectLogs, Is: "equal"}}}
	p := Expectations{
		Expected: nemesis.Schedule{logs}.Expectations(), Observations: s.observations,
		Applied: nemesis.Schedule{{At: 4 * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}},
	}
	require.Equal(t, checker.Invalid, p.Scan(s.history.ByKey(), nil).Status)

	p.Lasting = []string{"kill"}
	require.Equal(t, checker.Valid, p.Scan(s.history.ByKey(), nil).Status)
}
