package blackbox

// A returnPoint is the moment just before one return of the history. It knows which operations are open at
// that moment, and holds the candidate linearizations that have got that far.
type returnPoint struct {
	openFrom, openTo     int   // the open operations are search.openLists[openFrom:openTo]
	lateOpsCalled        int32 // how many operations of timeline.lateOps have been called
	queueHead, queueTail int32 // a queue of candidates that wait to be extended; see frontier
	hasOverwrites        bool  // whether an operation that overwrites the state has been called
	// The remaining fields form a hash table of the candidates, which lets the search find duplicates. While
	// the table is small, it has no buckets, and is just one linked list whose head is `first`. Most tables
	// stay small, so the search rarely has to hash a model state.
	first        int32
	count        int32
	buckets      []int32
	hasExactKeys bool // whether some candidate is stored under its exact key; see search.key
}

// addReturnPoint extends s.points by one return of the history, when the search first gets that far. It works
// out which operations are open at that return. `state` is the model state with which the search got there.
func (s *search) addReturnPoint(state any) {
	at := int32(len(s.points))
	s.points = s.points[:at+1]
	s.sinceProgress = 0
	point := &s.points[at]
	point.queueHead, point.first = none, none
	s.alwaysLegal = s.alwaysLegal[:len(s.alwaysLegal)+s.words]
	alwaysLegal := s.alwaysLegalAt(at)
	// Start with the operations that were open at the previous return, minus the one that returned there.
	var inherited []int32
	if at == 0 {
		clear(alwaysLegal)
	} else {
		previous := &s.points[at-1]
		point.lateOpsCalled, point.hasOverwrites = previous.lateOpsCalled, previous.hasOverwrites
		inherited = s.openLists[min(previous.openFrom+1, previous.openTo):previous.openTo]
		copy(alwaysLegal, s.alwaysLegalAt(at-1))
		alwaysLegal.clear(s.info[s.returns[at-1].op].slot)
	}
	// Add the operations that were called since the previous return.
	point.openFrom = len(s.openLists)
	open := append(s.openLists, inherited...)
	for ; s.called < len(s.calls) && s.info[s.calls[s.called].op].returnsBeforeCall == at; s.called++ {
		op := s.calls[s.called].op
		info := &s.info[op]
		behavior := s.classify(op, state)
		info.isOverwrite = behavior == alwaysOverwrites
		point.hasOverwrites = point.hasOverwrites || info.isOverwrite
		if behavior != mayBeIllegal {
			alwaysLegal.set(info.slot)
		}
		if s.returnsLate(op) {
			point.lateOpsCalled++
			continue
		}
		// Insert op so that the list stays sorted by return time.
		i := len(open)
		open = append(open, op)
		for ; i > point.openFrom && s.info[open[i-1]].returnIndex > info.returnIndex; i-- {
			open[i] = open[i-1]
		}
		open[i] = op
	}
	s.openLists, point.openTo = open, len(open)
}

func (s *search) alwaysLegalAt(at int32) bitset { return s.alwaysLegal[int(at)*s.words:][:s.words] }

// openAt returns the operations that are open just before s.returns[at], in two lists. The second list has
// those that return after the history's last call, and the first has the rest.
//
// To save copying, an operation is never removed from the second list, even after it returns. Callers skip it
// because passReturn adds it to the candidate's changedState set, so that it cannot be run again.
func (s *search) openAt(at int32) [2][]int32 {
	point := &s.points[at]
	return [2][]int32{s.openLists[point.openFrom:point.openTo], s.lateOps[:point.lateOpsCalled]}
}

// openExcept returns the operations that are open just before s.returns[at], except for the one that returns
// there. It also leaves out two groups: the operations in skipReads that have the ReadOnly hint, and the
// operations in skipOthers that do not have it. The result is valid until the next call.
func (s *search) openExcept(at int32, skipReads, skipOthers bitset) []int32 {
	returning := s.returns[at].op
	skip := [...]bitset{noHint: skipOthers, readOnlyHint: skipReads, overwritesHint: skipOthers}
	selected, n := s.selected, 0
	for _, list := range s.openAt(at) {
		for _, op := range list {
			if op == returning {
				continue
			}
			// The processor cannot predict which operations are skipped. To avoid a branch, store every
			// operation, and let the next one overwrite it if it is skipped.
			info := &s.info[op]
			selected[n] = op
			n += 1 - skip[info.hint].bit(info.slot)
		}
	}
	return selected[:n]
}
