package blackbox

// This file has the steps by which the search extends a candidate linearization with further operations.

// successor is an operation together with the state that it produces.
type successor struct {
	op    int32
	state any
}

// outcome says what happened when the model ran an operation on one state.
type outcome uint8

const (
	refused outcome = iota
	unchanged
	changed
)

// step runs op on a state, and returns the outcome, and the new state if it has changed. Unless op has the ReadOnly
// hint, the state must have no spare capacity.
func (s *search) step(state any, op int32) (result outcome, next any) {
	var entry *cachedStep
	if s.usesCache() {
		var found bool
		if entry, found = s.cache.entry(state, op); found {
			return entry.outcome, entry.next
		}
	}
	info := &s.info[op]
	var ok bool
	s.work++
	if m := s.model; m.StepContext == nil { // the usual case, without the cost of another call
		ok, next = m.Step(state, s.ops[op].Input, s.ops[op].Output)
	} else {
		ok, next = m.apply(s.ctx, state, &s.ops[op])
	}
	if info.hint == overwritesHint || info.hint == readOnlyHint && ok && !identical(state, next) {
		s.checkHint(state, op, ok, next)
	}
	switch {
	case !ok:
		// An operation that timed out would be legal in every state, so stop assuming that of op.
		s.assumedTimedOut.clear(info.slot)
		result, next = refused, nil
	case info.hint == readOnlyHint || identical(state, next) || s.sameState(state, next):
		result, next = unchanged, nil
	default:
		result, info.seenToChangeState = changed, true
	}
	if entry != nil {
		next = withoutSpareCapacity(next) // now, so that the state keeps its identity when its turn comes
		*entry = cachedStep{state: state, next: next, op: op, outcome: result, isValid: true}
	}
	return result, next
}

// tryReturningOp extends a candidate linearization in the way that is most often right: with the operation
// that returns next, s.returns[at]. In case that leads nowhere, it queues the candidate again, so that
// tryOtherOps can later put other open operations first.
func (s *search) tryReturningOp(at, id int32) {
	c, sets, op := s.candidates.at(id), s.candidates.opSetsOf(id), s.returns[at]
	info := &s.info[op]
	// If op is already linearized, the candidate can move past op's return with the state as it is.
	outcome, next := unchanged, any(nil)
	if !sets.linearized().has(info.slot) {
		outcome, next = s.step(c.state, op)
		c.returningOpCannotChangeState = outcome != changed
		if outcome == unchanged {
			s.linearizeRead(c, sets, op)
		}
	}
	if outcome == changed {
		s.linearizeOpenReads(at, c, sets)
	}
	c.stage = otherOpsNext
	// If op is read-only and already fits here, putting other operations before it gains nothing: they can
	// just as well come after it. So the candidate need not be queued for tryOtherOps.
	if outcome == unchanged && info.hint == readOnlyHint {
		c.stage = expanded
	} else {
		s.enqueue(id)
	}
	switch outcome {
	case unchanged:
		c.copyPassedReturn = true
		copy(s.childSets, sets)
		copied := candidate{state: c.state, hash: c.hash, lastNode: c.lastNode, reorderings: c.reorderings}
		s.passReturn(at, &copied, s.childSets)
		s.advanceAndInsert(at+1, &copied, s.childSets)
	case changed:
		c.returningOpApplied = true
		s.linearizeUpdate(at, c, sets, successor{op, next})
	}
}

// linearizeOpenReads extends the candidate linearization c with the open reads that are legal in its current
// state. The caller is about to change that state, so this may be the last chance for those reads. Any
// operation that leaves the state unchanged counts as a read.
func (s *search) linearizeOpenReads(at int32, c *candidate, sets opSets) {
	linearized := sets.linearized()
	c.triedReads = true
	for _, op := range s.openExcept(at, linearized, linearized) {
		// An operation that has changed some state before is probably an update, so do not spend a call of
		// the model on it now. tryOtherOps will still try it.
		if s.info[op].seenToChangeState {
			continue
		}
		if outcome, _ := s.step(c.state, op); outcome == unchanged {
			s.linearizeRead(c, sets, op)
		}
	}
}

// A timed-out operation is stale once staleAfter operations have returned since its call. If it took effect at all,
// it probably did so before then. With staleOpsMin of them or more, the depth-first search leaves them for later.
const (
	staleAfter  = 100
	staleOpsMin = 3
)

// isStale reports whether op probably timed out, and was called long before s.returns[at].
func (s *search) isStale(op, at int32) bool {
	return s.returnsLate(op) && at-s.info[op].returnsBeforeCall > staleAfter && at < s.firstLateReturn
}

// tryOtherOps extends a candidate linearization in every possible way. For each open operation that can
// change the candidate's state, it creates a new candidate in which that operation comes next.
//
// It may leave out the stale operations. It then queues the candidate once more, to be extended with all of them.
func (s *search) tryOtherOps(at, id int32) {
	c, sets := s.candidates.at(id), s.candidates.opSetsOf(id)
	changedState, linearized := sets.changedState(), sets.linearized()
	skipsStale := c.stage == otherOpsNext && !s.isBreadthFirst &&
		len(s.lateOps) >= staleOpsMin && s.isStale(s.lateOps[staleOpsMin-1], at)
	// First run the open operations on the current state. Linearize the legal reads at once, but only collect
	// the updates. That way the new candidates, which are created below, all inherit the reads.
	s.successors = s.successors[:0]
	skipReads := linearized
	if c.triedReads { // each read is either linearized already or illegal in this state
		skipReads = s.everySlot
	}
	for _, op := range s.openExcept(at, skipReads, changedState) {
		slot := s.info[op].slot
		if s.assumedTimedOut.has(slot) && (skipsStale && s.isStale(op, at) || s.canDeferToIdentical(changedState, op)) {
			continue
		}
		outcome, next := s.step(c.state, op)
		if outcome == changed {
			s.successors = append(s.successors, successor{op, next})
		} else if outcome == unchanged && !linearized.has(slot) {
			s.linearizeRead(c, sets, op)
			c.returningOpApplied = false
		}
	}
	c.stage = expanded
	if skipsStale {
		c.stage = staleOpsNext
		s.enqueue(id)
	}
	parent := *c // inserting a new candidate may free c, so work on a copy
	copy(s.parentSets, sets)
	// The loop above left out the operation that returns next. Try it now, unless an earlier attempt has
	// already created the resulting candidate, or has shown that the operation cannot change this state.
	if op := s.returns[at]; !parent.returningOpApplied && !parent.returningOpCannotChangeState {
		if outcome, next := s.step(parent.state, op); outcome == changed {
			s.linearizeUpdate(at, &parent, s.parentSets, successor{op, next})
		}
	}
	for _, next := range s.successors {
		s.linearizeUpdate(at, &parent, s.parentSets, next)
	}
}

// canDeferToIdentical reports whether the search can skip op, which it assumes to have timed out, because an
// identical operation is available instead.
//
// Say that two calls of write(1) both timed out. Neither has to take effect by any deadline, so it does not
// matter which of them goes first. The search therefore tries the second call only after the first has
// changed the state.
func (s *search) canDeferToIdentical(changedState bitset, op int32) bool {
	earlier := s.previousIdentical(op)
	return earlier != none && !changedState.has(s.info[earlier].slot) && s.assumedTimedOut.has(s.info[earlier].slot)
}

// linearizeUpdate creates a new candidate linearization: parent, followed by the operation next.op, which
// changes the state to next.state. The parent has got as far as s.returns[at]. The new candidate moves on
// from there as far as it can, and is then queued.
func (s *search) linearizeUpdate(at int32, parent *candidate, parentSets opSets, next successor) {
	c, sets := candidate{state: next.state, lastNode: parent.lastNode, reorderings: parent.reorderings}, s.childSets
	info := &s.info[next.op]
	copy(sets, parentSets)
	linearized, recorded := sets.linearized(), len(s.orderTree)
	linearized.set(info.slot)
	sets.changedState().set(info.slot)
	// Say that next.op is write(2), and that write(1) is open too. write(1) could have happened just before
	// write(2), where no read would see it. So count write(1) as linearized, which allows it to return.
	//
	// That position is only provisional. write(1) stays out of changedState, so the search can still move it
	// after write(2) if a later read returns 1.
	if info.isOverwrite && linearized.addAll(s.alwaysLegalAt(at)) {
		c.lastNode = s.record(overwrittenAt(at), c.lastNode)
		s.reliedOnInference = s.reliedOnInference || s.infersOverwrites
	}
	c.lastNode = s.record(next.op, c.lastNode)
	// Check whether next.op has jumped ahead of the operation that returns next.
	if info.returnIndex != at {
		c.reorderings = min(c.reorderings+1, reorderingsMax)
		if parent.copyPassedReturn {
			c.copyPassedReturn, c.stage = true, otherOpsNext
		}
	}
	if !s.advanceAndInsert(at, &c, sets) {
		s.orderTree = s.orderTree[:recorded]
	}
	if s.usesCache() && !identical(c.state, next.state) {
		s.cache.redirect(parent.state, next.op, c.state)
	}
}

// linearizeRead appends op to the candidate linearization c. op must be legal in c's state, and must leave
// that state unchanged.
func (s *search) linearizeRead(c *candidate, sets opSets, op int32) {
	slot := s.info[op].slot
	sets.linearized().set(slot)
	c.lastNode = s.record(op, c.lastNode)
	// A read that matches the state is evidence that this candidate is right, so stop penalizing the
	// candidate for the operations that it has reordered. An operation that timed out is no such evidence,
	// because it is legal in every state.
	if !s.assumedTimedOut.has(slot) {
		c.reorderings = 0
	}
}

// insertEvery makes the search store a candidate linearization at every 16th return during a long run of
// reads, although reads leave it no choice to make. Only a stored candidate can be recognized as a duplicate
// of another. The pause also lets the search notice that it was cancelled.
const insertEvery = 16

// advanceAndInsert moves the new candidate linearization c forward through the history, starting at
// s.returns[at], for as long as there is no choice to make. That is so while each returning operation has
// already changed the state, or is a legal read-only operation. It then stores c at the return where it
// stopped, and queues it.
//
// It modifies c and its sets. It returns false if c was dropped because a stored candidate makes it
// redundant.
func (s *search) advanceAndInsert(at int32, c *candidate, sets opSets) (kept bool) {
	for ; !s.succeeded; at++ {
		op := s.returns[at]
		switch info := &s.info[op]; {
		case sets.changedState().has(info.slot), info.hint == readOnlyHint && sets.linearized().has(info.slot):
			// op is already linearized, and no later position could make a difference. There is nothing to
			// do.
		case info.hint != readOnlyHint, at%insertEvery == 0:
			return s.insert(at, c, sets)
		default:
			if outcome, _ := s.step(c.state, op); outcome != unchanged {
				c.stage, c.returningOpCannotChangeState = otherOpsNext, true
				return s.insert(at, c, sets)
			}
			s.linearizeRead(c, sets, op)
		}
		s.passReturn(at, c, sets)
	}
	return true
}

// passReturn updates the candidate linearization c as it moves past s.returns[at]. c must already include the
// operation that returns there. If that is the last return of the history, the search has succeeded.
func (s *search) passReturn(at int32, c *candidate, sets opSets) {
	if slot := s.info[s.returns[at]].slot; at >= s.firstLateReturn {
		// openExcept keeps listing an operation that returns after the last call. This bit stops the search from
		// running it again.
		sets.changedState().set(slot)
	} else {
		// A later operation will reuse these bits.
		sets.changedState().clear(slot)
		sets.linearized().clear(slot)
	}
	switch {
	case int(at) == len(s.returns)-1:
		s.succeeded, s.solution = true, c.lastNode
	case at == s.furthestReturn():
		s.addReturnPoint(c.state)
		c.reorderings = 0 // no other candidate has come this far, so this one is probably right
	}
}
