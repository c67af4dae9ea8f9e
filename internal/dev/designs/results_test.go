//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The decided verdicts, as senkei prints them.
const (
	valid   = "VALID"
	invalid = "INVALID"
)

type result struct {
	store           store
	seed            uint64
	verdict, output string
	notTested       []omission
}

// An omission is an entry of not_tested in a run's result.json.
type omission struct{ Name, Remedy string }

// isRight reports whether the verdict is the one that the store deserves.
func (r result) isRight() bool {
	switch {
	case r.store.breaksPromise():
		return r.verdict == invalid
	case r.store.mayBeUnknown():
		return r.verdict != invalid
	}
	return r.verdict == valid
}

// hidesDefect reports whether a broken store has passed, and the run names no omission that would explain it.
func (r result) hidesDefect() bool {
	return r.store.breaksPromise() && r.verdict == valid && !slices.ContainsFunc(r.notTested, r.store.isHiddenBy)
}

// A grade compares a verdict with the truth about the store.
type grade string

const (
	found      grade = "found"
	missed     grade = "MISSED"
	passed     grade = "passed"
	undecided  grade = "UNDECIDED"
	falseAlarm grade = "FALSE-ALARM"
)

func (r result) grade() grade {
	switch {
	case r.store.breaksPromise() && r.verdict == invalid:
		return found
	case r.store.breaksPromise():
		return missed
	case r.verdict == invalid:
		return falseAlarm
	case r.isRight():
		return passed
	}
	return undecided
}

var adviceLine = regexp.MustCompile(`(Not tested|Try more):.*`)

// String returns one line with the verdict, its reason and its advice.
func (r result) String() string {
	lines := strings.Split(verdictLine.FindString(r.output), "\n  ")
	lines = append(lines, adviceLine.FindAllString(r.output, -1)...)
	return fmt.Sprintf("%-11s %s,seed-%d | %s", r.grade(), r.store, r.seed, strings.Join(lines, " | "))
}

func (r result) details() string {
	return fmt.Sprintf("%s\nrepeat: %s SEEDS=%d", r.output, r.store.repeatCommand(), r.seed)
}

// totals counts the runs on broken stores and on correct ones.
type totals struct {
	broken, found                   int
	correct, undecided, falseAlarms int
}

func count(results []result) totals {
	grades := map[grade]int{}
	for _, r := range results {
		grades[r.grade()]++
	}

	broken := grades[found] + grades[missed]
	return totals{broken, grades[found], len(results) - broken, grades[undecided], grades[falseAlarm]}
}

// printTotals prints a row for each defect, trait of a design and workload, and one for all runs.
func printTotals(results []result) {
	const format = "%-18v %7v %7v %9v %9v %13v\n"
	printRow := func(name string, t totals) {
		fmt.Printf(format, name, t.broken, t.found, t.correct, t.undecided, t.falseAlarms)
	}

	var traits []string
	for _, d := range drawnDefects {
		traits = append(traits, d.name)
	}
	traits = slices.Concat(traits, electingDesigns, []string{fixedDesign}, electionTimeouts,
		[]string{"with-leader", "plain", "3-nodes", "5-nodes"}, workloads)

	byTrait := map[string][]result{}
	for _, r := range results {
		for _, trait := range append(r.store.cell.traits(), r.store.workload) {
			byTrait[trait] = append(byTrait[trait], r)
		}
	}

	fmt.Printf("\n"+format, "runs", "broken", "found", "correct", "unknown", "false alarms")
	for _, trait := range traits {
		if len(byTrait[trait]) > 0 {
			printRow(trait, count(byTrait[trait]))
		}
	}
	printRow("all", count(results))
}
