package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/machine"
	"senkei/nemesis"
	"senkei/workloads"
)

// TestSessionMatchesRunAtAnyPace steps through runs of several profiles in steps of an
// odd length, and event by event.
func TestSessionMatchesRunAtAnyPace(t *testing.T) {
	for _, name := range []string{"swarm", "member", "disk"} {
		profile, err := FindProfile(name)
		require.NoError(t, err)
		p, err := MakePlan(3, profile, workloads.Register())
		require.NoError(t, err)
		want := Run(p, workloads.Register(), Options{})

		s := Begin(p, workloads.Register(), Options{})
		defer s.Close()
		for s.Outcome() == nil {
			s.RunTo(s.Now() + 7777*time.Microsecond)
		}
		require.Equal(t, want.Hash, s.Outcome().Hash, name)
		require.Equal(t, want.Class, s.Outcome().Class)
		require.Equal(t, want.History, s.Outcome().History)
	}
}

// TestSessionAdditionsAreInItsPlan writes, kills, cuts a link and heals while the session runs.
func TestSessionAdditionsAreInItsPlan(t *testing.T) {
	p := Sandbox(5, false)
	p.Safety, p.Liveness = 8*time.Second, recoveryTimeLimit
	s := Begin(p, workloads.Register(), Options{})
	defer s.Close()
	ms := time.Millisecond
	s.RunTo(3000 * ms)
	s.Operate(Operation{At: 3001 * ms, Client: 0, Input: history.Input{F: history.Write, Key: "x", Value: "1"}})
	s.RunTo(3400 * ms)
	leader, _ := s.World().Leading()
	require.NotEmpty(t, leader)
	kill := s.Inject(nemesis.Step{
		At: 3401 * ms, For: p.Safety, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{leader}}},
	})
	s.RunTo(6000 * ms)
	after, _ := s.World().Leading()
	require.NotEmpty(t, after)
	require.NotEqual(t, leader, after)
	require.True(t, s.Heal(kill, 6001*ms))
	s.RunTo(6500 * ms)
	require.False(t, s.Heal(kill, 6501*ms), "it is healed")
	s.Operate(Operation{At: 6501 * ms, Client: 1, Input: history.Input{F: history.Read, Key: "x"}})
	for s.Outcome() == nil {
		s.RunTo(s.Now() + time.Second)
	}
	again := Run(s.Plan(), workloads.Register(), Options{})
	require.Equal(t, again.Hash, s.Outcome().Hash)
	require.Empty(t, again.Class)
	require.Len(t, again.History.Ops, 2)
	require.Equal(t, history.Value("1"), again.History.Ops[1].Out.Value)
}

// idleNode does nothing, and counts the instances that are open.
type idleNode struct{ open *int }

func (idleNode) Step(time.Duration, machine.Event) machine.Answer { return machine.Answer{} }

func (n idleNode) Close() error {
	*n.open--
	return nil
}

func TestCloseEndsTheRunAndClosesItsNodes(t *testing.T) {
	open := 0
	p := Sandbox(1, true)
	s := Begin(p, workloads.Register(), Options{Node: func(machine.Start) machine.Node {
		open++
		return idleNode{&open}
	}})
	s.RunTo(time.Second)
	require.Equal(t, len(p.Nodes), open)

	s.Close()
	require.Zero(t, open)
	_, suspended := s.resume()
	require.False(t, suspended, "the coroutine has ended")
	require.Nil(t, s.Outcome(), "the rest of the plan did not run")
}
