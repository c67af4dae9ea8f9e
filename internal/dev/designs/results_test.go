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
	cell            cell
	seed            uint64
	verdict, output string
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
	case r.cell.breaksPromise() && r.verdict == invalid:
		return found
	case r.cell.breaksPromise():
		return missed
	case r.verdict == invalid:
		return falseAlarm
	case r.verdict == valid:
		return passed
	}
	return undecided
}

var adviceLine = regexp.MustCompile(`(Not tested|Try more):.*`)

// String returns one line with the verdict, its reason and its advice.
func (r result) String() string {
	lines := strings.Split(verdictLine.FindString(r.output), "\n  ")
	lines = append(lines, adviceLine.FindAllString(r.output, -1)...)
	return fmt.Sprintf("%-11s %s,seed-%d | %s", r.grade(), r.cell, r.seed, strings.Join(lines, " | "))
}

func (r result) details() string {
	return fmt.Sprintf("%s\nrepeat: make test-designs CELLS=%s SEEDS=%d KEEP=store", r.output, r.cell, r.seed)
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

// printTotals prints a row for each defect and each trait of a design, and one for all runs.
func printTotals(results []result) {
	const format = "%-16v %7v %7v %9v %9v %13v\n"
	printRow := func(name string, t totals) {
		fmt.Printf(format, name, t.broken, t.found, t.correct, t.undecided, t.falseAlarms)
	}

	var traits []string
	for _, d := range defects {
		traits = append(traits, d.name)
	}
	traits = slices.Concat(traits, electingDesigns, []string{fixedDesign}, electionTimeouts,
		[]string{"with-leader", "plain", "3-nodes", "5-nodes"})

	byTrait := map[string][]result{}
	for _, r := range results {
		for _, trait := range r.cell.traits() {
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
