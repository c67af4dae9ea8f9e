package blackbox

import "fmt"

// outcome says what happened when the model ran an operation on one state.
type outcome uint8

const (
	refused outcome = iota
	unchanged
	changed
)

// step runs op on a state, and returns the outcome and the new state. If the result contradicts one of the
// model's hints, step also sets s.err.
func (s *search) step(state any, op int32) (outcome, any) {
	s.steps++
	info := &s.info[op]
	ok, next := s.model.step(s.ctx, state, &s.ops[op])
	if info.hint == overwritesHint {
		s.checkOverwrite(state, op, ok, next)
	}
	if !ok {
		// An operation that timed out would be legal in every state, so stop assuming that of op.
		s.assumedTimedOut.clear(info.slot)
		return refused, nil
	}
	if s.model.equal(state, next) {
		return unchanged, next
	}
	if info.hint == readOnlyHint {
		s.wrongHint(op, "is said to only read, but changes %s to %s", state, next)
	}
	info.seenToChangeState = true
	return changed, next
}

// checkOverwrite tests the user's hint that op overwrites the state. The hint promises that op is legal in
// every state, and always produces the same state, as write(1) always produces 1. `ok` and `next` are the
// result of running op on `state`. If they break the promise, the search ends with ErrWrongHint.
func (s *search) checkOverwrite(state any, op int32, ok bool, next any) {
	first := &s.firstResults[op]
	switch {
	case s.ctx.Err() != nil:
	case !ok:
		s.wrongHint(op, "is said to overwrite any state, but %s refuses it", state)
	case !first.known:
		*first = maybeState{state: next, known: true}
	case !s.model.equal(first.state, next):
		s.wrongHint(op, "is said to overwrite any state, but leaves both %s and %s", first.state, next)
	}
}

// wrongHint ends the search because op has contradicted its ReadOnly or Overwrites hint. The error wraps
// ErrWrongHint, and names op. `format` says what op did wrong, and must have one %s for each of the given
// states.
func (s *search) wrongHint(op int32, format string, states ...any) {
	if s.err != nil {
		return
	}
	texts := make([]any, len(states))
	for i, state := range states {
		texts[i] = s.model.StateText(state)
	}
	s.err = fmt.Errorf("%w: %s %s", ErrWrongHint, s.model.OperationText(s.ops[op]), fmt.Sprintf(format, texts...))
}
