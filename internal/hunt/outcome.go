package hunt

import (
	"fmt"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// This file counts the runs of a hunt, real or simulated, and sums them up.

// Outcome is the result of a hunt.
type Outcome struct {
	tally.Report
	Attacks []*Attack `json:"attacks"`
	// Run is the run that found the violation, or else an undecided run that keeps the hunt from being valid.
	// It is empty if there is neither, or if the run could not be kept.
	Run    harness.Dir     `json:"run,omitempty"`
	Result *harness.Result `json:"result,omitempty"`
	Tally  *tally.Tally    `json:"-"`
	// JournalRuns counts the runs on disks with a journal, to which the hunt changed after a violation that only POSIX
	// allows.
	JournalRuns int `json:"journal_runs,omitempty"`
	// StopReason is a clause that says why the hunt ended before its budget did. It is empty if the reason is a violation
	// or an error.
	StopReason string `json:"stop_reason,omitempty"`
	// SummarizesStop is set if the summary gives that reason, as the cause of an unknown verdict.
	SummarizesStop bool `json:"-"`
	// Shrinking says whether to shrink Run. It is nil if there is nothing to shrink.
	Shrinking *Shrinking `json:"-"`

	runTime time.Duration // how long Run took, with its start and its checks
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

// count adds a run to the tally, and returns its outcome given the known failures. If isExample is set, the run has been
// kept. If the outcome is a violation, the caller must pass it to [Hunt.noteViolation].
func (h *Hunt) count(run tally.Run, e example, isExample bool) tally.Outcome {
	run.Failures = e.result.Failures
	run.Reason = tally.Reason(e.result.Checks)
	run.Replay = e.result.Replay
	if isExample {
		run.Dir = string(e.dir)
		h.examples[run.Seed] = e
	}

	hasChangedDisks := h.disk != h.Setup.Disk
	if hasChangedDisks && e.disk == h.disk {
		h.journalRuns++
	}

	notes := tally.Notes(e.result.Checks, e.result.SearchWarnings())
	if run.Outcome == tally.Inconclusive && len(e.result.Missed) > 0 {
		notes = append(notes, "A fault was not applied: "+e.result.Missed[0])
	}
	return h.tally.AddRun(run, notes...)
}

// admitExample reports whether a run is the first of one of its groups. It must be called once for each run.
func (h *Hunt) admitExample(o tally.Outcome, r harness.Result) bool {
	return o != tally.Passed && h.admitted[o].Admit(h.Known, r.Failures, 1)
}

// conclude returns the outcome of the runs so far.
func (h *Hunt) conclude() Outcome {
	o := Outcome{
		Report: h.tally.Summarize(h.tally.Groups()), Attacks: h.attacks, Tally: &h.tally, JournalRuns: h.journalRuns,
		StopReason: h.stopReason,
	}
	o.Skipped = h.Setup.Skip

	// The first group is the gravest, so its example explains the verdict.
	if len(o.Groups) > 0 && o.Groups[0].Outcome != tally.Known {
		if e, ok := h.examples[o.Groups[0].Example.Seed]; ok {
			o.Run = e.dir
			o.Result = &e.result
			o.runTime = e.took
		}
	}

	o.Summary = h.summarize(o)
	return o
}

// summarize returns the sentence that follows the verdict.
func (h *Hunt) summarize(o Outcome) string {
	total := h.tally.Total()
	endedAtViolation := !h.KeepGoing && total.Violated > 0
	if endedAtViolation && o.Result != nil && o.Groups[0].IsExplained() {
		return o.Result.Checks.Summary
	}

	summary := fmt.Sprintf("played %s in %s", o.Coverage(), textfmt.Count(total.Runs, "run"))
	if o.Status == checker.Invalid || total.Known > 0 {
		summary += ": " + tally.Counts{Violated: total.Violated, Undecided: total.Undecided, Known: total.Known}.String()
	} else {
		summary += ", and found no violation"
	}

	switch v := h.tally.Verdict(); {
	case v.Status == checker.Unknown:
		summary += ", but " + v.Reason
		if o.Result != nil {
			summary += ". The first such run: " + o.Groups[0].Example.Reason
		}
	case total.Inconclusive > 0:
		summary += fmt.Sprintf("; %d of the runs tested too little to prove anything", total.Inconclusive)
	}
	return summary
}
