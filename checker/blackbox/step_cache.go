package blackbox

import "unsafe"

// A stepCache remembers recent steps of the breadth-first search. A candidate that passes a return keeps its state,
// and most of its open operations, so the search would otherwise repeat the same steps at return after return.
//
// States are looked up by identity, which costs no call of the model. An entry replaces any other at its index.
type stepCache struct {
	entries []cachedStep // the length is zero or a power of two
}

type cachedStep struct {
	state, next any
	op          int32
	outcome     outcome
	isValid     bool
}

const (
	// A stepCache has at least cachedStepsPerCandidate entries for each candidate at a return, up to cachedStepsMax.
	cachedStepsPerCandidate = 32
	cachedStepsMin          = 1 << 8
	cachedStepsMax          = 1 << 15
	// workPerCachedStep keeps a short search from spending more time on the cache's memory than the cache saves.
	workPerCachedStep = 32
)

// usesCache reports whether the current candidate's steps go through s.cache. The depth-first search rarely repeats a
// step, and a step on a number costs less than a lookup.
func (s *search) usesCache() bool { return s.isBreadthFirst && !s.hasNumberState }

// fit grows the cache for a return with the given number of candidates. work is that of the search so far.
func (c *stepCache) fit(candidates int32, work int) {
	size := max(len(c.entries), cachedStepsMin)
	for size < min(cachedStepsPerCandidate*int(candidates), work/workPerCachedStep, cachedStepsMax) {
		size *= 2
	}
	if size > len(c.entries) {
		c.entries = zeroed(c.entries, size)
	}
}

// entry returns the place for the step of op on state, and whether it holds that step.
func (c *stepCache) entry(state any, op int32) (e *cachedStep, found bool) {
	address := uintptr((*[2]unsafe.Pointer)(unsafe.Pointer(&state))[1])
	e = &c.entries[(int(mix(uint64(address))>>8)+int(op))&(len(c.entries)-1)]
	return e, e.isValid && e.op == op && identical(e.state, state)
}

// redirect replaces the result of a cached step with an interchangeable state. When two orders lead to one state, both
// then return the same copy of it, which needs no comparison and has its own steps in the cache.
func (c *stepCache) redirect(state any, op int32, next any) {
	if e, found := c.entry(state, op); found {
		e.next = next
	}
}
