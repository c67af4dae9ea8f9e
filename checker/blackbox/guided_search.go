package blackbox

import (
	"context"
	"math"
	"reflect"
)

const (
	// trailLength is how many operations a guidedSearch can take back. It must be a power of two.
	trailLength = 1 << 8
	// sizeSampleEvery is the distance between the steps whose allocations a guidedSearch estimates. It is prime, so that a
	// workload that repeats a few operations is sampled evenly.
	sizeSampleEvery = 31
)

// A guidedSearch looks for a linearization on the assumption that its guide is nearly right. It runs the operations
// in the guide's order, and when the model refuses one, a [repair] changes the recent order as little as it can.
//
// It keeps only the most recent states, so it needs little memory, but it cannot prove a violation. It ignores hints.
type guidedSearch struct {
	guide
	ctx   context.Context
	model *Model
	work  int // calls of the model's Step and Equal functions, and iterations of the search's loop

	linearized []int32 // a legal order of some operations
	next       int     // the index in the guide of the first operation that linearized may lack
	// trail is a ring that describes linearized[:i] for each i from frozen to len(linearized); see prefixAt.
	trail     [trailLength]trailEntry
	trailSets []uint64
	frozen    int // linearized[:frozen] can no longer change
	appends   appendGuard

	// stateBytes estimates the memory that the states of linearized would take if they were all kept.
	stateBytes int

	repair  repair
	parking parking

	succeeded, gaveUp bool
}

type trailEntry struct {
	state      any
	nextReturn int32
}

func newGuidedSearch(ctx context.Context, m *Model, t *timeline, at moment) *guidedSearch {
	s := &guidedSearch{
		guide: guide{timeline: t, moment: at}, ctx: ctx, model: m,
		trailSets: make([]uint64, trailLength*t.words), parking: parking{credit: parkingCreditAtStart},
	}
	s.trail[0].state = m.Init()
	return s
}

// prefixAt returns the state after s.linearized[:i], and the set of those operations.
func (s *guidedSearch) prefixAt(i int) (state any, set opSet) {
	i &= trailLength - 1
	return s.trail[i].state, opSet{s.trail[i].nextReturn, s.trailSets[i*s.words:][:s.words]}
}

// furthestReturn returns the index in timeline.returns of the first operation that s.linearized lacks.
func (s *guidedSearch) furthestReturn() int32 {
	return s.trail[len(s.linearized)&(trailLength-1)].nextReturn
}

// run continues for about the given amount of work, or until the search has succeeded or given up.
func (s *guidedSearch) run(work int) {
	for until := s.work + work; s.work < until && !s.gaveUp; s.work++ {
		if s.repair.isActive() {
			s.continueRepair()
			continue
		}
		op := s.guide.at(s.next)
		if op == none {
			s.finish()
			return // so that the caller reads its clock: each further step may take twice as long; see parking
		}
		state, set := s.prefixAt(len(s.linearized))
		if s.includes(set, op) {
			s.next++
			continue
		}
		if ok, next := s.step(state, op, true); ok {
			s.push(op, next)
			s.next++
			if s.next%sizeSampleEvery == 0 {
				s.stateBytes += sizeSampleEvery * newBytes(reflect.ValueOf(state), reflect.ValueOf(next), 0)
			}
		} else {
			s.beginRepair()
		}
	}
}

// step runs op on the state of a prefix. isFirst says that the prefix has not been extended before.
func (s *guidedSearch) step(state any, op int32, isFirst bool) (ok bool, next any) {
	s.work++
	ok, next = s.model.apply(s.ctx, s.appends.protect(state, isFirst), &s.ops[op])
	s.appends.observe(state, ok, next)
	return ok, next
}

func (s *guidedSearch) equal(a, b any) bool {
	s.work++
	return s.model.equal(a, b)
}

// push appends op to s.linearized. state is the state after it.
func (s *guidedSearch) push(op int32, state any) {
	if len(s.linearized)-s.frozen == trailLength-1 {
		s.freeze()
	}
	_, before := s.prefixAt(len(s.linearized))
	s.linearized = append(withRoom(s.linearized, 1), op)
	_, after := s.prefixAt(len(s.linearized))
	s.trail[len(s.linearized)&(trailLength-1)] = trailEntry{state, s.with(before, op, after.open).nextReturn}
}

// guidedSearches runs one guidedSearch for each moment, and gives nearly all the work to the one that has needed the
// least per operation.
type guidedSearches struct {
	searches       [moments]*guidedSearch
	work           int
	furthest       *guidedSearch // nil until the searches have started
	workAtProgress int           // the value of work when a search last got further than any before it
}

const (
	// guidedBatch is the most work for which one search runs before the searches are compared again.
	guidedBatch = 1 << 6
	// trialFactor times the square root of the total work is the least that each search gets.
	trialFactor = 2
	// fittingWorkPerOp is the work per operation up to which the guided searches beat the frontier search. Without any
	// repair, they need 2.
	fittingWorkPerOp = 4
	// The searches are stuck once they have not got further for 1/stuckDivisor of their work.
	stuckDivisor = 16
	// graceWork does not count towards either limit.
	graceWork = 1 << 8
)

func (g *guidedSearches) start(ctx context.Context, m *Model, t *timeline) {
	for at := range moments {
		g.searches[at] = newGuidedSearch(ctx, m, t, at)
	}
	g.furthest = g.searches[0]
}

// furthestReturn returns how far any search has got, as an index into timeline.returns.
func (g *guidedSearches) furthestReturn() int32 {
	if g.furthest == nil {
		return 0
	}
	return g.furthest.furthestReturn()
}

// fitsHistory reports whether the given work is little for getting as far as the searches have.
func (g *guidedSearches) fitsHistory(work int) bool {
	return work <= graceWork+fittingWorkPerOp*int(g.furthestReturn())
}

func (g *guidedSearches) isStuck() bool {
	return g.work-g.workAtProgress > graceWork+g.work/stuckDivisor
}

// fractionSinceProgress returns the part of all work that was done since a search last got further.
func (g *guidedSearches) fractionSinceProgress() float64 {
	return float64(g.work-g.workAtProgress) / float64(g.work)
}

// run implements [task]. The task ends when a search has succeeded, which is then g.furthest, when all have given up,
// or when the context ends.
func (g *guidedSearches) run(work int) (done int, ended bool) {
	s := g.mostPromising()
	if s == nil || s.ctx.Err() != nil {
		return 0, true
	}
	before, reached := s.work, g.furthestReturn()
	s.run(min(work, guidedBatch))
	done = max(1, s.work-before)
	g.work += done
	if s.succeeded || s.furthestReturn() > reached {
		g.furthest, g.workAtProgress = s, g.work
	}
	return done, s.succeeded
}

// mostPromising returns the search that should run next, or nil if all have given up.
func (g *guidedSearches) mostPromising() (best *guidedSearch) {
	trial, leastRemaining := int(trialFactor*math.Sqrt(float64(g.work))), math.Inf(1)
	for _, s := range g.searches {
		if s.gaveUp {
			continue
		}
		if s.work < trial {
			return s
		}
		if work := remaining(float64(s.work), len(s.linearized), len(s.ops)); work < leastRemaining {
			best, leastRemaining = s, work
		}
	}
	return best
}
