// Package durability detects the permanent loss of acknowledged writes, which is worse than a stale
// read.
//
// [Check] tests whether a key's acknowledged writes survive until all faults are healed.
// [DirtyReads] finds unacknowledged values that clients read and that later vanished.
//
// In this package, any operation that only observes the object counts as a read, including a refused
// compare-and-set. Any operation that modifies the object counts as a write.
package durability

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/textfmt"
	"senkei/internal/violation"
)

const (
	propertyName = "durability"
	lostForGood  = "acknowledged writes are lost for good"
	// Missing is the Summary that [Check] reports when it cannot be sure that a loss is permanent. That happens
	// if the final read lacks an acknowledged write, but some node was not queried and might still have the
	// write.
	Missing = "acknowledged writes are missing at the end"
)

// Check reports whether acknowledged writes to one key were lost. h holds the key's operations, and all faults
// and leader changes of the run. p is the object's consistency property, and `nodes` lists the nodes that may
// hold a copy.
//
// The verdict is Invalid, with a checker.Core as Evidence, in these cases:
//
//   - After all faults were healed, a node answered that its data is gone; see history.Op.IsGone.
//   - After all faults were healed, no read saw an acknowledged write that the last read should have seen.
//   - Acknowledged writes contradict each other, as when two compare-and-sets replace the same value.
//
// A write gets one second to become visible before a read is expected to see it. If a node that was not queried
// may still have the write, the verdict's Summary is the more cautious text in the constant [Missing].
//
// The last two cases are also violations of p, and are not checked if p is nil. The verdict is Unknown if p
// cannot decide within the limits, and Valid otherwise.
func Check(
	ctx context.Context, p checker.Keyed, key string, h history.History, nodes []history.NodeID, lim checker.Limits,
) checker.Verdict {
	if core := findGoneAnswer(key, h); core != nil {
		return lossVerdict(key, strings.Join(core.Sentences, " "), core)
	}
	if p == nil {
		return checker.Verdict{Property: propertyName, Key: key, Status: checker.Valid}
	}
	// Check the last read against p. If the read is illegal, but becomes legal when we leave out some
	// acknowledged writes, then those writes were lost.
	l := &lossFinder{ctx: ctx, property: p, key: key, history: h, nodes: nodes, limits: lim}
	switch core := l.find(); {
	case l.doubt:
		return checker.Verdict{
			Property: propertyName, Key: key, Summary: checker.NothingProved,
			Reason: fmt.Sprintf("key %s: whether a change is lost for good could not be judged in the time given",
				history.ShowKey(key)),
		}
	case core == nil:
		return checker.Verdict{Property: propertyName, Key: key, Status: checker.Valid}
	default:
		v := lossVerdict(key, core.Sentences[0], core)
		if len(l.unasked) > 0 {
			v.Summary = Missing
		}
		return v
	}
}

// lossVerdict returns the verdict that acknowledged writes to key are permanently lost.
func lossVerdict(key, reason string, core *checker.Core) checker.Verdict {
	return checker.Verdict{
		Property: propertyName, Key: key, Status: checker.Invalid,
		Summary: lostForGood, Reason: reason, Evidence: core,
	}
}

// findGoneAnswer looks for a reply that says "the stored data is gone". It returns the evidence, or nil. The
// reply counts only if all of the following hold:
//
//   - The request began after all faults had been healed.
//   - Some write had been acknowledged before the request.
//   - No later request succeeded. This rules out a node that had just started and was still loading its data.
func findGoneAnswer(key string, h history.History) *checker.Core {
	healed := lastHeal(h.Faults)
	served := -1 // the position at which the last successful request began
	for _, op := range h.Ops {
		if op.Outcome == history.OK {
			served = max(served, op.Invoke)
		}
	}
	at := slices.IndexFunc(h.Ops, func(op history.Op) bool {
		return op.IsGone() && op.Invoke > healed && op.Complete >= served
	})
	if at < 0 {
		return nil
	}
	answer := h.Ops[at]
	last := lastAcknowledgedWrite(h.Ops, answer.Invoke)
	if last == nil {
		return nil
	}
	sentence := fmt.Sprintf("%s was told that what was stored is gone, with %s; %s had been acknowledged %s.",
		answer.Subject(), describeHealing(h.Faults), last.Subject(),
		textfmt.RelativeTime(answer.Start-last.End, "before"))
	shown := []history.Op{*last, answer}
	return &checker.Core{
		Key: key, Sentences: append([]string{sentence}, describeContext(h, *last, answer)...),
		Culprit: answer, Ops: shown, Named: shown,
		Faults: violation.Touching(h.During(last.Invoke, answer.Invoke), []history.NodeID{last.Node, answer.Node}),
	}
}

// lastHeal returns the position at which the last fault was healed, or -1 if there are no faults.
//
// A fault that cuts nodes off permanently is never healed. lastHeal treats it as healed at the position where
// it begins, because those nodes no longer belong to the cluster.
func lastHeal(faults []history.Span) int {
	healed := -1
	for _, s := range faults {
		if s.Kind == history.CutOffForGood {
			healed = max(healed, s.From)
		} else {
			healed = max(healed, s.To)
		}
	}
	return healed
}

// describeHealing returns a phrase that says how far the cluster recovered. It is "all faults healed", or "a
// majority healed" if some nodes were cut off permanently.
func describeHealing(faults []history.Span) string {
	if slices.ContainsFunc(faults, func(s history.Span) bool { return s.Kind == history.CutOffForGood }) {
		return "a majority healed"
	}
	return "all faults healed"
}

// lastAcknowledgedWrite returns the last acknowledged write that completed before the position `before`, or nil.
func lastAcknowledgedWrite(ops []history.Op, before int) (last *history.Op) {
	for i, op := range ops {
		isLatest := last == nil || op.Complete > last.Complete
		if op.Changed() && op.Complete < before && isLatest {
			last = &ops[i]
		}
	}
	return last
}

// faultsShownMax is how many faults a sentence names.
const faultsShownMax = 3

// describeContext returns sentences about what happened to the cluster between a lost write and the read that
// missed it.
//
// The sentences name the leader change that may have caused the loss (see describeFailover), and the faults
// that were active around that time. A fault is mentioned only if it hit a relevant node: a leader at that
// time, or a node that served the write or the read.
func describeContext(h history.History, write, read history.Op) []string {
	sentences, from, to := describeFailover(h.Leaders, write, read)
	inForce := h.During(from, to)
	nodes := append(leadersDuring(h.Leaders, from, to), write.Node, read.Node)
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	var faults []string
	for _, s := range violation.Touching(inForce, nodes) {
		if s.From < write.Complete {
			faults = append(faults, fmt.Sprintf("%s, begun %s",
				s.Text, textfmt.RelativeTime(write.End-s.Start, "before")))
		} else {
			faults = append(faults, fmt.Sprintf("%s, %s", s.Text, textfmt.RelativeTime(s.Start-write.End, "later")))
		}
	}
	switch {
	case len(faults) > 0:
		return append(sentences, textfmt.Sentence("in force between: "+textfmt.JoinClauses(faults, faultsShownMax)))
	case len(inForce) > 0:
		return append(sentences, violation.Untouched(nodes))
	case len(h.Faults) > 0:
		return append(sentences, "No fault was in force between.")
	default: // there may have been faults that the history doesn't record
		return sentences
	}
}

// leadersDuring returns the nodes that were leader at some point between the positions `from` and `to`. That
// includes the node that was already leader when this period began.
func leadersDuring(leaders []history.LeaderChange, from, to int) []history.NodeID {
	var nodes []history.NodeID
	for i, l := range leaders {
		replacedEarlier := i+1 < len(leaders) && leaders[i+1].Position < from
		if l.Position <= to && !replacedEarlier {
			nodes = append(nodes, l.Node)
		}
	}
	return nodes
}

// describeFailover describes the change of leader that may have caused an acknowledged write to be missing from
// a later read.
//
// It also returns the range of history positions in which to look for related faults. If there was a failover,
// the range lies between the write and the failover. Otherwise it extends from the write to the read.
func describeFailover(leaders []history.LeaderChange, write, read history.Op) (sentences []string, from, to int) {
	next := slices.IndexFunc(leaders, func(l history.LeaderChange) bool { return l.Position > write.Complete })
	if next < 0 {
		next = len(leaders)
	}
	switch {
	case next < len(leaders) && leaders[next].Position < read.Invoke:
		// The leader changed between the write and the read. Describe the first such change.
		l, led := leaders[next], "not known"
		if next > 0 {
			led = string(leaders[next-1].Node)
		}
		text := fmt.Sprintf("The leader was %s; %s took over %s.",
			led, l.Node, textfmt.RelativeTime(l.Time-write.End, "later"))
		return []string{text}, write.Invoke, l.Position
	case next > 1:
		// The leader did not change between the write and the read, so describe the last leader change before the
		// write completed. That one matters because a deposed leader may still acknowledge writes.
		l := leaders[next-1]
		text := fmt.Sprintf("The leader was %s, which had taken over from %s %s.",
			l.Node, leaders[next-2].Node, textfmt.RelativeTime(write.End-l.Time, "before"))
		return []string{text}, l.Position, write.Complete
	case next == 1:
		sentences = []string{fmt.Sprintf("The leader was %s all the time.", leaders[0].Node)}
	}
	return sentences, write.Invoke, read.Invoke
}
