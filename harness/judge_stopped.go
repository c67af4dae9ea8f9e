package harness

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness/expect"
)

// This file keeps a run that was stopped from warning of the things that it did not get to. Only the words change. Such a
// run is never valid, because [harnessHealth] reports the stop.

// earlyStopText is the note of a run that [Test.FailFast] has ended. Earlier releases stored it without its kind.
const earlyStopText = "the run was stopped at the first violation, so what is recorded is only its beginning"

// wasStopped reports whether the run was interrupted, killed, or ended at its first violation.
func (t Test) wasStopped() bool {
	return t.Interrupted || t.Ended.IsZero() || slices.Contains(t.Problems, earlyStopText)
}

// allowForStop returns the verdict of one check on a stopped run, without the warnings and advice that suit only a whole
// run. Every status stays as it is.
func allowForStop(v checker.Verdict) checker.Verdict {
	switch v.Property {
	case replicasProperty, assertionsProperty:
		if warns := v.Status == checker.Valid && v.Kind != checker.Measurement; warns {
			v.Kind, v.Summary = checker.Measurement, "no violation was seen"
			v.Reason = fmt.Sprintf("The run was stopped before the check %q was complete.", v.Property)
		}

	case expect.Name:
		v.Parts = slices.Clone(v.Parts)
		for i, part := range v.Parts {
			v.Parts[i] = withStopAsReason(part)
		}
		v = withStopAsReason(v)
	}
	return v
}

// withStopAsReason replaces the reason of an unknown verdict, which may advise changing a step that was merely cut short.
func withStopAsReason(v checker.Verdict) checker.Verdict {
	if v.Status == checker.Unknown {
		v.Reason, v.Remedy = "the run was stopped before this was decided", ""
	}
	return v
}
