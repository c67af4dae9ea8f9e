// Package durability detects the permanent loss of acknowledged writes, which is worse than a stale
// read.
//
// [Replicas.Check] tests whether a key's acknowledged writes survive until all faults are healed.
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
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

const (
	propertyName = "durability"
	lostForGood  = "acknowledged writes are lost for good"
	// Missing is the Summary that [Replicas.Check] reports when it cannot be sure that a loss is permanent. That happens
	// if the final read lacks an acknowledged write, but some node was not queried and might still have the
	// write. It is also the Summary if [Replicas] suggests that the write has survived, although no read returned it.
	Missing = "acknowledged writes are missing at the end"
	// conflicting is the Summary if no order includes all acknowledged writes, whatever the reads found.
	conflicting = "acknowledged writes contradict each other"
	// arrivedLate is the Summary if a read after the final one found the writes.
	arrivedLate = "acknowledged writes became visible too late"
)

// Replicas describes the copies of a store's data, and the freedom that its promise gives them.
type Replicas struct {
	Nodes []history.NodeID // the nodes that may hold a copy
	// Lag is how long a write may take to become visible, or 0 if the store promises that it is visible at once. A
	// write that reads miss before that time is over is only [checker.MissingAtEnd].
	Lag time.Duration
	// Unordered is set if the store need not order the writes of different processes by real time. Writes that
	// contradict each other are then no loss.
	Unordered bool
	// Later holds the operations on the key that followed the history, in order. They are not checked, but a write
	// that one of them finds is not lost. It is [checker.MissingAtEnd] if Lag is set. Otherwise the final
	// read was merely stale.
	Later []history.Op
	// RefusesUpdates is set if the store acknowledged none of the updates that followed the history. It may then have
	// a write without having applied it, so the explanation does not call that write lost.
	RefusesUpdates bool
}

// Check reports whether acknowledged writes to one key were lost. h holds the key's operations, and all faults
// and leader changes of the run. p is the object's consistency property. If r.Unordered is set, p may be nil for
// registers and lists.
//
// The verdict is Invalid, with a checker.Core as Evidence, in these cases:
//
//   - After all faults were healed, a node answered that its data is gone; see history.Op.IsGone.
//   - After all faults were healed, no read saw an acknowledged write that the last read should have seen.
//   - Acknowledged writes contradict each other, as when two compare-and-sets replace the same value.
//
// A write gets one second to become visible before a read is expected to see it. If a node that was not queried
// may still have the write, the verdict's Kind is [checker.MissingAtEnd] instead of [checker.LostForGood].
//
// The last two cases are also violations of p, and are not checked if p is nil. The verdict is Unknown if p
// cannot decide within the limits, and Valid otherwise.
func (r Replicas) Check(
	ctx context.Context, p checker.Keyed, key string, h history.History, lim checker.Limits,
) checker.Verdict {
	if core := findGoneAnswer(key, h, r.Nodes); core != nil {
		return lossVerdict(key, strings.Join(core.Sentences, " "), core)
	}
	if p == nil && !r.Unordered {
		return checker.Verdict{Property: propertyName, Key: key, Status: checker.Valid}
	}
	// Check the last read against p. If the read is illegal, but becomes legal when we leave out some
	// acknowledged writes, then those writes were lost.
	l := &lossFinder{Replicas: r, ctx: ctx, property: p, key: key, history: h, limits: lim}
	switch core := l.find(); {
	case l.doubt:
		return checker.Verdict{
			Property: propertyName, Key: key, Summary: checker.SummaryUnknown,
			Reason: fmt.Sprintf("key %s: whether a change is lost for good could not be checked in the time given",
				history.ShowKey(key)),
		}
	case core == nil, l.wasFound && r.Lag == 0: // in the second case, the final read was stale, which p reports
		return checker.Verdict{Property: propertyName, Key: key, Status: checker.Valid}
	default:
		v := lossVerdict(key, core.Sentences[0], core)
		switch {
		case core.Loss == nil:
			v.Summary = conflicting
		case l.wasFound:
			v.Kind, v.Summary = checker.MissingAtEnd, arrivedLate
		case len(l.unasked) > 0:
			v.Kind, v.Summary = checker.MissingAtEnd, Missing
		case l.arrival != nil, r.RefusesUpdates:
			// The kind stays, because callers excuse the other one if replicas may lag.
			v.Summary, core.Loss.MayHaveSurvived = Missing, true
		}
		return v
	}
}

// lossVerdict returns the verdict that acknowledged writes to key are permanently lost.
func lossVerdict(key, reason string, core *checker.Core) checker.Verdict {
	return checker.Verdict{
		Property: propertyName, Key: key, Status: checker.Invalid, Kind: checker.LostForGood,
		Summary: lostForGood, Reason: reason, Evidence: core,
	}
}

// findGoneAnswer looks for a reply that says "the stored data is gone". It returns the evidence, or nil. The
// reply counts only if all of the following hold:
//
//   - The request began after all faults had been healed.
//   - Some write had been acknowledged before the request.
//   - No later request succeeded. This rules out a node that had just started and was still loading its data.
func findGoneAnswer(key string, h history.History, nodes []history.NodeID) *checker.Core {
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
	g := gap{write: *last, seen: *last, missed: answer}
	for _, op := range h.Ops { // a node that serves the key still has its data
		if op.Outcome == history.OK && op.Invoke > g.seen.Invoke && op.Complete < answer.Invoke {
			g.seen = op
		}
	}
	if i := slices.IndexFunc(h.Ops[:at], func(op history.Op) bool { return op.IsGone() && op.Invoke > g.seen.Complete }); i >= 0 {
		g.missed = h.Ops[i]
	}

	shown := []history.Op{*last, answer}
	return &checker.Core{
		Key: key, Sentences: append(g.describeGone(h.Faults, answer), g.describeCauses(h, nodes, answer)...),
		Culprit: answer, Ops: shown, Named: shown, Loss: g.loss(),
		Faults: violation.Touching(h.During(last.Invoke, g.missed.Invoke), []history.NodeID{last.Node, answer.Node}),
	}
}

// describeGone returns sentences about a key that disappeared in g. The first names the operations of g, and no others.
// answer is the reply that came after the faults were healed.
func (g gap) describeGone(faults []history.FaultInterval, answer history.Op) []string {
	healed := describeHealing(faults)
	headline := g.missed.Subject() + " was told that what was stored is gone"
	if g.missed.ID == answer.ID {
		headline += ", " + healed
	}
	headline += fmt.Sprintf("; %s had been acknowledged %s",
		g.write.Subject(), textfmt.RelativeTime(g.missed.Start-g.write.End, "before"))
	if g.wasSeen() {
		headline += fmt.Sprintf(", and %s had succeeded since", g.seen.Subject())
	}

	sentences := []string{headline + "."}
	if g.missed.ID != answer.ID {
		sentences = append(sentences, textfmt.Sentence(fmt.Sprintf("%s, %s%s was told the same",
			healed, answer.Subject(), g.at(answer.Start))))
	}
	return sentences
}

// lastHeal returns the position at which the last fault was healed, or -1 if there are no faults.
//
// A fault that cuts nodes off permanently is never healed. lastHeal treats it as healed at the position where
// it begins, because those nodes no longer belong to the cluster.
func lastHeal(faults []history.FaultInterval) int {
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

// describeHealing returns a phrase that says how far the cluster recovered. Only a majority did if some nodes
// were cut off permanently.
func describeHealing(faults []history.FaultInterval) string {
	if len(faults) == 0 {
		return "in the end"
	}
	if slices.ContainsFunc(faults, func(s history.FaultInterval) bool { return s.Kind == history.CutOffForGood }) {
		return "with a majority healed"
	}
	return "with all faults healed"
}

// lastAcknowledgedWrite returns the last acknowledged write that completed before the position "before", or nil.
func lastAcknowledgedWrite(ops []history.Op, before int) (last *history.Op) {
	for i, op := range ops {
		isLatest := last == nil || op.Complete > last.Complete
		if op.Changed() && op.Complete < before && isLatest {
			last = &ops[i]
		}
	}
	return last
}
