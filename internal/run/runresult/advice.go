package runresult

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness"
	"senkei/nemesis"
)

// This file says what to do after a run that found no violation.

// FallbackRemedy returns advice for an undecided run whose checks give none, and "" for any other run.
func FallbackRemedy(checks checker.Verdict) string {
	switch {
	case checks.Status != checker.Unknown || checks.Remedy != "":
		return ""
	case checks.Kind == checker.Interrupted:
		return "Repeat the run, and let it end."
	case checks.Kind == checker.ThinEvidence:
		return "Run longer, or with a higher --rate."
	default:
		return "Look for the cause in the report and in the nodes' logs, then repeat the run."
	}
}

// RunRemedy is like [FallbackRemedy], but points to skipped steps, which a longer run may skip too.
func RunRemedy(r harness.Result) string {
	remedy := FallbackRemedy(r.Checks)
	if remedy != "" && r.Checks.Kind == checker.ThinEvidence && len(r.Missed) > 0 {
		return "See below why the run skipped a step. If it only lacked time, run longer."
	}
	return remedy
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
