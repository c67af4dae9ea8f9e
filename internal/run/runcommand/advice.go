package runcommand

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
)

// This file says what to do after a run that found no violation.

// SearchRemedy returns advice for an undecided run among many, or "" if there is none. It names no setting of the load,
// which the search has chosen itself.
func SearchRemedy(r harness.Result) string {
	if r.Checks.Status != checker.Unknown {
		return r.Checks.Remedy.Advice()
	}
	return cmp.Or(descriptionRemedy(r), r.Checks.Remedy.Advice(), fallbackRemedy(r.Checks))
}

// RunRemedy returns advice for a single undecided run, besides that of its checks, and "" for any other run.
func RunRemedy(r harness.Result) string {
	switch remedy := descriptionRemedy(r); {
	case r.Checks.Status != checker.Unknown:
		return ""
	case remedy != "" || r.Checks.Remedy != "":
		return remedy
	case r.Checks.Kind != checker.InsufficientCoverage:
		return fallbackRemedy(r.Checks)
	case len(r.Missed) > 0: // a longer run may skip the step too
		return "See below why the run skipped a step. If it only lacked time, run longer."
	case r.Counts.Failed+r.Counts.Unknown > 0: // more requests may only fail in the same way
		return "Look up the errors in the report. If they are not the cause, run longer, or with a higher --rate."
	}
	return "Run longer, or with a higher --rate."
}

// descriptionRemedy returns advice for a run of a described store in which no operation succeeded, or "".
func descriptionRemedy(r harness.Result) string {
	if r.CheckDescription == "" || r.Checks.Kind == checker.Interrupted {
		return ""
	}
	return "To see why nothing succeeded, run: " + r.CheckDescription
}

// fallbackRemedy returns advice for an undecided run whose checks give none.
func fallbackRemedy(checks checker.Verdict) string {
	if checks.Kind == checker.Interrupted {
		return "Repeat the run, and let it end."
	}
	return "Look for the cause in the report and in the nodes' logs, then repeat the run."
}

// CommandWith returns the user's command with the given flags in place of those that they contradict, and without its seed.
func CommandWith(flags *pflag.FlagSet, changes []string) string {
	nameOf := func(arg string) string {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		return name
	}

	dropped := []string{"seed"}
	if slices.Contains(changes, record.DefaultRunFlag) {
		dropped = append(dropped, "time")
	}
	for _, change := range changes {
		switch name := nameOf(change); name {
		case "set": // each sets another variable
		case "profile":
			dropped = append(dropped, name, "nemesis", "schedule")
		default:
			dropped = append(dropped, name)
		}
	}

	kept := slices.DeleteFunc(Args(flags), func(arg string) bool {
		return !flags.Changed(nameOf(arg)) || slices.Contains(dropped, nameOf(arg))
	})
	return cmdline.Senkei("run").Args(kept...).Args(changes...).String()
}
