package verdict

import (
	"fmt"
	"iter"
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
)

// This file keeps a run that was stopped from warning of the things that it did not get to. Only the words change, and no
// status does. Such a run is never valid, because [harnessHealth] reports the stop.

// ifStopped makes a check reword its verdict on a run that was stopped.
func ifStopped(reword func(checker.Verdict) checker.Verdict, build RunProperty) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		p, err := build(r)
		if scanned, ok := p.(checker.Scanned); ok && wasStopped(r.Test) {
			p = checker.Scanned{Scanner: rewordedScanner{scanned.Scanner, reword}}
		}
		return p, err
	}
}

type rewordedScanner struct {
	checker.Scanner
	reword func(checker.Verdict) checker.Verdict
}

func (s rewordedScanner) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	return s.reword(s.Scanner.Scan(keys, faults))
}

// stoppedSubject marks the verdict of a check that passed, but only as far as the run went.
const stoppedSubject = "stopped"

// withoutStoppedChecks returns the verdict on a run without those parts, which a table of checks would show as valid.
func withoutStoppedChecks(run checker.Verdict) checker.Verdict {
	run.Parts = slices.DeleteFunc(slices.Clone(run.Parts), func(v checker.Verdict) bool {
		return v.Status == checker.Valid && v.Subject == stoppedSubject
	})
	return run
}

// dropWarning turns the warning of a check that passed into a detail. It suits a check that needs the end of the run.
func dropWarning(v checker.Verdict) checker.Verdict {
	if v.Status == checker.Valid && v.Kind != checker.Measurement {
		v.Kind, v.Subject, v.Summary = checker.Measurement, stoppedSubject, "no violation was seen"
		v.Reason = fmt.Sprintf("The run was stopped before the check %q was complete.", v.Property)
	}
	return v
}

// dropAdvice replaces the reasons of an unknown verdict and its unknown parts, which may advise changing a step that was
// merely cut short.
func dropAdvice(v checker.Verdict) checker.Verdict {
	if v.Status == checker.Unknown {
		v.Reason, v.Remedy = "the run was stopped before this was decided", ""
	}

	v.Parts = slices.Clone(v.Parts)
	for i, part := range v.Parts {
		v.Parts[i] = dropAdvice(part)
	}
	return v
}

// wasStopped reports whether the run was interrupted, killed, or ended at its first violation.
func wasStopped(t record.Record) bool {
	isEarlyStop := func(n record.Note) bool { return n.Kind == record.EarlyStopNote }
	return t.Interrupted || t.Ended.IsZero() || slices.ContainsFunc(t.NoteKinds, isEarlyStop)
}
