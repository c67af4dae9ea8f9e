package experiment

import (
	"slices"

	"senkei/harness/record/signature"
)

// Target is a recorded failure that other runs are compared with. [Target.Match] is the one rule for "the same failure".
type Target struct {
	// Line is the failure's signature as text. A scenario's file has only that. It is empty if there is no failure.
	Line string
	// Known lists the other failures that the user knows of.
	Known signature.Known

	signature signature.Signature // zero if only Line is known
	original  signature.Failures  // all failures of the recorded run
}

// NewTarget returns the target of a run with the given failures: the first that is not known, or else the first.
func NewTarget(failures signature.Failures, known signature.Known) Target {
	return Target{Known: known, original: failures}.MovedTo(known.Target(failures))
}

// MovedTo returns t with s as its failure.
func (t Target) MovedTo(s signature.Signature) Target {
	t.Line = s.String()
	t.signature = s
	return t
}

// IsZero reports whether there is no failure to look for.
func (t Target) IsZero() bool { return t.Line == "" }

// Signature returns the failure. It is zero if the target was read from a scenario's file.
func (t Target) Signature() signature.Signature { return t.signature }

// Likeness says how closely the failure of one run resembles that of another. Each value implies the lower ones, so a
// policy asks for the least that it needs.
type Likeness int

const (
	// Unlike means that the run does not have the failure.
	Unlike Likeness = iota

	// SameSymptom is the failure after any kind of crash. That is enough for a branch of the recorded run, which has
	// the same cause, but loses its later faults.
	SameSymptom

	// SameFailure is the failure in any guise that the same bug can give it by chance. For example, a power cut also
	// broke a journal's order. That is enough to show that a bug is still there.
	SameFailure

	// SameOrGraver is the very failure, or the failure after a milder crash. Only such a run is as good a witness of
	// the bug as the recorded one.
	SameOrGraver
)

// Match returns the failure that resembles the target most, and how closely it does.
//
// Say that the target is "node: panic: apply, after a power cut". Then these are the results:
//
//	node: panic: apply, after a power cut                               SameOrGraver
//	node: panic: apply, after a kill                                    SameOrGraver, unless it is known
//	node: panic: apply, after a power cut that broke a journal's order  SameFailure
//	node: panic: apply, after a disk loss                               SameSymptom
//	node: panic: compact, after a power cut                             Unlike
func (t Target) Match(failures signature.Failures) (signature.Failure, Likeness) {
	if t.IsZero() {
		return signature.Failure{}, Unlike
	}
	if f, found := t.Known.Recurrence(failures, t.Line); found {
		return f, SameOrGraver
	}
	if f, found := failures.Find(t.Line); found {
		return f, SameFailure
	}
	if t.signature.IsZero() {
		return signature.Failure{}, Unlike
	}

	// A run that was stopped at a stale read could not yet show whether the write was lost.
	if f, found := firstWith(failures, func(one signature.Failures) bool { return one.Repeats(t.signature, t.original) }); found {
		return f, SameFailure
	}
	if f, found := firstWith(failures, func(one signature.Failures) bool { return one.HasSymptom(t.signature) }); found {
		return f, SameSymptom
	}
	return signature.Failure{}, Unlike
}

// firstWith returns the first failure that passes a test for lists of failures.
func firstWith(failures signature.Failures, test func(signature.Failures) bool) (_ signature.Failure, found bool) {
	i := slices.IndexFunc(failures, func(f signature.Failure) bool { return test(signature.Failures{f}) })
	if i < 0 {
		return signature.Failure{}, false
	}
	return failures[i], true
}

// IsIn reports whether a run has the target, with at least the given likeness.
func (t Target) IsIn(run *Run, least Likeness) bool {
	_, likeness := t.Match(run.Result.Failures)
	return likeness >= least
}
