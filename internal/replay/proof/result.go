package proof

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
	"senkei/nemesis"
)

// Result is the outcome of a [FixCheck]. Its JSON is part of the output of "senkei replay --json".
type Result struct {
	Tries       []Try `json:"tries"`
	Repeat      *Try  `json:"recorded_seed,omitempty"`
	Samples     []Try `json:"scenario_samples,omitempty"`
	Places      []Try `json:"places,omitempty"` // not part of the rate; see places.go
	Interrupted bool  `json:"interrupted,omitempty"`
	// IsMeasurement is set if there was no other build to compare with. Before is then the new baseline.
	IsMeasurement  bool           `json:"measurement"`
	Before         record.Replays `json:"before"`
	Now            record.Replays `json:"now"`
	Warnings       []string       `json:"warnings,omitempty"`
	IsVerbatim     bool           `json:"-"` // the tries have repeated recorded operations
	Bug            string         `json:"-"` // see [FixCheck.Bug]
	MeasureCommand string         `json:"-"` // set if the fix check began with a [FixCheck.Outdated] baseline

	failure        string
	isFailingBuild bool
	faults         nemesis.Schedule
	fired          firings // in the tries that Now.Tries counts
	untriedPlaces  string  // a sentence, if Places is incomplete
}

// all returns the tries, the samples and the places, and last the try of the recorded seed unless that passed.
func (r *Result) all() []Try {
	all := slices.Concat(r.Tries, r.Samples, r.Places)
	if r.Repeat != nil && r.Repeat.Outcome != tally.Passed {
		all = append(all, *r.Repeat)
	}
	return all
}

// Tally adds up the tries as runs. Its verdict says nothing about a fix.
func (r *Result) Tally() *tally.Tally {
	t := &tally.Tally{}
	for _, try := range r.all() {
		if !try.IsKnown {
			t.Add("the replay", try.Outcome)
		}
	}
	if r.Interrupted {
		t.AddGap("the replay was interrupted")
	}
	return t
}

// isComparison reports whether there is a baseline, and the failure has not come back on a fresh seed.
func (r *Result) isComparison() bool { return !r.IsMeasurement && r.Now.Found == 0 }

// worstCase returns the counts of the tries, with those that may hide the failure as failures.
func (r *Result) worstCase() record.Replays {
	hidden := hiddenTries(r.Before, r.Now)
	return record.Replays{Tries: r.Now.Tries + hidden, Found: r.Now.Found + hidden}
}

// Luck returns the chance of so good a result without a fix. It is 1 if a try failed, or there is no baseline.
//
// The failure must have become rarer both among the tries that could tell, and among all tries; see triesNeeded.
func (r *Result) Luck() float64 {
	if !r.isComparison() {
		return 1
	}

	worst := r.worstCase()
	amongAll := Luck(amongAllTries(r.Before), record.Replays{Tries: r.Now.Total(), Found: worst.Found})
	return max(Luck(r.Before, r.Now), Luck(r.Before, worst), amongAll)
}

// RateBound returns the highest rate of the failure that the tries do not rule out, with 95% confidence.
func (r *Result) RateBound() float64 { return rateBound(r.worstCase()) }

// MayHideFailure reports whether the tries that were inconclusive or failed in other ways have risen enough to account for the
// missing failures. The limit on luck is the stricter one, because the baseline's share of such tries is only an estimate.
func (r *Result) MayHideFailure() bool {
	if !r.isComparison() || r.Now.Tries < r.PassesNeeded() || r.Now.Total() < r.TriesNeeded() {
		return false
	}
	return hiddenTries(r.Before, r.Now) > 0 && r.Luck() > luckWanted
}

// Verdict is valid if the fix is confirmed. If it is unknown, its Reason says why.
func (r *Result) Verdict() checker.Verdict {
	cameBack := slices.ContainsFunc(r.all(), func(t Try) bool { return t.CameBack })
	switch {
	case cameBack && r.IsMeasurement:
		return checker.Verdict{Status: checker.Invalid, Summary: "this build has the failure"}
	case cameBack:
		return checker.Verdict{Status: checker.Invalid, Summary: "the failure is not fixed"}
	case r.Tally().Total().Violated > 0:
		return checker.Verdict{Status: checker.Invalid, Summary: "the scenario fails in another way"}
	}
	if doubt := r.doubt(); doubt != "" {
		return checker.Verdict{Summary: "no fix is confirmed", Reason: doubt}
	}
	return checker.Verdict{Status: checker.Valid, Summary: "the fix is confirmed for this scenario"}
}

// doubt says why tries without a violation confirm no fix. It returns "" if they do.
func (r *Result) doubt() string {
	switch undecided := r.Tally().Total().Undecided; {
	case r.Interrupted:
		return "The replay was interrupted."
	case undecided > 0:
		return textfmt.Count(undecided, "run") + " stayed undecided."
	case r.IsOutdated():
		return "Another version of Senkei measured the scenario's rate, under other rules. " +
			"On the build without the fix, find the failure again and save it, or measure it again with: " + r.MeasureCommand
	case r.LacksAttack():
		return cmp.Or(r.untriedPlaces, r.missingStep())
	case r.IsMostlyInconclusive():
		return strings.TrimSpace("Too many runs tested too little: the store hardly served, or the faults did not apply. " +
			r.missingStep())
	case r.isFailingBuild:
		return "This is the build that failed."
	case r.Bug != "":
		return fmt.Sprintf("The bug %s is still built in, so the scenario has only missed it.", r.Bug)
	case r.IsMeasurement && r.IsVerbatim:
		return "The rate of the failing build is not known for the recorded operations."
	case r.IsMeasurement:
		return "The rate of the failing build is not known."
	case r.Now.Tries < r.PassesNeeded():
		return fmt.Sprintf("A confirmation takes %s passes.", textfmt.Number(r.PassesNeeded()))
	case r.Now.Total() < r.TriesNeeded():
		return fmt.Sprintf("A confirmation takes %s tries.", textfmt.Number(r.TriesNeeded()))
	case r.MayHideFailure():
		return "More runs than before tested too little or failed in a known way, and they may hide the failure."
	}
	return ""
}

// IsOutdated reports whether the scenario has only a [FixCheck.Outdated] baseline.
func (r *Result) IsOutdated() bool { return r.MeasureCommand != "" && r.Before.Found == 0 }

// LacksAttack reports whether there were enough passes for a confirmation, but they did not repeat the baseline's attack.
func (r *Result) LacksAttack() bool {
	return cmp.Or(r.untriedPlaces, r.missingStep()) != "" && r.Now.Tries >= r.PassesNeeded()
}

// PassesNeeded returns how many passes confirm a fix against the baseline.
func (r *Result) PassesNeeded() int { return passesNeeded(r.Before, luckMax) }

// TriesNeeded returns how many tries a confirmation takes, with those that do not pass. It exceeds
// [Result.PassesNeeded] only if the baseline has such tries.
func (r *Result) TriesNeeded() int { return triesNeeded(r.Before, luckMax) }

// TriesAdvised returns a number of tries that is likely to confirm a fix, if as large a share of them passes as now.
func (r *Result) TriesAdvised() int {
	tries := max(r.TriesNeeded(), r.PassesNeeded()*r.Now.Total()/max(1, r.Now.Tries))
	return min(TriesMax, tries*4/3)
}

// IsMostlyInconclusive reports whether the share of inconclusive tries exceeds that of the baseline by more than a quarter.
func (r *Result) IsMostlyInconclusive() bool {
	share := func(c record.Replays) float64 {
		return float64(c.Inconclusive) / float64(max(1, c.Inconclusive+c.Tries))
	}
	return share(r.Now) > share(r.Before)+0.25
}

// String gives the counts. They account for every try, but not for the recorded seed and the samples.
func (r *Result) String() string {
	var text string
	switch {
	case r.failure == "":
		return fmt.Sprintf("%d of %d tries found a violation.", r.Tally().Total().Violated, len(r.Tries))
	case r.IsMeasurement:
		text = r.Now.String()
	default:
		failed := "failed"
		if r.Before.Other+r.Now.Other > 0 {
			failed = "failed this way"
		}
		text = fmt.Sprintf("%d of %d %s before, %d of %d now%s.",
			r.Before.Found, r.Before.Total(), failed, r.Now.Found, r.Now.Total(), r.Now.Breakdown())
	}

	switch relapse := slices.IndexFunc(r.Places, func(t Try) bool { return t.CameBack }); {
	case relapse >= 0:
		text += fmt.Sprintf(" But it comes back with the fault at %s.", r.Places[relapse].Place)
	case r.Repeat != nil && r.Repeat.CameBack && r.Now.Found == 0:
		text += " But the recorded seed still fails."
	case r.isComparison() && r.Now.Tries > 0 && !r.LacksAttack():
		text += fmt.Sprintf(" A rate of up to %s is not ruled out, at %.0f%% confidence. The chance that this is luck is %s.",
			formatRate(r.RateBound()), 100*boundConfidence, formatChance(r.Luck()))
	}
	return text
}

// withoutFailure returns the tries that have the outcome o, and no signature.
func (r *Result) withoutFailure(o tally.Outcome) []Try {
	return slices.DeleteFunc(r.all(), func(t Try) bool { return t.Outcome != o || t.Signature != "" })
}

// reasonRunesMax bounds the reason of a try, which may quote logs.
const reasonRunesMax = 300

// Doubts returns a line on the tries that had no verdict, and one on those that tested too little. Each line gives
// the reason of one such try, and where to find it.
func (r *Result) Doubts() (lines []string) {
	for _, kind := range []struct {
		outcome tally.Outcome
		verb    string
	}{{tally.Undecided, "had no verdict"}, {tally.Inconclusive, "tested too little"}} {
		tries := r.withoutFailure(kind.outcome)
		if len(tries) == 0 {
			continue
		}

		example := tries[max(0, slices.IndexFunc(tries, func(t Try) bool { return t.Dir != "" }))]
		name := cmp.Or(string(example.Dir), fmt.Sprint("seed ", example.Seed))
		reason := textfmt.Abridge(strings.Join(strings.Fields(example.Reason), " "), reasonRunesMax)
		lines = append(lines, fmt.Sprintf("%s %s. For example, %s: %s", textfmt.Count(len(tries), "run"), kind.verb, name, reason))
	}
	return lines
}

// OtherFailures returns a line for each signature but the recorded one. The runs that are no tries get lines of their own.
func (r *Result) OtherFailures() []string {
	tries := "on fresh seeds"
	if !slices.ContainsFunc(r.Tries, func(t Try) bool { return t.Seed != 0 }) {
		tries = "of the recorded operations"
	}

	lines := slices.Concat(r.otherFailuresOf(r.Tries, tries), r.otherFailuresOf(r.Samples, "that chose the scenario"),
		r.otherFailuresOf(r.Places, "at other places in a function"))
	if r.Repeat != nil {
		lines = append(lines, r.otherFailuresOf([]Try{*r.Repeat}, "on the recorded seed")...)
	}
	return lines
}

// otherFailuresOf implements OtherFailures for one group of runs, which the qualifier describes.
func (r *Result) otherFailuresOf(runs []Try, qualifier string) (lines []string) {
	counts := map[string]int{}
	for _, try := range runs {
		switch {
		case try.IsKnown:
			counts["a known way: "+try.Signature]++
		case r.failure != "" && try.Signature != "" && !try.CameBack:
			counts["another way: "+try.Signature]++
		}
	}
	for _, way := range slices.Sorted(maps.Keys(counts)) {
		lines = append(lines, fmt.Sprintf("%s %s failed in %s", textfmt.Count(counts[way], "run"), qualifier, way))
	}
	return lines
}

// Unlisted returns the lines that a file of known failures lacks to cover the other failures of all runs.
func (r *Result) Unlisted() (lines []string) {
	for _, try := range r.all() {
		lines = append(lines, try.unlisted...)
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// OtherExample returns the kept try of the most frequent other failure that is not known, or nil if there is none.
func (r *Result) OtherExample() (example *Try) {
	counts := map[string]int{}
	for _, try := range r.Tries {
		counts[try.Signature]++
	}

	for _, try := range r.Tries {
		isCandidate := try.Dir != "" && len(try.unlisted) > 0
		if isCandidate && (example == nil || counts[try.Signature] > counts[example.Signature]) {
			example = &try
		}
	}
	return example
}

// Example returns the gravest try, or nil if all have passed. Among equals, it prefers one that was kept.
func (r *Result) Example() *Try {
	var gravest *Try
	for _, try := range r.all() {
		if try.Outcome == tally.Passed || try.IsKnown {
			continue
		}
		if gravest == nil || try.gravity() > gravest.gravity() {
			gravest = &try
		}
	}
	return gravest
}

func (t Try) gravity() int {
	gravity := 2 * slices.Index([]tally.Outcome{tally.Inconclusive, tally.Undecided, tally.Violated}, t.Outcome)
	if t.CameBack {
		gravity = 6
	}
	if t.Dir != "" {
		gravity++
	}
	return gravity
}
