package why

import (
	"cmp"
	"maps"
	"slices"

	"senkei/harness/record/diagnosis"
)

// This file looks for the decisive step: the first after which every continuation fails.
//
// The two outcomes are not alike. One pass proves that the failure was still avoidable, but failures only suggest that it
// was not. So the lower bound never moves back, while the upper bound is provisional, and needs more failures each time
// that one has proved wrong. A bisection by majority would end anywhere on a stretch where half of the runs fail.
//
// Say that step 70 of 100 decides, and that half of the continuations fail before it. Step 50 happens to fail three
// times, so it becomes the upper bound. The search narrows to 49 and 50, and tests 50 further, which then passes. Now 50
// is the lower bound, and an upper bound needs five failures. 75 gets them, 62 and 68 pass, 71 fails, 69 passes, and 70
// fails twelve times.

const (
	firstFailures = 3  // make a step a provisional upper bound
	finalFailures = 12 // make it the answer
	// othersMax is how many continuations may end in some other way before that counts as avoiding the failure.
	othersMax = 4
)

// bisection is the state of the search.
type bisection struct {
	end       uint64   // the failure has shown by this step
	landmarks []uint64 // steps that are likely bounds, and so are tried first; ascending
	shares    map[uint64]diagnosis.Share
	avoidable uint64 // the lower bound; 0 until a continuation passes
	needed    int    // failures for a provisional upper bound
}

func newBisection(end uint64, landmarks []uint64) *bisection {
	return &bisection{end: end, landmarks: landmarks, shares: map[uint64]diagnosis.Share{}, needed: firstFailures}
}

// upperBound returns the first step after the lower bound with at least so many failures.
func (b *bisection) upperBound(failures int) uint64 {
	bound := b.end
	for step, share := range b.shares {
		if step > b.avoidable && share.Failed >= failures {
			bound = min(bound, step)
		}
	}
	return bound
}

// next returns the step after which to branch next, unless the search has ended.
func (b *bisection) next() (step uint64, ok bool) {
	low, high := b.avoidable, b.upperBound(0)
	failed := b.shares[high].Failed
	switch {
	case high <= low:
		return 0, false
	case high == low+1:
		return high, failed < finalFailures
	case high < b.end && failed < b.needed:
		return high, true
	}
	from, _ := slices.BinarySearch(b.landmarks, low+1)
	to, _ := slices.BinarySearch(b.landmarks, high)
	if from < to {
		return b.landmarks[(from+to)/2], true
	}
	return low + (high-low)/2, true
}

// batchSize returns how many continuations to run at once. It grows with the failures, which make a pass less likely.
func (b *bisection) batchSize(step uint64) int {
	failed := b.shares[step].Failed
	goal := finalFailures
	if failed < b.needed {
		goal = b.needed
	}
	return max(1, min(failed+1, goal-failed))
}

// update takes the new counts of a step.
func (b *bisection) update(s diagnosis.Share) {
	b.shares[s.Step] = s
	isAvoidable := s.Passed > 0 || s.Other >= othersMax && s.Other > 2*s.Failed
	if !isAvoidable || s.Step <= b.avoidable {
		return
	}
	b.avoidable = s.Step
	if s.Failed >= b.needed {
		b.needed = min(finalFailures, b.needed+2)
	}
}

func (b *bisection) share(step uint64) diagnosis.Share {
	s := b.shares[step]
	s.Step = step
	return s
}

func (b *bisection) sortedShares() []diagnosis.Share {
	return slices.SortedFunc(maps.Values(b.shares), func(a, b diagnosis.Share) int { return cmp.Compare(a.Step, b.Step) })
}
