package blackbox

import (
	"math/bits"
	"slices"
)

// A returnPoint is the moment just before one return of the history. It knows which operations are open at
// that moment, and holds the candidate linearizations that have got that far.
type returnPoint struct {
	// The operations that are open here fall into three groups. Bit i of "near" is set if the operation that returns i
	// returns later is open. Those that return beyond its reach are search.farLists[farFrom:farTo]. Those that return
	// after the history's last call are in neither, but in timeline.lateOps[:lateOpsCalled].
	near           uint64
	farFrom, farTo int
	lateOpsCalled  int32

	queueHead, queueTail int32 // a queue of candidates that wait to be extended; see frontier
	// The next fields form a hash table of the candidates, which lets the search find duplicates. While
	// the table is small, it has no buckets, and is just one linked list whose head is "first". Most tables
	// stay small, so the search rarely has to hash a model state.
	first          int32
	count          int32
	buckets        []int32
	hasExactKeys   bool // whether some candidate is stored under its exact key; see search.key
	hashesContents bool // whether the keys include a hash of the state's contents; see unequalMax

	hasOverwrites bool // whether an operation that overwrites the state has been called
}

// nearReturns is the number of bits in returnPoint.near.
const nearReturns = 64

// addReturnPoint extends s.points by one return of the history, when the search first gets that far. It works
// out which operations are open at that return. state is the model state with which the search got there.
func (s *search) addReturnPoint(state any) {
	at := int32(len(s.points))
	s.points = s.points[:at+1]
	if at > s.knownLegal {
		s.sinceProgress = 0
	}
	point := &s.points[at]
	point.queueHead, point.first = none, none
	s.alwaysLegal = s.alwaysLegal[:len(s.alwaysLegal)+s.words]
	alwaysLegal := s.alwaysLegalAt(at)
	// Start with the operations that were open at the previous return, minus the one that returned there.
	if at == 0 {
		clear(alwaysLegal)
	} else {
		previous := &s.points[at-1]
		point.near, point.farFrom, point.farTo = previous.near>>1, previous.farFrom, previous.farTo
		point.lateOpsCalled, point.hasOverwrites = previous.lateOpsCalled, previous.hasOverwrites
		copy(alwaysLegal, s.alwaysLegalAt(at-1))
		alwaysLegal.clear(s.info[s.returns[at-1]].slot)
	}
	if point.farFrom < point.farTo && s.info[s.farLists[point.farFrom]].returnIndex-at < nearReturns {
		point.near |= 1 << (nearReturns - 1)
		point.farFrom++
	}
	// Add the operations that were called since the previous return.
	shared := len(s.farLists)
	for ; s.called < len(s.calls) && s.info[s.calls[s.called]].returnsBeforeCall == at; s.called++ {
		op := s.calls[s.called]
		info := &s.info[op]
		behavior := s.classify(op, state)
		info.isOverwrite = behavior == alwaysOverwrites
		point.hasOverwrites = point.hasOverwrites || info.isOverwrite
		if behavior != mayBeIllegal {
			alwaysLegal.set(info.slot)
		}
		switch distance := info.returnIndex - at; {
		case s.returnsLate(op):
			point.lateOpsCalled++
		case distance < nearReturns:
			point.near |= 1 << distance
		default:
			s.addFar(point, op, shared)
		}
	}
}

// addFar inserts op into the far list of the newest point. s.farLists[:shared] belongs to earlier points too.
func (s *search) addFar(point *returnPoint, op int32, shared int) {
	if point.farFrom < shared {
		s.farLists = append(s.farLists, s.farLists[point.farFrom:point.farTo]...)
		point.farFrom = shared
	}
	i, _ := slices.BinarySearchFunc(s.farLists[point.farFrom:], op, func(a, b int32) int {
		return int(s.info[a].returnIndex - s.info[b].returnIndex)
	})
	s.farLists = slices.Insert(s.farLists, point.farFrom+i, op)
	point.farTo = len(s.farLists)
}

func (s *search) alwaysLegalAt(at int32) bitset { return s.alwaysLegal[int(at)*s.words:][:s.words] }

// openExcept returns the operations that are open just before s.returns[at], except for the one that returns
// there. It also leaves out two groups: the operations in skipReads that have the ReadOnly hint, and the
// operations in skipOthers that do not have it. The result is valid until the next call.
//
// The operations are in order of return, except that those of timeline.lateOps are in order of call. These stay in
// the result after they have returned. Callers skip them, because passReturn adds them to both of a candidate's sets.
func (s *search) openExcept(at int32, skipReads, skipOthers bitset) []int32 {
	point, returns, infos := &s.points[at], s.returns[at:], s.info
	skip := [...]bitset{noHint: skipOthers, readOnlyHint: skipReads, overwritesHint: skipOthers}
	selected, n := s.selected, 0
	consider := func(op int32) {
		// The processor cannot predict which operations are skipped. To avoid a branch, store every
		// operation, and let the next one overwrite it if it is skipped.
		info := &infos[op]
		selected[n] = op
		n += 1 - skip[info.hint].bit(info.slot)
	}
	for near := point.near &^ 1; near != 0; near &= near - 1 {
		consider(returns[bits.TrailingZeros64(near)])
	}
	for _, op := range s.farLists[point.farFrom:point.farTo] {
		consider(op)
	}
	for _, op := range s.lateOps[:point.lateOpsCalled] {
		if op != returns[0] {
			consider(op)
		}
	}
	return selected[:n]
}
