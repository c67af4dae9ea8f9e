package sim

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/machine"
)

// singleValueNode stores one value on its disk. Only the first member serves; the others refuse.
type singleValueNode struct {
	first   string
	refuses bool
	value   []byte
	waiting []uint64
	wrong   func(machine.Event) machine.Answer
}

func (n *singleValueNode) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if n.wrong != nil {
		return n.wrong(e)
	}
	switch e := e.(type) {
	case machine.Request:
		switch {
		case n.refuses:
			a.Reply = append(a.Reply, machine.Reply{ID: e.ID, Refused: "not the first", Leader: n.first})
		case e.F == history.Read:
			a.Reply = append(a.Reply, machine.Reply{ID: e.ID, Output: history.Output{Value: history.Value(n.value)}})
		default:
			n.value = []byte(e.Value)
			n.waiting = append(n.waiting, e.ID)
			a.Write = append(a.Write, machine.Write{ID: e.ID, Put: map[string][]byte{"value": n.value}})
		}
	case machine.Written:
		a.Reply = append(a.Reply, machine.Reply{ID: e.ID})
	}
	return a
}

func startUserNodes(t *testing.T, node machine.New) *fixture {
	o := defaultOptions()
	o.Node, o.Clients.RetryAfter = node, time.Second
	o.Trace = &Trace{}
	f := &fixture{Assertions: require.New(t), World: New(o), t: t, trace: o.Trace}
	t.Cleanup(func() { f.must(f.Close()) })
	return f
}

func newSingleValueNode(s machine.Start) machine.Node {
	return &singleValueNode{first: s.Members[0], refuses: s.ID != s.Members[0], value: s.Disk["value"]}
}

func TestUserNodeRecoversItsDisk(t *testing.T) {
	f := startUserNodes(t, newSingleValueNode)
	f.write("n3", "7")
	f.expectValue("n2", "7")
	f.must(f.CutPower(t.Context(), "n1"))
	f.must(f.Restart(t.Context(), "n1"))
	f.expectValue("n1", "7")
	f.Nil(f.Broken())
	requests := 0
	for _, m := range f.trace.Messages {
		if m.Kind == "request" && m.To == "n2" {
			requests++
		}
	}
	f.Equal(1, requests, "n3 and n2 name n1, so nobody is asked in vain on the way")
}

func TestPowerCutLosesUnfinishedWrite(t *testing.T) {
	f := startUserNodes(t, newSingleValueNode)
	f.write("n1", "1")
	f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, "n1"))
	_, err := f.invoke("n1", history.Input{F: history.Write, Value: "2"})
	f.ErrorIs(err, errTimeout)
	f.must(f.CutPower(t.Context(), "n1"))
	f.must(f.Cure(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, "n1"))
	f.must(f.Restart(t.Context(), "n1"))
	f.expectValue("n1", "1")
}

func TestNodeMisbehaviourIsAFinding(t *testing.T) {
	tick := func(a machine.Answer) func(machine.Event) machine.Answer {
		return func(machine.Event) machine.Answer { return a }
	}
	for class, wrong := range map[string]func(machine.Event) machine.Answer{
		"messages go to others": tick(machine.Answer{Send: []machine.Send{{To: "n9"}}}),
		"one reply a request":   tick(machine.Answer{Reply: []machine.Reply{{ID: 5}}}),
		"panic":                 func(machine.Event) machine.Answer { panic("oops") },
		"election safety":       nil,
	} {
		f := startUserNodes(t, func(s machine.Start) machine.Node {
			if wrong == nil {
				return &singleValueNode{wrong: tick(machine.Answer{Status: &machine.Status{Leader: s.ID, Term: 1}})}
			}
			return &singleValueNode{wrong: wrong}
		})
		f.advance(time.Second)
		f.NotNil(f.Broken(), class)
		f.Equal(class, f.Broken().Class)
		if class != "panic" {
			f.Equal(class, f.Broken().Rule())
		}
	}
}

func TestANodeThatCannotStartIsAFinding(t *testing.T) {
	lives := 0
	f := startUserNodes(t, func(s machine.Start) machine.Node {
		if lives++; lives > 3 {
			panic("the disk holds nothing that I know")
		}
		return newSingleValueNode(s)
	})
	f.advance(time.Second)
	f.must(f.Kill(t.Context(), "n2"))
	f.must(f.Restart(t.Context(), "n2"))
	f.advance(time.Second)
	f.Equal("panic", f.Broken().Class)
	f.Contains(f.Broken().Text, "nothing that I know")
	f.must(f.Restart(t.Context(), "n2"))
}

// fixedLeaderNode treats the first member as the leader, and tracks the membership.
type fixedLeaderNode struct {
	id      string
	members []string
	silent  *bool
}

func (n *fixedLeaderNode) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
	if r, is := e.(machine.Request); is {
		n.members = slices.DeleteFunc(slices.Clone(n.members), func(id string) bool { return id == r.Key })
		if r.F == machine.Join {
			n.members = append(n.members, r.Key)
		}
		if !*n.silent {
			a.Reply = append(a.Reply, machine.Reply{ID: r.ID})
		}
	}
	a.Status = &machine.Status{Leader: "n1", Term: 1, Members: n.members}
	return a
}

func TestMajorityFollowsKnownMembership(t *testing.T) {
	silent := false
	f := startUserNodes(t, func(s machine.Start) machine.Node { return &fixedLeaderNode{s.ID, s.Members, &silent} })
	majority := func() []history.NodeID {
		core, enough := f.Majority([]history.NodeID{"n3", "n2", "n1"})
		f.True(enough)
		return core
	}
	f.advance(time.Second)
	f.Equal([]history.NodeID{"n3", "n2"}, majority())
	f.must(f.runAction(func(ctx context.Context) error { return f.Remove(ctx, "n3") }))
	f.Equal([]history.NodeID{"n3", "n2", "n1"}, majority(), "both that are left")
	silent = true
	f.Error(f.runAction(func(ctx context.Context) error { return f.Add(ctx, "n3") }))
	f.Len(f.program.configurations(), 2, "nobody was told whether it has joined")
}

// closeCountingNode counts the nodes that were not closed yet.
type closeCountingNode struct {
	singleValueNode
	open *int
}

func (n *closeCountingNode) Close() error {
	*n.open--
	return nil
}

func TestStoppedNodesAreClosed(t *testing.T) {
	open := 0
	f := startUserNodes(t, func(machine.Start) machine.Node {
		open++
		return &closeCountingNode{open: &open}
	})
	f.advance(time.Second)
	f.Equal(3, open)
	f.must(f.Kill(t.Context(), "n2"))
	f.Equal(2, open)
	f.must(f.Close())
	f.Zero(open)
}

func TestFloodingNodeIsStopped(t *testing.T) {
	f := startUserNodes(t, func(s machine.Start) machine.Node {
		next := machine.Send{To: s.Members[(slices.Index(s.Members, s.ID)+1)%len(s.Members)], Data: []byte("again")}
		return &singleValueNode{wrong: func(machine.Event) machine.Answer {
			return machine.Answer{Send: []machine.Send{next, next}}
		}}
	})
	f.advance(time.Second)
	f.Equal("flood", f.Broken().Class)
	f.Equal(f.Broken(), f.Died())
}
