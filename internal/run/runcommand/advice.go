package runcommand

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness"
	"senkei/nemesis"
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
	case r.Checks.Kind != checker.ThinEvidence:
		return fallbackRemedy(r.Checks)
	case len(r.Missed) > 0: // a longer run may skip the step too
		return "See below why the run skipped a step. If it only lacked time, run longer."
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

// Untried names what the run of t on real nodes has left untested, such as "power cuts" or "3 of 20 scenes".
func Untried(t harness.Test) []string {
	var untried []string
	for _, kind := range []struct{ name, plural string }{
		{"partition", "partitions"}, {"power", "power cuts"}, {"crash", "crash points"},
	} {
		if !slices.Contains(t.Nemesis, kind.name) {
			untried = append(untried, kind.plural)
		}
	}

	scenes := nemesis.Scenes()
	unplayed := slices.DeleteFunc(slices.Clone(scenes), func(m nemesis.Mix) bool { return slices.Contains(t.Played, m.Name) })
	if len(unplayed) > 0 {
		untried = append(untried, fmt.Sprintf("%d of %d scenes", len(unplayed), len(scenes)))
	}
	return append(untried, "other workloads")
}
