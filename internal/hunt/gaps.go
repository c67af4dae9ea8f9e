package hunt

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// This file has the rules by which a hunt without a violation is unknown, beyond those of package tally. Each adds a gap
// to the tally: work that was required, and not done.
//
// A run is inconclusive if it shows nothing wrong but proves nothing: too few operations succeeded, or its faults had no effect.

// inconclusiveTriesMin is the number of inconclusive tries from which they are no longer put down to chance.
const inconclusiveTriesMin = 2

// alwaysInconclusive reports whether there were at least two tries, and each of them was inconclusive.
func alwaysInconclusive(tries tally.Counts) bool {
	return tries.Runs >= inconclusiveTriesMin && tries.Inconclusive == tries.Runs
}

// addGaps tells the tally what the hunt has left untested.
func (h *Hunt) addGaps() {
	h.warnOfImpossibleFamilies()
	h.warnOfUndecidedSwaps()
	if h.bypass != "" {
		h.tally.AddGap("the hunt stopped, because network faults do not work here: %s. "+
			"To hunt without them, add --skip partition,delay", h.bypass)
		return
	}
	h.addInconclusiveGaps()

	// After an undecided run, more time would not help.
	if h.tally.Total().Undecided == 0 {
		h.addFamilyGap()
	}
}

// warnOfUndecidedSwaps points to the likely cause of such a run. Stale addresses often leave some nodes serving, and the
// run's own verdict cannot tell that from a change of roles.
func (h *Hunt) warnOfUndecidedSwaps() {
	for _, a := range h.attacks {
		if a.swapsAddresses && a.Status == Undecided {
			h.tally.AddWarning(tally.Warning{Text: a.Name + " stayed undecided. If nodes stopped serving in that run, " +
				"check that the store looks its peers up again when their IP addresses change."})
		}
	}
}

// addInconclusiveGaps makes the hunt unknown if an attack was tried at least twice and was always inconclusive. In a simulation, this
// applies to each workload. The tally would overlook that, as long as those tries are a small share of all runs.
func (h *Hunt) addInconclusiveGaps() {
	if !h.tally.Tolerates("", tally.Inconclusive) {
		return // so many runs were inconclusive that the tally says so itself
	}

	subjects := h.subjects.Series()
	for _, name := range slices.Sorted(maps.Keys(subjects)) {
		if alwaysInconclusive(subjects[name]) {
			h.tally.AddGap("every try of %s tested too little", name)
		}
	}
}

// addFamilyGap makes the hunt unknown if it has not played each possible [family], or no attack at all. It names the
// budget that the hunt needs, unless the attacks are inconclusive, which more time would not change.
func (h *Hunt) addFamilyGap() {
	subjects := h.subjects.Series()
	keepsStarving := func(a *Attack) bool { return subjects[a.subject()].Inconclusive >= inconclusiveTriesMin }

	var missing []string
	isHopeless := alwaysInconclusive(h.tally.Total())
	for _, f := range h.missingFamilies() {
		missing = append(missing, f.name)
		isHopeless = isHopeless || slices.ContainsFunc(h.members(f), keepsStarving)
	}
	unplayed := cmp.Or(textfmt.Enumerate(missing), "any attack")

	switch {
	case isHopeless:
		h.tally.AddGap("the hunt failed to play %s", unplayed)
	case len(missing) > 0 || !slices.ContainsFunc(h.attacks, (*Attack).wasPlayed):
		// Each family may take a run of its own, and the runs so far may have been shortened to fit the budget.
		runs := max(len(missing), 1)
		took := h.Budget() - h.TimeLeft()
		needed := max(took, h.Budget()) + time.Duration(runs)*2*h.longestRun + reserve
		h.tally.AddGap("the hunt has yet to play %s in full, and needs about --budget %.0fm for that",
			unplayed, math.Ceil(needed.Minutes()))
	}
}
