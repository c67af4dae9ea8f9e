package play

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

func newPlayer(t *testing.T) *Player {
	p, err := New(1, Node{}, workloads.Named)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	return p
}

// runUntil advances the session until a condition holds, for at most a minute of virtual time.
func runUntil(t *testing.T, p *Player, holds func(Frame) bool) Frame {
	t.Helper()
	for range 6000 {
		if f := p.Frame(); holds(f) {
			return f
		}
		p.RunTo(p.session.Now() + 10*time.Millisecond)
	}
	t.Fatal("it never happened")
	return Frame{}
}

func leads(f Frame) bool { return leaderOf(f) != "" }

func leaderOf(f Frame) history.NodeID {
	for _, s := range f.Servers {
		if s.State == "leader" {
			return s.Node
		}
	}
	return ""
}

func last(f Frame) Op { return f.Ops[len(f.Ops)-1] }

func answered(f Frame) bool { return len(f.Ops) > 0 && last(f).State == "ok" }

// sampleSession returns a session in which the leader accepted a write, was killed, and restarted.
func sampleSession(t *testing.T) *Player {
	p := newPlayer(t)
	first := leaderOf(runUntil(t, p, leads))
	require.NoError(t, p.Do(Action{Do: "write", Node: first, Key: "x"}))
	runUntil(t, p, answered)
	require.NoError(t, p.Do(Action{Do: "kill", Node: first}))
	require.ErrorContains(t, p.Do(Action{Do: "kill", Node: first}), string(first))
	second := leaderOf(runUntil(t, p, leads))
	require.NotEqual(t, first, second)
	require.NoError(t, p.Do(Action{Do: "read", Node: second, Key: "x"}))
	require.Equal(t, "read → 1 of x", last(runUntil(t, p, answered)).Text)
	require.Len(t, p.Frame().Faults, 1)
	require.NoError(t, p.Do(Action{Do: "heal", Fault: 1}))
	golden.Says(t, p.Do(Action{Do: "heal", Fault: 1}))
	runUntil(t, p, func(f Frame) bool { return f.Servers[0].Applied == f.Servers[4].Applied })
	require.Equal(t, Verdict{Status: "valid"}, p.Check())
	return p
}

func TestALinkLeadsToTheSameMomentOfTheSameSession(t *testing.T) {
	p := sampleSession(t)
	link, err := p.Link()
	require.NoError(t, err)
	again := newPlayer(t)
	require.NoError(t, again.Open(link))
	want, got := p.Frame(), again.Frame()
	require.Equal(t, want, got)
	t.Logf("a session of %v with %d actions is a link of %d characters", p.session.Now(), 4, len(link))
	for i, damaged := range []string{"", "%%", link[:len(link)/2]} {
		golden.Says(t, fmt.Sprint("case ", i, ": ", again.Open(damaged)))
	}
}

func TestSessionCanBeReplayed(t *testing.T) {
	p := sampleSession(t)
	f := p.Failure("test")
	require.Empty(t, f.Class, "%v", f.Finding)
	require.NoError(t, f.Plan.Validate())
	o := simulation.Run(f.Plan, workloads.Register(), simulation.Options{})
	require.Equal(t, f.Hash, simulation.FormatHash(o.Hash))
	require.Len(t, o.History.Ops, 3, "two of the session, and a read at the end")
}

func TestBackUndoesOneStep(t *testing.T) {
	p := newPlayer(t)
	runUntil(t, p, leads)
	var hashes []string
	for range 20 {
		p.Step()
		hashes = append(hashes, p.Frame().Hash)
	}
	for i := len(hashes) - 2; i >= 0; i-- {
		p.Back()
		require.Equal(t, hashes[i], p.Frame().Hash, "%d steps", i)
	}
	require.Greater(t, p.Frame().Seen, p.Frame().Now)
}

func TestActingInThePastDiscardsTheFuture(t *testing.T) {
	p := sampleSession(t)
	p.RunTo(800 * time.Millisecond)
	require.NoError(t, p.Do(Action{Do: "pause", Node: "n1"}))
	f := p.Frame()
	require.Len(t, f.Faults, 1)
	require.Equal(t, "pause", f.Faults[0].Kind)
	require.Equal(t, "paused", f.Servers[0].State)
	require.LessOrEqual(t, len(p.session.Plan().Operations), 1)
}

func TestInterventions(t *testing.T) {
	p := newPlayer(t)
	f := runUntil(t, p, func(f Frame) bool { return leads(f) && len(f.Messages) > 0 && f.Messages[0].Due-f.Now > 5000 })
	m := f.Messages[0]
	name := Action{Node: history.NodeID(m.From), Other: history.NodeID(m.To), Number: m.Number}
	hold, release, drop := name, name, name
	hold.Do, release.Do, drop.Do = simulation.Hold, simulation.Release, simulation.Drop
	require.NoError(t, p.Do(hold))
	p.RunTo(p.session.Now() + time.Second)
	require.Equal(t, []Message{m}, heldMessages(p.Frame(), m))
	require.NoError(t, p.Do(release))
	require.Empty(t, p.Frame().Held)
	golden.Says(t, p.Do(drop))

	f = runUntil(t, p, func(f Frame) bool { return len(f.Messages) > 0 && f.Messages[0].Due-f.Now > 5000 })
	m = f.Messages[0]
	require.NoError(t, p.Do(Action{
		Do: simulation.Drop, Node: history.NodeID(m.From), Other: history.NodeID(m.To), Number: m.Number,
	}))
	require.NotContains(t, p.Frame().Messages, m)

	follower := "n1"
	if leaderOf(p.Frame()) == "n1" {
		follower = "n2"
	}
	require.NoError(t, p.Do(Action{Do: simulation.TimeOut, Node: history.NodeID(follower)}))
	runUntil(t, p, func(f Frame) bool {
		return f.Servers[0].State == "pre-candidate" || f.Servers[1].State == "pre-candidate"
	})
	require.Equal(t, p.Failure("test").Hash, p.Failure("test").Hash)
}

// heldMessages returns a frame's held messages. A held message has no meaningful due time, so each gets that of m.
func heldMessages(f Frame, m Message) []Message {
	var all []Message
	for _, h := range f.Held {
		h.Due = m.Due
		all = append(all, h)
	}
	return all
}

func TestInvalidInputIsRejected(t *testing.T) {
	p := newPlayer(t)
	for _, c := range []struct {
		says string
		a    Action
	}{
		{"is not a known action", Action{Do: "dance", Node: "n1"}},
		{"needs a node and a key", Action{Do: "write", Node: "n9", Key: "x"}},
		{"needs a node and a key", Action{Do: "read", Node: "n1"}},
		{"the value to write", Action{Do: "write", Node: "n1", Key: "x", Value: "{"}},
		{"not in force", Action{Do: "heal", Fault: 3}},
		{"n9", Action{Do: "kill", Node: "n9"}},
		{"no leader", Action{Do: "transfer", Node: "n1"}},
	} {
		require.ErrorContains(t, p.Do(c.a), c.says)
	}
	require.Empty(t, p.session.Plan().Faults)
}

// The course has readers split a vote like this. Two candidates are not enough: one of them gets three
// of the five votes.
func TestFourCandidatesSplitTheVote(t *testing.T) {
	for seed := range uint64(30) {
		p, err := New(seed, Node{}, workloads.Named)
		require.NoError(t, err)
		term := p.Frame().Servers[0].Term
		for _, node := range []history.NodeID{"n1", "n2", "n3", "n4"} {
			require.NoError(t, p.Do(Action{Do: simulation.TimeOut, Node: node}))
		}
		f := runUntil(t, p, leads)
		for _, s := range f.Servers {
			if s.State == "leader" {
				require.Greater(t, s.Term, term+1, "seed %d: somebody won the election of the four", seed)
			}
		}
		p.Close()
	}
}
