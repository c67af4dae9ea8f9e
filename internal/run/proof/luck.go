package proof

import (
	"fmt"
	"math"
	"sort"

	"senkei/harness"
	"senkei/internal/base/textfmt"
)

const (
	// luckMax is the largest chance of luck that confirms a fix. Senkei itself aims at luckWanted.
	luckMax, luckWanted = 0.01, 0.001
	// passesMin is the fewest passes that confirm a fix. If every try failed before, two passes would be significant,
	// but a change that only halves the rate would often get them.
	passesMin = 10
	// TriesMax bounds the tries of a trial.
	TriesMax = 1_000_000
)

// luck returns the chance that all failures fall among the tries before, and none among so many later ones, if both
// builds fail equally often. This is Fisher's exact test, one-sided, for a table with a zero.
//
// A measurement may stop at its k-th failure, and the later tries may go on until the chance is small. Wherever failure
// k+1 comes, the first k are spread evenly before it, so the chance is exact in that case too.
func luck(before harness.Replays, passes int) float64 {
	chance := 1.0
	for i := range before.Found {
		chance *= float64(before.Tries-i) / float64(before.Tries+passes-i)
	}
	return chance
}

// passesNeeded returns how many passes bring the chance of luck down to the limit.
func passesNeeded(before harness.Replays, limit float64) int {
	return max(passesMin, sort.Search(TriesMax, func(passes int) bool { return luck(before, passes) <= limit }))
}

// formatChance rounds a chance up.
func formatChance(chance float64) string {
	switch {
	case chance < 1e-6:
		return "less than 1 in a million"
	case chance > 0.1:
		return fmt.Sprintf("%.0f%%", math.Ceil(100*chance))
	}
	return "1 in " + textfmt.Number(int(1/chance))
}
