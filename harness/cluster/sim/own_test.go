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

// lone keeps one value on its disk. Only the first member does; the others refuse.
type lone struct {
	first   string
	refuses bool
	value   []byte
	waiting []uint64
	wrong   func(machine.Event) machine.Answer
}

func (n *lone) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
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

func startOwn(t *testing.T, node machine.New) *fixture {
	o := ordinary()
	o.Node, o.Clients.RetryAfter = node, time.Second
	o.Trace = &Trace{}
	f := &fixture{Assertions: require.New(t), World: New(o), t: t, trace: o.Trace}
	t.Cleanup(func() { f.must(f.Close()) })
	return f
}

func loneNode(s machine.Start) machine.Node {
	return &lone{first: s.Members[0], refuses: s.ID != s.Members[0], value: s.Disk["value"]}
}

func TestAnybodysNodeServesAndFindsItsDiskAgain(t *testing.T) {
	f := startOwn(t, loneNode)
	f.write("n3", "7")
	f.reads("n2", "7")
	f.must(f.CutPower(t.Context(), "n1"))
	f.must(f.Restart(t.Context(), "n1"))
	f.reads("n1", "7")
	f.Nil(f.Broken())
	requests := 0
	for _, m := range f.trace.Messages {
		if m.Kind == "request" && m.To == "n2" {
			requests++
		}
	}
	f.Equal(1, requests, "n3 and n2 name n1, so nobody is asked in vain on the way")
}

func TestAWriteThatTheDiskHasNotFinishedIsLostWithThePower(t *testing.T) {
	f := startOwn(t, loneNode)
	f.write("n1", "1")
	f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, "n1"))
	_, err := f.ask("n1", history.Input{F: history.Write, Value: "2"})
	f.ErrorIs(err, errTimeout)
	f.must(f.CutPower(t.Context(), "n1"))
	f.must(f.Cure(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, "n1"))
	f.must(f.Restart(t.Context(), "n1"))
	f.reads("n1", "1")
}

func TestWhatANodeMustNotDoIsAFinding(t *testing.T) {
	tick := func(a machine.Answer) func(machine.Event) machine.Answer {
		return func(machine.Event) machine.Answer { return a }
	}
	for class, wrong := range map[string]func(machine.Event) machine.Answer{
		"messages go to others": tick(machine.Answer{Send: []machine.Send{{To: "n9"}}}),
		"one reply a request":   tick(machine.Answer{Reply: []machine.Reply{{ID: 5}}}),
		"panic":                 func(machine.Event) machine.Answer { panic("oops") },
		"election safety":       nil,
	} {
		f := startOwn(t, func(s machine.Start) machine.Node {
			if wrong == nil {
				return &lone{wrong: tick(machine.Answer{Status: &machine.Status{Leader: s.ID, Term: 1}})}
			}
			return &lone{wrong: wrong}
		})
		f.pass(time.Second)
		f.NotNil(f.Broken(), class)
		f.Equal(class, f.Broken().Class)
		if class != "panic" {
			f.Equal(class, f.Broken().Rule())
		}
	}
}

func TestANodeThatCannotStartIsAFinding(t *testing.T) {
	lives := 0
	f := startOwn(t, func(s machine.Start) machine.Node {
		if lives++; lives > 3 {
			panic("the disk holds nothing that I know")
		}
		return loneNode(s)
	})
	f.pass(time.Second)
	f.must(f.Kill(t.Context(), "n2"))
	f.must(f.Restart(t.Context(), "n2"))
	f.pass(time.Second)
	f.Equal("panic", f.Broken().Class)
	f.Contains(f.Broken().Text, "nothing that I know")
	f.must(f.Restart(t.Context(), "n2"))
}

// elder takes the first member for the leader and knows who else belongs to the cluster. It does not answer what it is
// not asked to.
type elder struct {
	id      string
	members []string
	silent  *bool
}

func (n *elder) Step(_ time.Duration, e machine.Event) (a machine.Answer) {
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

func TestAMajorityIsOneOfTheMembersThatAnAdministratorKnows(t *testing.T) {
	silent := false
	f := startOwn(t, func(s machine.Start) machine.Node { return &elder{s.ID, s.Members, &silent} })
	majority := func() []history.NodeID {
		core, enough := f.Majority([]history.NodeID{"n3", "n2", "n1"})
		f.True(enough)
		return core
	}
	f.pass(time.Second)
	f.Equal([]history.NodeID{"n3", "n2"}, majority())
	f.must(f.act(func(ctx context.Context) error { return f.Remove(ctx, "n3") }))
	f.Equal([]history.NodeID{"n3", "n2", "n1"}, majority(), "both that are left")
	silent = true
	f.Error(f.act(func(ctx context.Context) error { return f.Add(ctx, "n3") }))
	f.Len(f.program.configurations(), 2, "nobody was told whether it has joined")
}

// closing counts the nodes that were not closed yet.
type closing struct {
	lone
	open *int
}

func (n *closing) Close() error {
	*n.open--
	return nil
}

func TestNodesAreClosedWhenTheyAreGone(t *testing.T) {
	open := 0
	f := startOwn(t, func(machine.Start) machine.Node {
		open++
		return &closing{open: &open}
	})
	f.pass(time.Second)
	f.Equal(3, open)
	f.must(f.Kill(t.Context(), "n2"))
	f.Equal(2, open)
	f.must(f.Close())
	f.Zero(open)
}

func TestNodesThatAnswerEachMessageWithTwoAreStopped(t *testing.T) {
	f := startOwn(t, func(s machine.Start) machine.Node {
		next := machine.Send{To: s.Members[(slices.Index(s.Members, s.ID)+1)%len(s.Members)], Data: []byte("again")}
		return &lone{wrong: func(machine.Event) machine.Answer { return machine.Answer{Send: []machine.Send{next, next}} }}
	})
	f.pass(time.Second)
	f.Equal("flood", f.Broken().Class)
	f.Equal(f.Broken(), f.Died())
}
