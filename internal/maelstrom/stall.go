package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file finds nodes that stopped serving while their process stayed alive, as when a program's main loop dies
// and another thread goes on. Such a node leaves the run unknown, because it may only need more time.

// stall is the unsuccessful requests that end a node's part of the history.
type stall struct {
	node        history.NodeID
	hadServed   bool
	first, last history.Op
	requests    int
}

// nodeStalled is the kind of the verdict on a run with a stall.
const nodeStalled checker.Kind = "node-stalled"

// stallRequestsMin is how many requests must come to nothing after the last fault before a node counts as stalled.
const stallRequestsMin = 2

// findStalls returns the stalls of the run, in the order of the nodes.
//
// If the workload has final reads, any error counts, because those reads are retried. Otherwise only timeouts count:
// a healthy node may well refuse its last few transactions.
func (cr checkedRun) findStalls() (stalls []stall) {
	var healed time.Duration
	for _, fault := range cr.history.Faults {
		healed = max(healed, fault.End)
	}
	timeout := cr.workload.Timeout(cr.record.Latency.Mean)
	byNode, afterFaults := map[history.NodeID]stall{}, map[history.NodeID]int{}
	for _, op := range cr.history.Ops {
		s := byNode[op.Node]
		isFruitless := op.Outcome != history.OK && (cr.workload.HasFinalReads() || op.End-op.Start >= timeout)
		switch {
		case !op.Ended():
		case !isFruitless:
			s, afterFaults[op.Node] = stall{hadServed: true}, 0
		default:
			if s.requests == 0 {
				s.node, s.first = op.Node, op
			}
			s.last = op
			s.requests++
			if op.Start >= healed {
				afterFaults[op.Node]++
			}
		}
		byNode[op.Node] = s
	}
	for _, node := range cr.test.Nodes {
		if afterFaults[node] >= stallRequestsMin {
			stalls = append(stalls, byNode[node])
		}
	}
	return stalls
}

// stallSummary describes the stalls of a run. The zero value says that every node served.
type stallSummary struct {
	first history.NodeID // the node that stopped serving first
	text  string         // sentences on all such nodes
}

func (cr checkedRun) summarizeStalls() stallSummary {
	stalls := cr.findStalls()
	if len(stalls) == 0 {
		return stallSummary{}
	}

	s := slices.MinFunc(stalls, func(a, b stall) int { return a.first.Invoke - b.first.Invoke })
	text := s.describe(cr.workload.HasFinalReads())
	var others []string
	for _, other := range stalls {
		if other.node != s.node {
			others = append(others, string(other.node))
		}
	}
	if len(others) > 0 {
		text += fmt.Sprintf(" The last requests to %s came to nothing too.",
			textfmt.JoinFirst(others, listedNodesMax))
	}
	text += " If a node only needs more time, raise --settle. If it does not serve by design, let it reply with error 11."
	return stallSummary{first: s.node, text: text}
}

// explainStalls tells of the nodes that stopped serving. If the verdict is unknown, that replaces its reason, which may
// name only a symptom.
func (cr checkedRun) explainStalls(stalls stallSummary, r *harness.Result) {
	if stalls.text == "" {
		return
	}

	if r.Checks.Status == checker.Unknown && !cr.wasCutShort() && (cr.workload.HasFinalReads() || r.Checks.Kind == nodeStalled) {
		r.Reason, r.Checks.Reason = stalls.text, stalls.text
		r.Notes = append(r.Notes, "Maelstrom may pass such a run, because it ignores final requests that fail.")
	} else {
		r.Notes = append(r.Notes, "Warning: "+stalls.text)
	}
	if line := lastLogLine(cr.dir, stalls.first); line != "" {
		r.Notes = append(r.Notes, fmt.Sprintf("The log of %s, nodes/%[1]s.log, ends with: %s", stalls.first, line))
	}
}

func (s stall) describe(hasFinalReads bool) string {
	what := fmt.Sprintf("%s never served: none of its", s.node)
	if s.hadServed {
		what = fmt.Sprintf("%s stopped serving at %s: none of its last", s.node, formatTime(s.first.Start))
	}
	including := ""
	if hasFinalReads {
		including = ", not even a final read"
	}
	return fmt.Sprintf("%s %s succeeded%s. %s",
		what, textfmt.Count(s.requests, "request"), including, textfmt.Sentence(checker.Cause(s.last)))
}
