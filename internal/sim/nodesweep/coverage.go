package nodesweep

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"senkei/internal/sim/simulation"
	"senkei/machine"
)

// This file tells a user which of Raft's rules went unchecked. A rule can be checked only if the user's node reports
// the status fields that the rule needs, so a sweep records which fields the node ever reported.

// Some rules of Raft can be checked only if the user's node reports certain parts of its state. To tell the user
// which rules went unchecked, we keep track of what we have seen in the runs.
//
// features is the bit set that holds these facts. Examples are "the node reported its term" and "a run had
// membership changes".
type features = uint32

const (
	sawTerm features = 1 << iota
	sawLeader
	sawVote
	sawLog
	sawCommit
	sawMembers
	sawSentVote
	sawStart // a node reported its term and its vote when it started

	sawOperations // a plan had operations
	sawChanges    // a plan had membership changes
)

// requirements says which status fields a node must report so that each of Raft's rules can be checked. For
// example, checking election safety requires the fields "term" and "leader".
var requirements = []struct {
	rules, report string
	needs, when   features // features needed to check the rules, and features that make the rules relevant
}{
	{"election safety, terms never fall", `"term" and "leader" whenever they change`, sawTerm | sawLeader, 0},
	{"one vote a term, elected by a majority", `"term" and "vote" whenever they change`, sawTerm | sawVote, 0},
	{
		"durable before sent", `"term" and "vote" when the node starts (in Go also Send.Term and Send.Vote)`,
		sawStart | sawSentVote, 0,
	},
	{"leader append-only, log matching", `"log" whenever it changes`, sawLog, sawOperations},
	{
		"leader completeness, state machine safety, followers catch up", `"log" and "commit" whenever they change`,
		sawLog | sawCommit, sawOperations,
	},
	{
		"one change at a time", `"members", "log" and "commit" whenever they change`,
		sawMembers | sawLog | sawCommit, sawChanges,
	},
}

// Unchecked lists the rules of Raft that the latest call of Run could not check. Each line also names the status fields
// that the node must report for the rule to be checked.
func (s *Sweep) Unchecked() []string {
	if s.coverage == nil {
		return nil
	}
	seen := s.coverage.seen.Load()
	var lines []string
	for _, r := range requirements {
		if seen&r.when == r.when && seen&r.needs != r.needs {
			lines = append(lines, fmt.Sprintf("%s: report %s", r.rules, r.report))
		}
	}
	return lines
}

// coverage collects the facts that [Sweep.Unchecked] needs to list the rules of Raft that went unchecked. For
// example, if the user's node never reported its log in any run, the rules about logs were not checked. A
// coverage is safe for concurrent use.
type coverage struct{ seen atomic.Uint32 }

func (c *coverage) record(f features, holds bool) {
	if holds && c.seen.Load()&f == 0 {
		c.seen.Or(f)
	}
}

// observe wraps a node constructor, so that c records which status fields the new nodes report.
func (c *coverage) observe(p simulation.Plan, node machine.New) machine.New {
	// Some rules matter only if there are client operations or membership changes, so note whether p has any.
	c.record(sawOperations, len(p.Operations) > 0)
	c.record(sawChanges, p.Changes)
	if node == nil {
		return nil
	}
	return func(s machine.Start) machine.Node { return &observedNode{Node: node(s), coverage: c} }
}

type observedNode struct {
	machine.Node
	coverage *coverage
	stepped  bool
}

func (n *observedNode) Step(now time.Duration, e machine.Event) machine.Answer {
	a, c := n.Node.Step(now, e), n.coverage
	if !n.stepped {
		n.stepped = true
		term, vote := n.ReportsAtStart()
		c.record(sawStart, a.Status != nil && term && vote)
	}
	for _, m := range a.Send {
		c.record(sawSentVote, m.Vote != "")
	}
	if s := a.Status; s != nil {
		c.record(sawTerm, s.Term > 0)
		c.record(sawLeader, s.Leader != "")
		c.record(sawVote, s.Vote != "")
		c.record(sawLog, len(s.Log) > 0)
		c.record(sawCommit, s.Commit > 0)
		c.record(sawMembers, len(s.Members) > 0)
	}
	return a
}

// ReportsAtStart reports whether the wrapped node's first status includes its term and its vote. A node that
// runs as an external program may omit them. A node written in Go always reports both.
func (n *observedNode) ReportsAtStart() (term, vote bool) {
	if program, ok := n.Node.(interface{ ReportsAtStart() (term, vote bool) }); ok {
		return program.ReportsAtStart()
	}
	return true, true
}

// Close closes the node, if it has such a method.
func (n *observedNode) Close() error {
	if c, ok := n.Node.(io.Closer); ok {
		return c.Close()
	}
	return nil
}
