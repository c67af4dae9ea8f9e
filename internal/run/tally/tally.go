// Package tally gives the verdict on many runs. Hunts, seed sweeps, matrices and campaigns add their runs to a [Tally],
// and take their exit code, their JUnit cases and their warnings from it.
//
// The first of these rules that applies decides:
//
//  1. A violation in any run makes the whole invalid, even if the work failed or was interrupted afterwards.
//  2. An undecided run makes it unknown.
//  3. So does a series in which more than a quarter of the runs were inconclusive.
//  4. So does a gap: work that was required, and not done.
//  5. Otherwise it is valid.
//
// A run whose failures are all known counts as neither violated nor undecided.
//
// A series is a set of runs that can stand in for each other, such as the seeds of one test. So 2 inconclusive seeds
// among 8 of a store pass, but 2 among 4 do not, however many runs of other stores there are.
//
// A tally only grows. A retry is one more run, and does not replace the first.
package tally

import (
	"fmt"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
)

// Counts counts runs by their [Outcome]. The remaining runs passed.
type Counts struct {
	Runs, Violated, Undecided, Inconclusive, Known int
}

func (c Counts) plus(d Counts) Counts {
	return Counts{c.Runs + d.Runs, c.Violated + d.Violated, c.Undecided + d.Undecided, c.Inconclusive + d.Inconclusive, c.Known + d.Known}
}

// String describes the runs that did not pass, as in "none failed, 2 undecided".
func (c Counts) String() string {
	text := "none failed"
	if c.Violated > 0 {
		text = textfmt.Number(c.Violated) + " failed"
	}
	if c.Known > 0 {
		text += fmt.Sprintf(" in a new way, %s in a known way", textfmt.Number(c.Known))
	}
	if c.Undecided > 0 {
		text += fmt.Sprintf(", %s undecided", textfmt.Number(c.Undecided))
	}
	if c.Inconclusive > 0 {
		text += fmt.Sprintf(", %s tested too little to prove anything", textfmt.Number(c.Inconclusive))
	}
	return text
}

// Tally accumulates runs. Its verdict does not depend on their order. The zero value is an empty tally, which is
// valid until the caller adds a run or a gap. It is not safe for concurrent use.
type Tally struct {
	Known signature.Known // must be set before a run is described

	described []Run
	series    map[string]Counts
	gaps      []string
	warnings  map[string]Warning // by topic
}

// Add adds one run of the named series, with the notes of its result.
func (t *Tally) Add(series string, o Outcome, notes ...string) {
	t.AddCounts(series, o.counts(1))
	// The other runs are reported one by one, and their notes make sense only there.
	if o == Passed || o == Inconclusive {
		t.addNotes(notes)
	}
}

// AddCounts adds runs that were counted elsewhere, such as in a shard of a campaign.
func (t *Tally) AddCounts(series string, c Counts) {
	if t.series == nil {
		t.series = map[string]Counts{}
	}
	t.series[series] = t.series[series].plus(c)
}

// AddGap records that required work was not done. The reason is a clause, such as "3 shards are missing".
func (t *Tally) AddGap(format string, args ...any) {
	t.gaps = append(t.gaps, fmt.Sprintf(format, args...))
}

// Series returns the counts of each series, by name.
func (t *Tally) Series() map[string]Counts { return maps.Clone(t.series) }

// Total returns the counts of all runs.
func (t *Tally) Total() (sum Counts) {
	for _, c := range t.series {
		sum = sum.plus(c)
	}
	return sum
}

// Tolerates reports whether the runs of a series that have the outcome o allow a valid verdict.
func (t *Tally) Tolerates(series string, o Outcome) bool {
	c := t.series[series]
	return o == Passed || o == Known || o == Inconclusive && 4*c.Inconclusive <= c.Runs
}

// Verdict returns the verdict on all runs. If it is unknown, its Reason lists every cause.
func (t *Tally) Verdict() checker.Verdict {
	total := t.Total()
	v := checker.Verdict{Summary: fmt.Sprintf("%s, %s", textfmt.Count(total.Runs, "run"), total)}
	switch doubts := t.doubts(); {
	case total.Violated > 0:
		v.Status = checker.Invalid
	case len(doubts) > 0:
		v.Reason = textfmt.JoinClauses(doubts, doubtsMax)
	default:
		v.Status = checker.Valid
	}
	return v
}

// doubtsMax bounds the clauses of a verdict's reason.
const doubtsMax = 5

func (t *Tally) doubts() (clauses []string) {
	if n := t.Total().Undecided; n > 0 {
		clauses = append(clauses, textfmt.Count(n, "run")+" stayed undecided")
	}
	for _, name := range slices.Sorted(maps.Keys(t.series)) {
		if c := t.series[name]; !t.Tolerates(name, Inconclusive) {
			runs := textfmt.Count(c.Runs, "run")
			if name != "" {
				runs += " of " + name
			}
			clauses = append(clauses, fmt.Sprintf("%s of %s tested too little", textfmt.Number(c.Inconclusive), runs))
		}
	}
	return append(clauses, t.gaps...)
}

// ExitCode returns the exit code of the verdict.
func (t *Tally) ExitCode() int { return t.Verdict().Status.ExitCode() }

// Abort records that err, if it is not nil, ended the work early. It returns the error that the command should fail
// with, once it has reported its runs. That is nil after a violation, which outranks err, and err becomes a warning.
func (t *Tally) Abort(err error) error {
	if err == nil {
		return nil
	}
	t.AddGap("an error ended the work early")
	if t.Total().Violated == 0 {
		return err
	}
	t.AddWarning(Warning{Text: "The work ended early: " + err.Error()})
	return nil
}
