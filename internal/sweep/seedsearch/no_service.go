package seedsearch

import (
	"fmt"

	"senkei/checker"
)

// This file ends a sweep whose cluster starts, but never serves. Its description is then wrong, or does not fit simulated
// hosts, and further seeds would only show the same.

// servicesTried is how many runs without a success make a sweep give up.
const servicesTried = 4

// serviceWatch follows the first runs of a sweep, until one has served.
type serviceWatch struct {
	isOver bool // a run has served, or the sweep has given up
	// failed has an entry for each run that has ended, by its position in the sweep. It is true if the run counts
	// against the store.
	failed map[uint64]bool
}

// watchService takes note of a run, and reports whether the sweep should give up. It then says so in r.Untested.
func (s *sweeper) watchService(r *SeedRun) (givesUp bool) {
	counts := r.Result.Counts
	hasNoSuccess := counts.Total() > 0 && counts.OK == 0
	if hasNoSuccess {
		r.Untested = nil // whatever the seed drew, it was not the reason
	}

	// A single node has no peers to reach, so it may serve where the described cluster cannot.
	w := &s.service
	isDescribed := len(r.Spec.Test.Nodes) == s.Setup.NodeCount
	w.isOver = w.isOver || isDescribed && counts.OK > 0
	if w.isOver {
		return false
	}

	// A violation is a result, even if it came before the first success.
	if w.failed == nil {
		w.failed = map[uint64]bool{}
	}
	w.failed[s.position(r)] = isDescribed && hasNoSuccess && r.Result.Checks.Status == checker.Unknown
	if w.leadingFailures() < servicesTried {
		return false
	}

	w.isOver = true
	r.Untested = append(r.Untested, fmt.Sprintf(
		"No further seeds were tried, because no operation succeeded in the first %d runs.", servicesTried))
	return true
}

// leadingFailures counts the failed runs before the first that is still under way. Later ones do not count, because with
// many jobs, they may end sooner than a good one.
func (w *serviceWatch) leadingFailures() (count int) {
	for position := uint64(0); ; position++ {
		failed, hasEnded := w.failed[position]
		if !hasEnded {
			return count
		}
		if failed {
			count++
		}
	}
}
