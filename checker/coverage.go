package checker

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Coverage returns a property that checks whether a history contains enough activity to prove anything. The verdict is
// Valid if all of the following hold:
//
//   - Each function in funcs succeeded at least once (see Succeeded).
//   - For each fault kind in faults, some operation was open while such a fault was active.
//   - Two operations on the same key overlapped, and neither of them failed.
//
// Otherwise the verdict is Unknown, and its reason lists everything that is missing. The verdict is never Invalid.
func Coverage(funcs []history.Func, faults []string) Property {
	return Scanned{coverage{funcs: funcs, faults: faults}}
}

type coverage struct {
	funcs  []history.Func
	faults []string
}

func (coverage) Name() string { return "coverage" }

func (c coverage) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) Verdict {
	seen := coverageTally{
		succeeded: map[history.Func]bool{}, failed: map[history.Func]history.Op{}, faultKinds: map[string]bool{},
	}
	for _, ops := range keys {
		seen.add(ops, faults)
		if seen.overlap && len(c.missing(seen, faults)) == 0 {
			break
		}
	}
	missing := c.missing(seen, faults)
	if len(missing) == 0 {
		return Verdict{Property: c.Name(), Status: Valid}
	}
	v := Verdict{Property: c.Name(), Kind: InsufficientCoverage, Summary: SummaryUnknown, Reason: strings.Join(missing, "; ")}
	if seen.lacksOverlap() {
		v.Remedy = MoreOverlap
	}
	return v
}

// Unproven returns the reason why a history is too empty to check: it has no operations, or none of them
// succeeded. It returns "" if the history has a successful operation. The arguments are the history's numbers
// of operations and of successful operations.
func Unproven(operations, succeeded int) string {
	switch {
	case operations == 0:
		return "the history holds no operation, so there is nothing to check"
	case succeeded == 0:
		return "no operation succeeded, so there is nothing to check"
	default:
		return ""
	}
}

// coverageTally records which kinds of activity a history has shown so far: which functions succeeded, which
// faults were active during an operation, and whether any operations overlapped. [Coverage] uses it to decide
// whether the history has enough activity to prove anything.
type coverageTally struct {
	any, overlap bool
	succeeded    map[history.Func]bool
	// For each function (read, write and so on), one operation that ended with an error. The verdict quotes
	// that error. An operation of unknown outcome is preferred to a definite failure, because its error
	// usually says more.
	failed     map[history.Func]history.Op
	faultKinds map[string]bool // kinds of faults in force while an operation was open
}

// add updates the tally with the operations of one key.
func (t *coverageTally) add(ops []history.Op, faults []history.FaultInterval) {
	end := -1
	for i := range ops {
		op := &ops[i]
		t.any = true
		if Succeeded(*op) {
			t.succeeded[op.In.F] = true
		} else if op.Err != "" {
			if sample, ok := t.failed[op.In.F]; !ok || sample.Outcome == history.Failed {
				t.failed[op.In.F] = *op
			}
		}
		if op.Outcome != history.Failed { // only operations that may have taken effect count as overlapping
			t.overlap = t.overlap || op.Invoke < end
			end = max(end, op.Complete)
		}
	}
	for _, f := range faults {
		if !t.faultKinds[f.Kind] {
			t.faultKinds[f.Kind] = slices.ContainsFunc(ops, func(op history.Op) bool { return overlapsFault(op, f) })
		}
	}
}

// lacksOverlap reports whether more load is needed. It does not help if every operation fails.
func (t coverageTally) lacksOverlap() bool { return !t.overlap && len(t.succeeded) > 0 }

// overlapsFault reports whether op was open while the fault f was active. An operation of unknown outcome may take
// effect at any time, but here it counts as open only until its client gives up.
func overlapsFault(op history.Op, f history.FaultInterval) bool {
	f = f.Certain()
	gaveUpBefore := op.Complete == history.Never && op.Ended() && op.End < f.Start
	return op.Invoke <= f.To && op.Complete >= f.From && !gaveUpBefore
}

// missing returns a phrase for each coverage requirement that is not met, such as "no write
// succeeded". "seen" summarizes the operations scanned so far.
func (c coverage) missing(seen coverageTally, faults []history.FaultInterval) []string {
	if !seen.any {
		return []string{"no operation at all"}
	}
	var missing []string
	cause := ""
	for _, f := range c.funcs {
		if seen.succeeded[f] {
			continue
		}
		missing = append(missing, fmt.Sprintf("no %s succeeded", f))
		if op, there := seen.failed[f]; there && cause == "" {
			cause = Cause(op)
		}
	}
	for _, kind := range c.faults {
		switch {
		case seen.faultKinds[kind]:
		case slices.ContainsFunc(faults, func(f history.FaultInterval) bool { return f.Kind == kind }):
			missing = append(missing, fmt.Sprintf("no operation ran during the %s fault", kind))
		default:
			missing = append(missing, fmt.Sprintf("no %s fault took effect", kind))
		}
	}
	if seen.lacksOverlap() {
		missing = append(missing, "no two operations on one key overlapped")
	}
	if cause != "" { // last, because a long reason is shortened in the middle, and an error ends with its cause
		missing = append(missing, cause)
	}
	return missing
}

// causeRunes limits the length, in characters, of the error that Cause quotes. It leaves room for advice
// between two quotations of an answer.
const causeRunes = 700

// Cause returns a sentence that quotes the error with which op ended.
func Cause(op history.Op) string {
	return op.Subject() + " ended with: " + textfmt.Truncate(strings.Join(strings.Fields(op.Err), " "), causeRunes)
}

// Succeeded reports whether op's outcome is OK. A compare-and-set must also have swapped the value.
func Succeeded(op history.Op) bool {
	return op.Outcome == history.OK && (op.In.F != history.CAS || op.Out.Swapped)
}
