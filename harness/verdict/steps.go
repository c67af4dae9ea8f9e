package verdict

import (
	"slices"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/violation"
	"senkei/harness/record/facts"
	"senkei/harness/record/rundir"
	"senkei/history"
)

// This file finds the operations of a violation that were sent in several steps, such as a compare-and-set that reads a
// version and then writes. The checkers take every operation for atomic. If its steps are not, it can overwrite an update
// that came between them, and a correct store seems to have lost that update.
//
// A proof need not hold that operation, nor the updates that came between its steps. But the reader needs both to tell
// such a mistake in the description from a bug in the store.

const (
	proofOpsMax    = 40 // the operations of a proof that are searched for steps
	stepwiseMax    = 4  // those of them that are added to the facts
	overlappingMax = 4  // the updates that are shown beside an operation, or searched for steps
)

// proofSteps holds the operations of several steps that bear on a violation. No verdict depends on it.
type proofSteps struct {
	inProof []history.Op
	// interleaved is the operation whose steps are the likeliest cause. It is valid only if overlapping is not empty,
	// which holds the updates that may have come between those steps.
	interleaved history.Op
	overlapping []history.Op
}

// findSteps looks in the run's log of requests for operations of several steps: those of v's proof, and the updates that
// overlap an update of the proof. The picture of v must be complete; see [parallel.History.Illustrate].
func (rc *runChecker) findSteps(v checker.Verdict, h *parallel.History) (steps proofSteps) {
	core := checker.CoreOf(v.Evidence)
	if core == nil || v.Status != checker.Invalid || !rc.test.Described {
		return steps
	}

	// A proof may have cut an operation down, or changed its outcome, so take each from the history.
	lookup := h.Lookup()
	byKey := map[string][]history.Op{}
	var proof, neighbours []history.Op
	for _, cited := range slices.Concat(violation.Listed(core), core.Ops) {
		key := cited.In.Key
		if _, isLoaded := byKey[key]; !isLoaded {
			byKey[key], _ = lookup(key) // the checks have reported any error
		}
		at := slices.IndexFunc(byKey[key], func(op history.Op) bool { return op.Invoke == cited.Invoke })
		if cited.ID < 0 || at < 0 || slices.Contains(proof, byKey[key][at]) { // a negative ID stands for the initial state
			continue
		}

		op := byKey[key][at]
		proof = append(proof, op)
		if mayHaveWritten(op) {
			neighbours = append(neighbours, overlappingUpdates(op, byKey[key])...)
		}
		if len(proof) == proofOpsMax {
			break
		}
	}

	candidates := slices.Concat(proof, neighbours)
	requests := rundir.FindRequests(rc.dir.Files().Requests(), violation.Distinct(candidates...))
	for i, op := range candidates {
		if !requests[op.ID].HasSteps() {
			continue
		}
		if i < len(proof) && len(steps.inProof) < stepwiseMax {
			steps.inProof = append(steps.inProof, op)
		}
		if op.Outcome != history.Failed {
			steps.consider(op, overlappingUpdates(op, byKey[op.In.Key]))
		}
	}
	return steps
}

// consider makes op the interleaved operation if it is the first that any update overlaps, or the first that a delete
// overlaps. A delete is the usual reason why a store takes an old version for the current one.
func (s *proofSteps) consider(op history.Op, overlapping []history.Op) {
	isFirstDelete := slices.ContainsFunc(overlapping, isDelete) && !slices.ContainsFunc(s.overlapping, isDelete)
	if len(s.overlapping) == 0 || isFirstDelete {
		s.interleaved, s.overlapping = op, overlapping
	}
}

// addTo adds the operations to f, so that the reports show their requests.
func (s proofSteps) addTo(f *facts.Facts) {
	f.Include("", s.inProof...)
	if len(s.overlapping) > 0 {
		f.Include("", s.interleaved)
		f.Include("overlaps the steps of "+s.interleaved.Request(), s.overlapping...)
	}
}

// overlappingUpdates returns a few of the updates that were open at the same time as op, in the order of invocation.
// recorded holds all operations on its key. If there are too many, it keeps the last delete, and the latest others.
func overlappingUpdates(op history.Op, recorded []history.Op) []history.Op {
	var updates []history.Op
	lastDelete := -1
	for _, other := range recorded {
		if other.ID == op.ID || !mayHaveWritten(other) || endsBefore(other, op) || endsBefore(op, other) {
			continue
		}
		if isDelete(other) {
			lastDelete = len(updates)
		}
		updates = append(updates, other)
	}

	first := max(0, len(updates)-overlappingMax)
	if 0 <= lastDelete && lastDelete < first {
		updates[first] = updates[lastDelete]
	}
	return updates[first:]
}

// endsBefore reports whether a's client had stopped waiting when b began. Positions decide where times are equal, as they
// often are in a simulation. Times decide for an unknown outcome, which by its position overlaps all later operations.
func endsBefore(a, b history.Op) bool { return a.Complete < b.Invoke || a.End < b.Start }

func mayHaveWritten(op history.Op) bool {
	return op.Outcome != history.Failed && !op.In.ReadOnly() && !op.WasReadOnly()
}

func isDelete(op history.Op) bool { return op.In.F == history.Delete }
