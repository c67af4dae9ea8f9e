package campaign

import (
	"cmp"
	"maps"
	"slices"
)

// Status says whether a [Group] of similar failures is new, or also appeared in earlier results of the
// campaign.
type Status string

// The values of Status. Each compares the campaign's current result with its earlier results.
const (
	New   Status = "new"        // never seen before
	Known Status = "known"      // in this result and the previous one
	Back  Status = "back again" // in this result and an earlier one, but not the previous one
	Gone  Status = "gone"       // in an earlier result, but not in this one
)

// Remembered is one row in the result of [Compare]. It holds a group of similar failures, and says whether
// earlier executions of the same tests had those failures too.
type Remembered struct {
	Group
	Status Status
	// Seen is how many times the tests have produced this group of failures. For example, if the same tests ran
	// on five nights, including the latest, and failed this way on three of them, then Seen is 3.
	Seen int
}

// Compare tells new failures from old ones. It compares "now", the summary of a campaign's latest execution,
// with the summaries of earlier executions, which must be sorted oldest first (see ByTime).
//
// It returns the groups of failures in this order: those never seen before (New), those that have reappeared
// (Back), those that the previous execution also found (Known), and those that were not found this time
// (Gone).
//
// If the latest execution is incomplete, a group may be reported as Gone merely because the tests that would
// find it did not run. The caller must warn the user of that.
func Compare(now Summary, earlier ...Summary) []Remembered {
	seen, last := map[string]Remembered{}, map[string]bool{}
	for _, s := range earlier {
		clear(last)
		for _, g := range s.Groups {
			r := seen[g.Key()]
			seen[g.Key()] = Remembered{g, Gone, r.Seen + 1}
			last[g.Key()] = true
		}
	}
	before := maps.Clone(seen)
	for _, g := range now.Groups {
		key := g.Key()
		if _, known := before[key]; !known { // an earlier release may have found it
			key = g.unsignedKey()
		}
		r, known := before[key]
		status := New
		switch {
		case last[key]:
			status = Known
		case known:
			status = Back
		}
		if seen[key].Status == Gone {
			delete(seen, key)
		}
		seen[g.Key()] = Remembered{g, status, r.Seen + 1}
	}
	order := []Status{New, Back, Known, Gone}
	return slices.SortedFunc(maps.Values(seen), func(a, b Remembered) int {
		return cmp.Or(
			cmp.Compare(slices.Index(order, a.Status), slices.Index(order, b.Status)),
			cmp.Compare(a.Key(), b.Key()),
		)
	})
}

// ByTime sorts summaries by their start time, oldest first.
func ByTime(all []Summary) {
	slices.SortStableFunc(all, func(a, b Summary) int { return a.Began.Compare(b.Began) })
}
