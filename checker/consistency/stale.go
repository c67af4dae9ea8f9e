package consistency

import (
	"context"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
)

// StaleReads relaxes p to allow stale reads. Writes must still satisfy p in real time, but a read
// may return a value that was overwritten before it began. The object must have held that value at
// some point before the read completed. A refused compare-and-set counts as a read.
//
// This is checked by moving every read's invocation to the start of the history, so that p may
// linearize the read at any point up to its completion.
func StaleReads(p checker.Keyed) checker.Keyed { return staleReads{p} }

type staleReads struct{ checker.Keyed }

// Initial returns the initial values that the wrapped property assumes. See checker.InitialOf.
func (s staleReads) Initial() history.Initial { return checker.InitialOf(s.Keyed) }

// Check checks each key of h. See checker.Keyed.
func (s staleReads) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	return checker.CheckKeys(ctx, s, h, lim)
}

// CheckKey checks one key, allowing stale reads.
//
// It ignores lim.Orders, so a Valid verdict carries no checker.Order. The order that the check finds may
// place a read before the read's real invocation, so it is not a true linearization.
func (s staleReads) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	lim.Orders = false
	v := s.Keyed.CheckKey(ctx, key, history.History{Ops: moveReadsFirst(h.Ops)}, lim)
	if v.Status == checker.Invalid {
		v.Summary = "the history is not linearizable, even where reads may be stale"
	}
	if core := checker.CoreOf(v.Evidence); core != nil {
		v.Evidence = restorePositions(*core, h)
	}
	return v
}

// moveReadsFirst rewrites a history so that a linearizability checker accepts stale reads in it. It makes every
// successful read begin before all other events, so that the checker may place the read at any point up to its
// completion. It drops the reads that did not succeed.
func moveReadsFirst(ops []history.Op) []history.Op {
	type requestAndResult struct {
		in  history.Input
		out history.Output
	}
	first := map[requestAndResult]int{} // index in reads
	var reads, writes []history.Op
	for _, op := range ops {
		switch {
		case !isReadOnly(op):
			writes = append(writes, op)
		case op.Outcome == history.OK:
			// If several reads have the same request and result, checking one of them is enough. All reads are
			// about to be given a start at the beginning of the history, so they will differ only in when they
			// complete. Keep the one that completes first. If the register held its value by then, the later
			// reads are satisfied too.
			same := requestAndResult{op.In, op.Out}
			at, met := first[same]
			if !met {
				first[same] = len(reads)
				reads = append(reads, op)
			} else if op.Complete < reads[at].Complete {
				reads[at] = op
			}
		}
	}
	shift := len(reads)
	for i := range reads {
		reads[i].Invoke, reads[i].Complete = i, reads[i].Complete+shift
	}
	for i := range writes {
		writes[i].Invoke, writes[i].Complete = writes[i].Invoke+shift, history.Shift(writes[i].Complete, shift)
	}
	return append(reads, writes...)
}

// isReadOnly reports whether op cannot have changed the state.
func isReadOnly(op history.Op) bool {
	if op.In.F != history.Txn {
		return op.WasReadOnly()
	}
	for m := range op.In.Value.Micros() {
		if m.F != history.Read {
			return false
		}
	}
	return true
}

// restorePositions returns a copy of c in which the operations have their original positions from h. This is
// needed because c was found in a history that moveReadsFirst had rearranged.
//
// It also fills in the faults that were active around the violation.
func restorePositions(c checker.Core, h history.History) *checker.Core {
	original := map[int]history.Op{}
	for _, op := range h.Ops {
		original[op.ID] = op
	}
	c.Ops = slices.Clone(c.Ops)
	c.Named = slices.Clone(c.Named)
	c.Refused = slices.Clone(c.Refused)
	c.Each(func(op *history.Op) {
		op.Invoke = original[op.ID].Invoke
		if op.Complete != history.Never {
			op.Complete = original[op.ID].Complete
		}
	})
	slices.SortFunc(c.Ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })

	// The explanation may be about later answers than the proof, and its picture omits a write that only dates it.
	drawn := c
	drawn.Picture = violation.Illustrate(&c, nil, func(string) ([]history.Op, error) { return h.Ops, nil })
	shown := violation.Shown(&drawn)
	from := shown.Culprit.Invoke
	for _, op := range shown.Ops {
		from = min(from, op.Complete)
	}
	inForce := h.During(from, shown.Culprit.Complete)
	c.Faults = violation.Touching(inForce, violation.Nodes(&c))
	if len(h.Faults) > 0 {
		c.Sentences = append(slices.Clone(c.Sentences), describeFaults(c, inForce))
	}
	return &c
}

// describeFaults returns a sentence about the faults that were in force between the operations of c. It names
// the last three that hit their nodes.
func describeFaults(c checker.Core, inForce []history.FaultInterval) string {
	const most = 3
	switch {
	case len(inForce) == 0:
		return "No fault was in force at that time."
	case len(c.Faults) == 0:
		return violation.Elsewhere(inForce)
	}
	var faults []string
	for _, f := range c.Faults[max(0, len(c.Faults)-most):] {
		faults = append(faults, f.Text)
	}
	return "In force between these operations: " + strings.Join(faults, "; ") + "."
}
