package proof

import (
	"fmt"
	"math"
	"sort"

	"senkei/harness/record"
	"senkei/internal/base/textfmt"
)

const (
	// luckMax is the largest chance of luck that confirms a fix. Senkei itself aims at luckWanted.
	luckMax, luckWanted = 0.01, 0.001
	// passesMin is the fewest passes that confirm a fix. If every try failed before, two passes would be significant,
	// but a change that only halves the rate would often get them.
	passesMin = 10
	// boundConfidence is the confidence with which a result bounds the remaining rate of failure.
	boundConfidence = 0.95
	// TriesMax bounds the tries of a fix check.
	TriesMax = 1_000_000
)

// Luck returns the chance that no more than now.Found of all failures fall among the later tries, if both builds fail
// equally often. This is Fisher's exact test, one-sided.
//
// A measurement may stop at its k-th failure, and the later tries may go on until the chance is small. Wherever failure
// k+1 comes, the first k are spread evenly before it, so the chance is exact in that case too.
func Luck(before, now record.Replays) float64 {
	failures, tries := before.Found+now.Found, before.Tries+now.Tries
	chance := 0.0
	for late := max(0, failures-before.Tries); late <= now.Found; late++ {
		chance += math.Exp(logChoose(now.Tries, late) + logChoose(before.Tries, failures-late) - logChoose(tries, failures))
	}
	return min(1, chance)
}

// logChoose returns the logarithm of the number of ways to choose k of n.
func logChoose(n, k int) float64 {
	logFactorial := func(n int) float64 {
		value, _ := math.Lgamma(float64(n + 1))
		return value
	}
	return logFactorial(n) - logFactorial(k) - logFactorial(n-k)
}

// passesNeeded returns how many passes bring the chance of luck down to the limit.
func passesNeeded(before record.Replays, limit float64) int {
	isEnough := func(passes int) bool { return Luck(before, record.Replays{Tries: passes}) <= limit }
	return max(passesMin, sort.Search(TriesMax, isEnough))
}

// triesNeeded returns how many tries of any outcome bring the chance of luck down to the limit, if none has the failure.
//
// Passes alone are not enough. Say that the failure came in 10 of 100 tries, and the other 90 met a second bug. Among the
// tries that could tell, the rate is 10 of 10, which 10 passes would refute. But a change that fixes only the second bug
// leaves a rate as low as 10%, and gets those passes one time in three.
func triesNeeded(before record.Replays, limit float64) int {
	return passesNeeded(amongAllTries(before), limit)
}

// amongAllTries returns counts in which every try without the failure is taken for a pass.
func amongAllTries(c record.Replays) record.Replays {
	return record.Replays{Tries: c.Total(), Found: c.Found}
}

// hiddenTries returns how many of the tries that count neither way may be the failure in another guise. A change that
// turns lost writes into errors makes those runs inconclusive, for example. Such tries are suspect as far as the failing build
// had fewer of them.
//
// If 5 of 100 tries were inconclusive before, and 14 of 80 do now, then 4 were to be expected, and 10 are suspect.
func hiddenTries(before, now record.Replays) int {
	played := func(c record.Replays) float64 { return float64(max(1, c.Total())) }
	rise := func(was, is int) float64 { return max(0, float64(is)-float64(was)*played(now)/played(before)) }
	return int(math.Round(rise(before.Inconclusive, now.Inconclusive) + rise(before.Other, now.Other)))
}

// rateBound returns the highest rate of failure that the counts do not rule out, with the confidence boundConfidence.
// This is the upper limit of Clopper and Pearson: the rate at which so few failures are just too unlikely. For n passes
// without a failure, it is about 3/n.
func rateBound(c record.Replays) float64 {
	const precision = 1e-9
	low, high := 0.0, 1.0
	for high-low > precision {
		rate := (low + high) / 2
		chance := 0.0
		for k := range c.Found + 1 {
			chance += math.Exp(logChoose(c.Tries, k) + float64(k)*math.Log(rate) + float64(c.Tries-k)*math.Log1p(-rate))
		}
		if chance > 1-boundConfidence {
			low = rate
		} else {
			high = rate
		}
	}
	return high
}

// formatRate rounds a rate up.
func formatRate(rate float64) string {
	if rate < 0.01 {
		return "1 in " + textfmt.Number(int(1/rate))
	}
	return fmt.Sprintf("%.0f%%", math.Ceil(100*rate))
}

// formatChance rounds a chance up.
func formatChance(chance float64) string {
	const roundingError = 1e-6 // of the logarithms
	switch {
	case chance < 1e-6:
		return "less than 1 in a million"
	case chance > 0.1:
		return fmt.Sprintf("%.0f%%", math.Ceil(100*chance))
	}
	return "1 in " + textfmt.Number(int(1/chance+roundingError))
}
