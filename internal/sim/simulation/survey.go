package simulation

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Survey collects code coverage over many runs, so that [Corpus.Learn] can find the runs that reached rarely
// executed code. For each unit of coverage (a [Situation]), it counts the runs that reached it. It also
// remembers the few runs that needed the least virtual time to get there.
//
// Runs can be added in any order. The zero value is an empty survey.
type Survey struct {
	runs   int
	sights map[Situation]Sight
}

// A Sight holds the statistics for one unit of code coverage, such as a branch of the node's code. It says how
// many runs reached that code, and which of them needed the least virtual time to get there.
type Sight struct {
	Situation Situation
	Runs      int     // number of runs that reached it
	Soonest   []Visit // the earliest visits, at most earliestRunsMax
}

// earliestRunsMax limits the length of Sight.Soonest. Of all the runs that reached a given piece of the node's
// code, only this many are remembered: the ones that got there earliest.
const earliestRunsMax = 4

// A Visit records that the run with the given Seed first reached some piece of the node's code at the time At.
type Visit struct {
	Seed uint64
	At   time.Duration
}

// Take adds the code coverage r of one run to the statistics. The seed identifies the run.
func (s *Survey) Take(seed uint64, r Reached) {
	if s.sights == nil {
		s.sights = map[Situation]Sight{}
	}
	s.runs++
	for situation, at := range r {
		known := s.sights[situation]
		known.Situation = situation
		known.Runs++
		known.Soonest = append(known.Soonest, Visit{seed, at})
		slices.SortFunc(known.Soonest, func(a, b Visit) int {
			return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Seed, b.Seed))
		})
		known.Soonest = known.Soonest[:min(earliestRunsMax, len(known.Soonest))]
		s.sights[situation] = known
	}
}

// A branch of the node's code is rare if it executes in at most 10% of the runs. For a pair of branches (see
// [Situation]), the limit is 1%.
const (
	rareMarkPerMille = 100
	rarePairPerMille = 10
)

// Rare returns the code branches and pairs of branches (see [Situation]) that few runs reached. Single
// branches come before pairs, and each group is sorted rarest first.
func (s *Survey) Rare() []Sight {
	all := slices.Collect(maps.Values(s.sights))
	all = slices.DeleteFunc(all, func(x Sight) bool {
		limit := rarePairPerMille
		if x.Situation.isSingleBranch() {
			limit = rareMarkPerMille
		}
		return x.Runs*1000 > s.runs*limit
	})
	slices.SortFunc(all, func(a, b Sight) int {
		if a.Situation.isSingleBranch() != b.Situation.isSingleBranch() {
			if a.Situation.isSingleBranch() {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(a.Runs, b.Runs), cmp.Compare(a.Situation, b.Situation))
	})
	return all
}
