package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"time"
)

// This file repeats the searches for bugs on several ranges of seeds. The time of a single search is close to
// exponentially distributed, so it says little about whether one build of Senkei is faster than another.

// rangesResult holds the searches for some bugs in their affected versions.
type rangesResult struct {
	FirstSeeds []uint      `json:"first_seeds"`
	Rows       []rangesRow `json:"rows"`
}

// rangesRow holds the searches for one bug, one for each first seed.
type rangesRow struct {
	Bug      string       `json:"bug"`
	Outcomes []bugOutcome `json:"outcomes"`
}

// searchRanges searches the affected version of each bug once from each of b.firstSeeds.
func (b *bugBench) searchRanges(ctx context.Context, bugs []fixedBug) (rangesResult, error) {
	result := rangesResult{FirstSeeds: b.firstSeeds}
	for _, bug := range bugs {
		if bug.signature == "" { // nothing would identify it
			continue
		}

		row := rangesRow{Bug: bug.String()}
		for _, first := range b.firstSeeds {
			outcome, err := b.search(ctx, bug, bug.affected, uint64(first))
			if err != nil {
				return rangesResult{}, fmt.Errorf("%s: %w", row.Bug, err)
			}
			row.Outcomes = append(row.Outcomes, outcome)
		}
		result.Rows = append(result.Rows, row)
	}
	return result, nil
}

func (r rangesResult) print(w io.Writer) {
	fmt.Fprint(w, "| bug |")
	for _, first := range r.FirstSeeds {
		fmt.Fprintf(w, " from seed %d |", first)
	}
	fmt.Fprintf(w, " geometric mean |\n|---|%s---|\n", strings.Repeat("---|", len(r.FirstSeeds)))

	var all []bugOutcome
	for _, row := range r.Rows {
		fmt.Fprintf(w, "| %s |", row.Bug)
		for _, outcome := range row.Outcomes {
			fmt.Fprintf(w, " %s |", meanTime(outcome))
		}
		fmt.Fprintf(w, " %s |\n", meanTime(row.Outcomes...))
		all = append(all, row.Outcomes...)
	}
	fmt.Fprintf(w, "| **all** |%s **%s** |\n", strings.Repeat(" |", len(r.FirstSeeds)), meanTime(all...))
}

// meanTime returns the geometric mean of the times that some searches took. A search that found nothing counts with the
// time that it has had, which makes the mean a lower bound.
func meanTime(outcomes ...bugOutcome) string {
	if len(outcomes) == 0 {
		return "not tried"
	}

	var sumOfLogs float64
	bound := ""
	for _, o := range outcomes {
		var took time.Duration
		if o.Found != nil {
			took = o.Found.CPU
		} else {
			took, bound = o.Searched, "over "
		}
		sumOfLogs += math.Log(took.Seconds())
	}
	return fmt.Sprintf("%s%.0f s", bound, math.Exp(sumOfLogs/float64(len(outcomes))))
}
