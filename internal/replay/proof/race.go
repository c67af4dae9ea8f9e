package proof

import (
	"cmp"
	"context"
	"slices"
	"time"

	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
)

// This file races the variants of a scenario on reserved seeds. They begin with equal shares of the virtual time, so the
// winner tends to be the one that brings the failure back most cheaply.

const (
	raceFailures = 3  // the first variant with so many failures wins
	raceRuns     = 60 // after so many runs one failure wins, as a better choice would not repay its cost
	raceWasteMax = 4  // a variant may drop out after so many runs that neither passed nor had the failure

	// runOverhead stands for the phases of a run around its faults: the start, the recovery and the final reads.
	runOverhead = 10 * time.Second
)

// entrant is a variant with its record in a race.
type entrant struct {
	spec experiment.Spec

	runs   int // with those under way
	found  int // the runs that had the failure
	wasted int // the runs that neither had it nor passed
}

// race returns the variant that has failed most often, or the first if none has failed. Even with an error, it returns
// the best so far.
func (t *FixCheck) race(ctx context.Context, variants []experiment.Spec) (_ experiment.Spec, err error) {
	entrants := make([]*entrant, len(variants))
	for i, v := range variants {
		entrants[i] = &entrant{spec: v}
	}

	runs := 0
	best := func() *entrant {
		return slices.MaxFunc(entrants, func(a, b *entrant) int { return cmp.Compare(a.found, b.found) })
	}
	isDecided := func() bool {
		found := best().found
		return len(variants) == 1 || found >= raceFailures || (found > 0 && runs >= raceRuns)
	}

	for err == nil && !isDecided() {
		remaining := slices.DeleteFunc(slices.Clone(entrants), (*entrant).isHopeless)
		if len(remaining) == 0 {
			break
		}

		// The batches make the winner independent of which run ends first.
		var batch []experiment.Spec
		var owners []*entrant
		for range min(max(t.Loop.Jobs, 1), len(remaining)*raceFailures) {
			e := slices.MinFunc(remaining, func(a, b *entrant) int { return cmp.Compare(a.nextCharge(), b.nextCharge()) })
			batch = append(batch, e.spec.WithSeed(ReservedSeed+uint64(runs)))
			owners = append(owners, e)
			e.runs++
			runs++
		}

		var tries []Try
		tries, err = t.sample(ctx, batch)
		for n, try := range tries {
			switch {
			case try.CameBack:
				owners[n].found++
			case try.Outcome != tally.Passed:
				owners[n].wasted++
			}
		}
	}
	return best().spec, err
}

// nextCharge returns the virtual time that e will be charged with after one more run. The lowest charge gets the next
// seed, so short variants go first, and may win before a long one has run at all.
//
// A wasted run counts three times, because such runs would stand in the way of a confirmation. A failure lowers the
// charge, so that a long variant can repeat it without waiting for all others to catch up.
func (e *entrant) nextCharge() time.Duration {
	runs := e.runs + 1 + 2*e.wasted
	discount := (1 + e.found) * (1 + e.found)
	return (time.Duration(e.spec.Test.Time) + runOverhead) * time.Duration(runs) / time.Duration(discount)
}

// isHopeless reports whether e has never had the failure, and over three quarters of its runs were wasted.
func (e *entrant) isHopeless() bool {
	return e.found == 0 && e.wasted >= raceWasteMax && 4*e.wasted > 3*e.runs
}
