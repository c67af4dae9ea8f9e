package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/textfmt"
	"senkei/internal/batch/tally"
)

// This file counts the runs of a hunt, real or simulated, and tells the tally what the hunt has left out.

// Outcome is the result of a hunt.
type Outcome struct {
	tally.Report
	Attacks []*Attack `json:"attacks"`
	// Run is the run that found the violation, or else an undecided run that keeps the hunt from being valid.
	// It is empty if there is neither, or if the run could not be kept.
	Run     harness.Dir     `json:"run,omitempty"`
	Result  *harness.Result `json:"result,omitempty"`
	RunTime time.Duration   `json:"-"` // how long Run took, with its start and its checks
	Tally   *tally.Tally    `json:"-"`
	// JournalRuns counts the runs on disks with a journal, to which the hunt changed after a violation that only POSIX
	// allows.
	JournalRuns int `json:"journal_runs,omitempty"`
}

// Coverage says how many of the possible attacks were played, as in "18 of 29 attacks".
func (o Outcome) Coverage() string {
	count := map[Status]int{}
	for _, a := range o.Attacks {
		count[a.Status]++
	}
	return fmt.Sprintf("%d of %s", count[Played], textfmt.Count(len(o.Attacks)-count[Impossible]-count[Skipped], "attack"))
}

// example is a run that may stand for its group.
type example struct {
	dir    harness.Dir
	result harness.Result
	took   time.Duration
	disk   string // see harness.Test.Disk
}

// count adds a run to the tally, and returns its outcome given the known failures.
func (h *Hunt) count(run tally.Run, e example, isExample bool) tally.Outcome {
	notes := tally.Notes(e.result.Checks, e.result.Warnings())
	if run.Outcome == tally.Starved && len(e.result.Missed) > 0 {
		notes = append(notes, "A fault was not applied: "+e.result.Missed[0])
	}
	run.Failures = e.result.Failures
	run.Reason = tally.Reason(e.result.Checks)
	run.Replay = e.result.Replay
	if h.examples == nil {
		h.examples = map[uint64]example{}
	}
	if isExample {
		run.Dir = string(e.dir)
		h.examples[run.Seed] = e
	}

	outcome := h.tally.AddRun(run, notes...)
	if h.setAside > 0 && e.disk == harness.JournalDisk {
		h.journalRuns++
	}
	if outcome == tally.Violated && h.setsAside(e.result) {
		h.setAside++
		h.Setup.Disk = harness.JournalDisk
		h.Progress("only POSIX allows that violation, so the hunt goes on with --disk journal")
	}
	return outcome
}

// needsExample reports whether a run is the first of one of its groups. It must be asked once for each run.
func (h *Hunt) needsExample(o tally.Outcome, r harness.Result) bool {
	return o != tally.Passed && h.admitted[o].Admit(h.Known, r.Failures, 1)
}

// addGaps tells the tally about the required attacks that were not played in the time that the hunt took.
func (h *Hunt) addGaps(took time.Duration) {
	h.warnOfImpossibleFamilies()
	subjects := h.subjects.Series()
	// A fruitless attack or workload may be too small a share of the runs for the tally to notice.
	for _, name := range slices.Sorted(maps.Keys(subjects)) {
		if c := subjects[name]; c.Starved >= 2 && c.Starved == c.Runs && h.tally.Tolerates("", tally.Starved) {
			h.tally.AddGap("every try of %s tested too little", name)
		}
	}
	if h.tally.Total().Undecided > 0 {
		return // more time would not help
	}
	var missing []string
	isHopeless := false
	starvedTwice := func(a *Attack) bool { return subjects[a.subject()].Starved >= 2 }
	for _, f := range h.missingFamilies() {
		missing = append(missing, f.name)
		isHopeless = isHopeless || slices.ContainsFunc(h.members(f), starvedTwice)
	}
	if total := h.tally.Total(); isHopeless || total.Starved >= 2 && total.Starved == total.Runs {
		h.tally.AddGap("the hunt failed to play %s", cmp.Or(textfmt.Enumerate(missing), "any attack"))
		return
	}
	if len(missing) == 0 && !slices.ContainsFunc(h.attacks, (*Attack).wasPlayed) {
		missing = []string{"any attack"}
	}
	if len(missing) == 0 {
		return
	}
	// Each family may take a run of its own, and the runs so far may have been shortened to fit the budget.
	needed := max(took, time.Duration(h.Setup.Time)) + time.Duration(len(missing))*2*h.longestRun + reserve
	h.tally.AddGap("the hunt has yet to play %s, and needs about --budget %.0fm for that",
		textfmt.Enumerate(missing), math.Ceil(needed.Minutes()))
}

// conclude returns the outcome of the runs so far.
func (h *Hunt) conclude() Outcome {
	v := h.tally.Verdict()
	o := Outcome{Report: h.tally.Summarize(h.tally.Groups()), Attacks: h.attacks, Tally: &h.tally}
	o.JournalRuns = h.journalRuns
	o.Skipped = h.Setup.Skip
	if len(o.Groups) > 0 && o.Groups[0].Outcome != tally.Known {
		if e, ok := h.examples[o.Groups[0].Example.Seed]; ok {
			o.Run = e.dir
			o.Result = &e.result
			o.RunTime = e.took
		}
	}
	total := h.tally.Total()
	o.Summary = fmt.Sprintf("played %s in %s", o.Coverage(), textfmt.Count(total.Runs, "run"))
	if o.Status == checker.Invalid || total.Known > 0 {
		o.Summary += ": " + tally.Counts{Violated: total.Violated, Undecided: total.Undecided, Known: total.Known}.String()
	} else {
		o.Summary += ", and found no violation"
	}
	switch {
	case !h.KeepGoing && total.Violated > 0 && o.Result != nil && o.Groups[0].IsExplained():
		o.Summary = o.Result.Checks.Summary
	case v.Status == checker.Unknown:
		o.Summary += ", but " + v.Reason
		if o.Result != nil {
			o.Summary += ". The first such run: " + o.Groups[0].Example.Reason
		}
	case total.Starved > 0:
		o.Summary += fmt.Sprintf("; %d of the runs tested too little to prove anything", total.Starved)
	}
	return o
}
