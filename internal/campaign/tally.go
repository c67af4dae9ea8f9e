package campaign

import (
	"maps"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// This file stores a shard's tally in its result, and adds those up again. The verdict is therefore the same however
// the runs were divided into shards.

// SetTally records the runs that t has counted.
func (d *Done) SetTally(t *tally.Tally) {
	total := t.Total()
	d.Runs = total.Runs
	d.Failed = total.Violated
	d.Unknown = total.Undecided + total.Inconclusive
	d.Inconclusive = total.Inconclusive
	d.Warnings = map[string]int{}
	warnings := t.Warnings()
	for _, w := range warnings[:min(len(warnings), warningsMax)] {
		d.Warnings[textfmt.Abridge(w.Text, textRunes)] += w.Runs
	}
	if !d.Live {
		return
	}
	d.Combinations = map[string]SeedCounts{}
	series := t.Series()
	for _, name := range slices.Sorted(maps.Keys(series)) {
		c := series[name]
		if fitsName(name) && len(d.Combinations) < combinationsMax {
			d.Combinations[name] = SeedCounts{Runs: c.Runs, Inconclusive: c.Inconclusive}
		} else {
			d.Inconclusive -= c.Inconclusive // without their combination, nothing can make up for them
		}
	}
}

// Tally adds up the runs of r, and sets aside the failures with the known signatures. missing counts the shards that are
// required, but have no result.
func (r Result) Tally(known []string, missing int) *tally.Tally {
	t := &tally.Tally{Known: known}
	canaryMissed := false
	disputed := 0
	for _, d := range r.Done {
		if d.isDisputed() {
			disputed++
		}
		if d.Canary {
			canaryMissed = d.Failed == 0
		} else {
			d.addTo(t)
		}
	}
	addGaps(t, canaryMissed, missing, disputed)
	return t
}

// isDisputed reports whether the shard should be deterministic, but gave several outcomes.
func (d Done) isDisputed() bool { return len(d.OutcomeHashes) > 1 && !d.Live }

func (d Done) addTo(t *tally.Tally) {
	rest := tally.Counts{Runs: d.Runs, Violated: d.Failed, Undecided: d.Unknown - d.Inconclusive, Inconclusive: d.Inconclusive}
	for name, c := range d.Combinations {
		t.AddCounts(name, tally.Counts{Runs: c.Runs, Inconclusive: c.Inconclusive})
		rest.Runs -= c.Runs
		rest.Inconclusive -= c.Inconclusive
	}
	t.AddCounts(d.Part, rest)
	left := map[tally.Outcome]int{tally.Violated: rest.Violated, tally.Undecided: rest.Undecided}
	for _, f := range d.Findings {
		run := tally.Run{
			Series: d.Part, Outcome: tally.Undecided, Failures: f.Failures, Copies: f.Runs - 1,
			Name: f.Place, Reason: f.Text, Dir: d.Kept[f.Key()], Replay: f.Replay,
		}
		if f.Failures.First().IsViolation() {
			run.Outcome = tally.Violated
		}
		if len(f.Seeds) > 0 {
			run.Seed = f.Seeds[0]
		}
		// A result is untrusted, and must not set aside more runs than it has counted.
		if len(f.Failures) > 0 && f.Runs <= left[run.Outcome] {
			left[run.Outcome] -= f.Runs
			t.Describe(run)
		}
	}
	for text, runs := range d.Warnings {
		t.AddWarning(tally.WarningOfNote(text, runs))
	}
}

func addGaps(t *tally.Tally, canaryMissed bool, missing, disputed int) {
	if canaryMissed {
		t.AddGap("the canary was not found")
	}
	if missing > 0 {
		t.AddGap("%s gave no result", textfmt.Count(missing, "shard"))
	}
	if disputed > 0 {
		t.AddGap("%s gave conflicting results", textfmt.Count(disputed, "shard"))
	}
}
