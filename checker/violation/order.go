package violation

import (
	"cmp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
)

// Sort orders verdicts so that the most informative violation comes first. See Compare.
func Sort(verdicts []checker.Verdict, faults []history.FaultInterval) {
	slices.SortStableFunc(verdicts, func(a, b checker.Verdict) int { return Compare(a, b, faults) })
}

// Compare orders verdicts so that the most informative violation comes first. faults lists all faults of the
// run.
//
// A violation that happened without any fault comes first. Next come those in which a fault hit the nodes
// involved, the more directly the earlier, and then those that no fault seems to explain. See faultRelation.
//
// Among equals, staler reads come first: missing a 5 s old write outranks missing a 1 s old write. If there is
// still a tie, the violation that happened earlier comes first.
func Compare(a, b checker.Verdict, faults []history.FaultInterval) int {
	x, y := rankOf(a, faults), rankOf(b, faults)
	return cmp.Or(
		cmp.Compare(x.relation, y.relation),
		cmp.Compare(y.staleness, x.staleness),
		cmp.Compare(x.position, y.position),
	)
}

// Simpler returns copies of the merged verdict v that each explain another key's violation, the shortest proof first. It
// offers only violations of the same kind that have a shorter proof, and that the faults explain as well.
//
// [Compare] leaves the length of a proof out, because the first violation gives a run its signature.
func Simpler(v checker.Verdict, faults []history.FaultInterval) (all []checker.Verdict) {
	if v.Status != checker.Invalid || len(v.Parts) == 0 {
		return nil
	}
	core, ofFirst := checker.CoreOf(v.Evidence), checker.CoreOf(v.Parts[0].Evidence)
	if core == nil || ofFirst == nil || core.Culprit.ID != ofFirst.Culprit.ID {
		return nil
	}

	ledBy := func(lead checker.Verdict, rest ...[]checker.Verdict) checker.Verdict {
		led := v
		led.Reason, led.Evidence = lead.Reason, lead.Evidence
		led.Parts = append([]checker.Verdict{lead}, slices.Concat(rest...)...)
		return led
	}

	first := v.Parts[0]
	if len(first.Parts) > 0 {
		for _, simpler := range Simpler(first, faults) {
			all = append(all, ledBy(simpler, v.Parts[1:]))
		}
		return all
	}

	// A dirty read names an update that was never acknowledged. It stays first, because the summary begins with it.
	if slices.ContainsFunc(core.Named, func(op history.Op) bool { return op.Outcome == history.Unknown }) {
		return nil
	}

	var candidates []int
	lengths, relation := map[int]int{0: proofLength(first)}, rankOf(first, faults).relation
	for i, part := range v.Parts {
		isAlike := part.Status == checker.Invalid && part.Kind == first.Kind && part.Kind != ""
		if !isAlike || rankOf(part, faults).relation != relation {
			continue
		}
		if lengths[i] = proofLength(part); 0 < lengths[i] && lengths[i] < lengths[0] {
			candidates = append(candidates, i)
		}
	}
	slices.SortStableFunc(candidates, func(i, j int) int { return cmp.Compare(lengths[i], lengths[j]) })

	for _, i := range candidates[:min(len(candidates), simplerMax)] {
		all = append(all, ledBy(v.Parts[i], v.Parts[:i], v.Parts[i+1:]))
	}
	return all
}

// simplerMax bounds the results of [Simpler].
const simplerMax = 8

// proofLength returns the number of operations that prove the violation in v. It returns 0 if there is no proof, and for
// a loss, whose picture is always short.
func proofLength(v checker.Verdict) int {
	core := checker.CoreOf(v.Evidence)
	if core == nil || core.Loss != nil {
		return 0
	}
	return len(Shown(core).Ops)
}

// needsNoFault reports whether the violation in v was complete before the run's first fault began, so that no
// fault can have caused it. A violation between two faults does not qualify, because it may be a late effect
// of the earlier fault.
func needsNoFault(v checker.Verdict, faults []history.FaultInterval) bool {
	core := checker.CoreOf(v.Evidence)
	// The faults are sorted by start time, so faults[0] is the earliest.
	return core != nil && (len(faults) == 0 || core.Culprit.Complete < faults[0].From)
}

// faultRelation says whether a fault may have caused a violation, for example because it hit the node that
// served a stale read. [Compare] sorts violations by this value, lowest first.
type faultRelation int

const (
	withoutFault faultRelation = iota // the violation happened before the first fault began
	culpritHit                        // a fault hit the node of the operation that made the history invalid
	proofHit                          // a fault may have hit the node of any operation that shows the violation
	unrelated                         // no fault hit those nodes
	withoutProof                      // the verdict does not say which operations show a violation
)

type rank struct {
	relation  faultRelation
	staleness time.Duration
	position  int // position of the culprit's completion in the history
}

func rankOf(v checker.Verdict, faults []history.FaultInterval) rank {
	core := checker.CoreOf(v.Evidence)
	if core == nil {
		return rank{relation: withoutProof}
	}
	r := rank{relation: unrelated, position: core.Culprit.Complete}
	since := core.Culprit.Invoke
	if previous, ok := predecessor(core); ok {
		r.staleness, since = core.Culprit.Start-previous.End, previous.Complete
	}
	if needsNoFault(v, faults) {
		r.relation = withoutFault
		return r
	}
	nodes := Nodes(core)
	for _, fault := range core.Faults {
		switch {
		case fault.To >= since && Hits(fault, core.Culprit.Node):
			r.relation = culpritHit
		case slices.ContainsFunc(nodes, func(n history.NodeID) bool { return MayHit(fault, n) }):
			r.relation = min(r.relation, proofHit)
		}
	}
	return r
}

// predecessor returns the operation that a wrong result most likely failed to reflect. For a stale read, that
// is the write that the read missed, and the time between the two says how stale the read was.
//
// core.Culprit is the operation with the wrong result. Of the operations in core that completed before it
// began, predecessor picks the latest.
func predecessor(core *checker.Core) (last history.Op, found bool) {
	ops := core.Named
	switch {
	case core.Loss != nil:
		ops = []history.Op{cmp.Or(core.Loss.Onset, core.Loss).Write}
	case len(ops) == 0:
		ops = core.Ops
	}
	for _, op := range ops {
		if op.ID < 0 || op.Complete >= core.Culprit.Invoke {
			continue
		}
		if !found || op.Complete > last.Complete {
			last, found = op, true
		}
	}
	return last, found
}
