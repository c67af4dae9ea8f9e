package liveness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/record/polling"
	"senkei/history"
)

// checkLogs checks that the nodes' logs converge. span is the interval in which the expectation applies.
// Three conditions must hold:
//
//   - Every node's commit index grows during that interval.
//   - During that interval, nodes at the same applied index have the same state.
//   - In some status poll, all nodes report the same log, commit index and state. That poll may come at any time
//     from the start of the interval to the end of the run.
func (e expectation) checkLogs(seen runData, span history.FaultInterval) checker.Verdict {
	seen = seen.withoutCrashedNodes()
	answers := seen.answersBetween(span.Start, span.End)
	if len(answers) < answersMin || !reportsLogs(answers) {
		return unknown("the nodes answered too few times between %s and %s to compare their logs",
			formatTime(span.Start), formatTime(span.End))
	}
	if text := findContradiction(answers); text != "" {
		return violated("equal logs were expected; %s", text)
	}
	nodes := nodesOf(seen.observations)
	entries, text := minCommitGrowth(nodes, answers)
	if text != "" {
		// The logs get back the time in which Senkei stood still.
		end := seen.after(span.Start, span.End-span.Start)
		if _, stillText := minCommitGrowth(nodes, seen.answersBetween(span.Start, end)); stillText == "" {
			return unknown("%s until %s, but Senkei itself stood still for %s", text, formatTime(span.End), formatTime(end-span.End))
		}
		return violated("every log was expected to grow between %s and %s; %s",
			formatTime(span.Start), formatTime(span.End), text)
	}
	if !slices.ContainsFunc(answers, func(o polling.Observation) bool { return o.Last > 0 && o.State != "" }) {
		return unknown("the nodes do not report their last log index and their state")
	}
	moment, index, found := findAgreement(seen.observations, span.Start, len(nodes))
	if !found {
		return violated("all logs were expected to become equal after %s; they never did, and in the end %s",
			formatTime(span.Start), lastAnswers(nodes, seen.observations))
	}
	return met("the commit index of each of %d nodes grew by %d or more from %s to %s, no two states contradicted each other, and at %s all logs ended at index %d with the same state",
		len(nodes), entries, formatTime(span.Start), formatTime(span.End), formatTime(moment), index)
}

// findContradiction looks through the nodes' replies to status polls for a sign that replicas have diverged: two
// replies with the same applied index but different states. It describes the first such pair, or returns "" if
// there is none.
func findContradiction(answers []polling.Observation) string {
	first := map[uint64]polling.Observation{}
	for _, o := range answers {
		if o.State == "" {
			continue // the node does not report its state
		}
		held, known := first[o.Applied]
		if known && held.State != o.State {
			return fmt.Sprintf("after entry %d, %s held state %s at %s and %s held %s at %s",
				o.Applied, held.Node, held.State, formatTime(held.ReceivedAt), o.Node, o.State, formatTime(o.ReceivedAt))
		}
		if !known {
			first[o.Applied] = o
		}
	}
	return ""
}

// minCommitGrowth measures how much each node's commit index grew over a series of replies to status polls,
// and returns the smallest growth. If a node never replied, or its commit index did not grow, it returns 0
// and a description of the problem.
func minCommitGrowth(nodes []history.NodeID, answers []polling.Observation) (least uint64, text string) {
	least = ^uint64(0)
	for _, n := range nodes {
		var low, high uint64
		heard := false
		for _, o := range answers {
			if o.Node != n {
				continue
			}
			if !heard {
				low, heard = o.Commit, true
			}
			high = max(high, o.Commit)
		}
		switch {
		case !heard:
			return 0, fmt.Sprintf("%s did not answer", n)
		case high <= low:
			return 0, fmt.Sprintf("the commit index of %s stayed at %d", n, low)
		}
		least = min(least, high-low)
	}
	return least, ""
}

// findAgreement finds the first poll in which all nodes reported the same log. It ignores polls that began before the
// given time.
func findAgreement(
	observations []polling.Observation, from time.Duration, nodes int,
) (told time.Duration, index uint64, found bool) {
	equal := 0 // answers in the current poll that match the poll's first answer
	var first *polling.Observation
	for _, o := range observations {
		if o.SentAt < from {
			continue
		}
		if first == nil || o.SentAt != first.SentAt {
			first, equal = &o, 0
		}
		if !o.Unresponsive && o.SameLog(first.Status) {
			equal++
		}
		if equal == nodes {
			return o.ReceivedAt, o.Last, true
		}
	}
	return 0, 0, false
}

// nodesOf returns the nodes that the first status poll queried, in the order in which they were recorded.
func nodesOf(observations []polling.Observation) []history.NodeID {
	var nodes []history.NodeID
	for _, o := range observations {
		if o.SentAt != observations[0].SentAt {
			break
		}
		nodes = append(nodes, o.Node)
	}
	return nodes
}

// lastAnswers describes each node's answer to the last poll.
func lastAnswers(nodes []history.NodeID, observations []polling.Observation) string {
	var texts []string
	for _, o := range observations[max(len(observations)-len(nodes), 0):] {
		text := fmt.Sprintf("%s had index %d, commit index %d and state %s", o.Node, o.Last, o.Commit, o.State)
		if o.Unresponsive {
			text = fmt.Sprintf("%s did not answer", o.Node)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
