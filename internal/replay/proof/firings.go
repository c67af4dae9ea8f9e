package proof

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// A pass says nothing about a step that did not fire. But not every step fires on every seed, even on the failing build.
// So the baseline counts the firings of each step, and the passes must have as many as the failing build would have had in
// the tries that a confirmation takes.
//
// Say that step 1 fired in all of 40 tries, and step 2 in 10 of them. If a confirmation takes 20 passes, step 1 must fire
// in 20 passes, and step 2 in 5.

// firing is one repetition of a step. Both count from 1.
type firing struct{ step, repetition int }

// firings counts how often the steps of a scenario took effect in some tries.
type firings map[firing]int

// add counts a run, given its [harness.Result.Fired].
func (f firings) add(faults nemesis.Schedule, fired []int) {
	repetitions := map[int]int{}
	for _, step := range fired {
		if step < 1 || step > len(faults) {
			continue // the harness has added it
		}

		// The repetitions of an endless step count as one, because their number depends on the store's speed.
		repetitions[step] = min(repetitions[step]+1, max(1, faults[step-1].Times))
		f[firing{step, repetitions[step]}]++
	}
}

func (f firings) sorted() []firing {
	return slices.SortedFunc(maps.Keys(f), func(a, b firing) int { return cmp.Or(a.step-b.step, a.repetition-b.repetition) })
}

const (
	firingFormat = "%d.%d=%d"
	noFirings    = "none" // unlike "", it says that they were counted
)

// String encodes f for [record.Replays.Fired].
func (f firings) String() string {
	var words []string
	for _, k := range f.sorted() {
		words = append(words, fmt.Sprintf(firingFormat, k.step, k.repetition, f[k]))
	}
	return cmp.Or(strings.Join(words, " "), noFirings)
}

// firingsOf returns the firings of a baseline. If it has none that fit the faults, it returns [assumedFirings].
func firingsOf(baseline record.Replays, faults nemesis.Schedule) firings {
	f := firings{}
	if baseline.Fired == noFirings {
		return f
	}
	for word := range strings.SplitSeq(baseline.Fired, " ") {
		var k firing
		var count int
		_, err := fmt.Sscanf(word, firingFormat, &k.step, &k.repetition, &count)
		if err != nil || k.step < 1 || k.step > len(faults) || count < 1 {
			return assumedFirings(baseline.Found, faults)
		}
		f[k] = count
	}
	return f
}

// assumedFirings stands in for the counts that earlier releases did not store. It says that each step fired once in each
// failure. Of a scene it takes only the first fault, because the others may depend on how that went.
func assumedFirings(failures int, faults nemesis.Schedule) firings {
	f := firings{}
	var previous nemesis.Step
	for i, step := range faults {
		continuesScene := step.Scene != "" && step.Scene == previous.Scene && step.At == previous.At
		if step.Fault != nil && !continuesScene && failures > 0 {
			f[firing{i + 1, 1}], previous = failures, step
		}
	}
	return f
}

// missingFiring returns the first firing that was too rare to confirm a fix, and the count that it needs. The count is 0 if
// none is missing.
func (r *Result) missingFiring() (firing, int) {
	if !r.isComparison() {
		return firing{}, 0
	}

	before := firingsOf(r.Before, r.faults)
	for _, k := range before.sorted() {
		needed := before[k] * r.PassesNeeded() / max(1, r.Before.Tries)
		if r.fired[k] < needed {
			return k, needed
		}
	}
	return firing{}, 0
}

// missingStep returns a sentence on [Result.missingFiring] or [Result.missingFailovers], or "".
func (r *Result) missingStep() string {
	k, needed := r.missingFiring()
	if needed == 0 {
		return r.missingFailovers()
	}

	name := describeStep(r.faults, k.step-1)
	if k.repetition > 1 {
		name = fmt.Sprintf("repetition %d of %s", k.repetition, name)
	}
	return fmt.Sprintf("A confirmation takes %s of %s, but the passes had %d.", textfmt.Count(needed, "firing"), name, r.fired[k])
}

// missingFailovers returns a sentence if the faults no longer depose the leader, as after a change to a longer election
// timeout, and otherwise "". Elections vary more than firings do, so half of the baseline's share is enough.
//
// The finer situations are not compared, because a real fix may prevent them.
func (r *Result) missingFailovers() string {
	if !r.isComparison() {
		return ""
	}

	needed := r.Before.Failovers * r.PassesNeeded() / max(1, 2*r.Before.Tries)
	if r.Now.Failovers >= needed {
		return ""
	}
	return fmt.Sprintf("A confirmation takes %s, but the passes had %d. If elections have become slower, make the faults longer.",
		textfmt.Count(needed, "failover"), r.Now.Failovers)
}

// describeStep names the step with the index i, as in "the scenario's step 3 (kill all, at 2s)".
func describeStep(faults nemesis.Schedule, i int) string {
	step := faults[i]
	start := fmt.Sprint("at ", step.At)
	if n := len(step.After); n > 0 {
		start = "after " + string(step.After[n-1])
	}
	return fmt.Sprintf("the scenario's step %d (%v, %s)", i+1, step.Fault, start)
}
