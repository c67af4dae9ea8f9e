package simulation

import (
	"fmt"
	"io"
	"time"

	"senkei/machine"
	"senkei/workloads"
)

// This file checks that a user's node is deterministic. (A user's node is any implementation other than
// Senkei's reference node.) Without determinism, a failure can be neither replayed nor shrunk.

// Difference is the first step at which two runs of a plan diverged: a node gave different answers
// to the same event.
type Difference struct {
	Node          string
	Step          int // counted over all nodes, from 1
	Now           time.Duration
	Event         machine.Event
	First, Second string // the answers in the two runs
	Died          string // a node's crash in either run, which may be the cause; empty if none
}

// String describes the step and both answers.
func (d Difference) String() string {
	text := fmt.Sprintf("step %d, %s at %v on its clock: %s.\nThe first time it answered: %s.\nThe second time: %s.",
		d.Step, d.Node, d.Now.Round(time.Microsecond), machine.Describe(d.Event), d.First, d.Second)
	if d.Died != "" {
		text += "\nIn one of the runs a node ended. " + d.Died
	}
	return text
}

// Repeats checks that a user's node is deterministic. It runs the plan twice, and compares how the nodes answer
// each event. It returns the first difference between the two runs, or nil if there is none.
func Repeats(p Plan, w workloads.Workload, o Options) *Difference {
	t := &transcript{}
	o.Node = t.wrap(o.Node)
	first := Run(p, w, o)
	t.comparing, t.next = true, 0
	second := Run(p, w, o)
	for _, run := range []Outcome{second, first} {
		if t.difference != nil && run.Class == "panic" {
			t.difference.Died = run.Finding.Text
		}
	}
	return t.difference
}

// transcript records how the nodes answered each event in the first run of a plan. In the second run, it
// compares their answers with the recorded ones.
type transcript struct {
	answers    []string
	next       int
	comparing  bool // second run: compare instead of recording
	difference *Difference
}

func (t *transcript) wrap(node machine.New) machine.New {
	return func(s machine.Start) machine.Node { return &recordingNode{Node: node(s), id: s.ID, transcript: t} }
}

// recordingNode wraps a node for the determinism check. In the first run, it adds the node's answers to the
// transcript. In the second run, it compares them with the transcript.
type recordingNode struct {
	machine.Node
	id         string
	transcript *transcript
}

func (n *recordingNode) Step(now time.Duration, e machine.Event) machine.Answer {
	a, t := n.Node.Step(now, e), n.transcript
	t.next++
	switch {
	case !t.comparing:
		t.answers = append(t.answers, a.String())
	case t.difference == nil && t.next <= len(t.answers):
		if said := a.String(); said != t.answers[t.next-1] {
			t.difference = &Difference{
				Node: n.id, Step: t.next, Now: now, Event: e, First: t.answers[t.next-1], Second: said,
			}
		}
	}
	return a
}

// ReportsAtStart tells the simulator whether the node reveals its Raft term, and whether it reveals its vote,
// right after booting. The simulator needs those values to check that they were saved to disk. A node written in
// Go always reveals both, while an external program may omit them.
func (n *recordingNode) ReportsAtStart() (term, vote bool) {
	if program, ok := n.Node.(interface{ ReportsAtStart() (term, vote bool) }); ok {
		return program.ReportsAtStart()
	}
	return true, true
}

// Close closes the node if it is an io.Closer.
func (n *recordingNode) Close() error {
	if c, is := n.Node.(io.Closer); is {
		return c.Close()
	}
	return nil
}
