package campaignrunner

import (
	"cmp"
	"slices"

	"senkei/harness/record/signature"
	"senkei/internal/campaign"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/tally"
	"senkei/internal/sweep"
	"senkei/node/marks"
)

// This file selects what the verdict on a campaign lists.

// TallyAll returns the tally of a result that is meant to cover its whole campaign. Every shard that it lacks is a gap.
func TallyAll(r campaign.Result, known signature.Known) *tally.Tally {
	return r.Tally(known, r.Shards-len(r.Done))
}

// Findings returns the groups of findings in s, compared with the earlier summaries. The violations come first, and the
// runs that were inconclusive last.
func Findings(s campaign.Summary, known signature.Known, earlier ...campaign.Summary) []campaign.Remembered {
	findings := campaign.Compare(s, earlier...)

	// A comparison is asked for to see every finding, so it keeps the known ones.
	if len(earlier) == 0 {
		findings = slices.DeleteFunc(findings, func(g campaign.Remembered) bool { return known.CoversFirst(g.Failures) })
	}

	gravity := []tally.Outcome{tally.Violated, tally.Undecided, tally.Inconclusive, tally.Passed}
	slices.SortStableFunc(findings, func(a, b campaign.Remembered) int {
		return cmp.Compare(slices.Index(gravity, outcomeOf(a)), slices.Index(gravity, outcomeOf(b)))
	})
	return findings
}

// outcomeOf classifies a finding by its finder: the class of a simulated failure, or the status of a live run.
func outcomeOf(g campaign.Remembered) tally.Outcome {
	if g.Finder == string(matrix.Failed) {
		return tally.Undecided
	}
	return sweep.SeedResult{Class: g.Finder}.Outcome()
}

// UnreachedMarks returns the coverage marks (see package marks) that are compiled into this binary but that
// no shard reached.
func UnreachedMarks(s campaign.Summary) (missing []marks.Mark) {
	for _, m := range marks.All() {
		if s.Marks[m.String()] == 0 {
			missing = append(missing, m)
		}
	}
	return missing
}
