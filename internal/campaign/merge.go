package campaign

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// shardOutcomesMax limits how many different outcomes we remember for one piece of work (a shard) that ran more
// than once. We need the outcomes only to notice that they disagree, so any small limit above 1 will do.
const shardOutcomesMax = 3

// Merge combines results, counting each shard once. Neither the order nor the grouping of the arguments
// matters, and repeating a result changes nothing. If a shard has conflicting outcomes, Merge keeps the one
// with the most failures. All results must come from the same campaign and Senkei version.
func Merge(results ...Result) (Result, error) {
	if len(results) == 0 {
		return Result{}, fmt.Errorf("there are no results to merge")
	}
	merged := results[0]
	byNumber := map[int]Done{}
	for _, r := range results {
		if r.Campaign != merged.Campaign || r.ID != merged.ID || r.Shards != merged.Shards {
			return Result{}, fmt.Errorf("results of %s (%s) and of %s (%s): merge only results of one campaign",
				merged.Campaign, merged.ID, r.Campaign, r.ID)
		}
		if r.Version != merged.Version {
			return Result{}, fmt.Errorf("results of Senkei %s and of %s: one campaign needs one version",
				merged.Version, r.Version)
		}
		for _, d := range r.Done {
			other, twice := byNumber[d.Number]
			d.OutcomeHashes = d.outcomeHashes()
			if twice {
				d = mergeOutcomes(d, other)
			}
			byNumber[d.Number] = d
		}
	}
	merged.Done = slices.SortedFunc(maps.Values(byNumber), func(a, b Done) int {
		return cmp.Compare(a.Number, b.Number)
	})
	return merged, nil
}

// outcomeHashes returns a hash of each distinct outcome that has been reported for this shard. A shard can
// have several outcomes if it ran more than once, for example after a retry. The list is sorted, and has at
// most shardOutcomesMax entries.
func (d Done) outcomeHashes() []string {
	all := slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(d.OutcomeHashes), d.Facts.digest()))))
	return all[:min(len(all), shardOutcomesMax)]
}

// mergeOutcomes combines two reports for a shard that ran more than once. It keeps the worse outcome, so that
// no failure is hidden. It also keeps the hashes of both outcomes, so that the summary can point out that
// they disagree.
//
// mergeOutcomes must be commutative, associative and idempotent, because [Merge] promises that the order,
// grouping and repetition of its arguments do not matter.
func mergeOutcomes(a, b Done) Done {
	hashes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.OutcomeHashes, b.OutcomeHashes))))
	worst := a
	if isWorse(b, a) {
		worst = b
	}
	worst.OutcomeHashes = hashes[:min(len(hashes), shardOutcomesMax)]
	return worst
}

// isWorse reports whether outcome "a" of a shard is worse than outcome b, which normally means that more of
// its runs failed.
func isWorse(a, b Done) bool {
	a.OutcomeHashes, b.OutcomeHashes = nil, nil
	// Break ties by comparing everything else too, so that the choice between two outcomes never depends on
	// which of them came first.
	return cmp.Or(
		cmp.Compare(a.Failed, b.Failed), cmp.Compare(a.Unknown-a.Inconclusive, b.Unknown-b.Inconclusive),
		cmp.Compare(a.Unknown, b.Unknown), cmp.Compare(a.Runs, b.Runs),
		bytes.Compare(encode(a.Facts), encode(b.Facts)), bytes.Compare(encode(a.Cost), encode(b.Cost)),
	) > 0
}
