package blackbox

import (
	"context"
	"fmt"
)

// stepper is what the frontier search and the call-order search have in common. It counts a search's work, and tests
// the model's hints.
type stepper struct {
	*timeline
	ctx   context.Context
	model *Model
	// work counts the calls of the model's Step and Equal functions, and the iterations of the search's loop.
	work int
	err  error // wraps ErrWrongHint
}

// maybeState is a model state that may be missing. It needs a flag because nil is a valid state.
type maybeState struct {
	state any
	known bool
}

// checkHint sets s.err if a step contradicts one of the model's hints. ok and "next" are the result of running op on
// state.
func (s *stepper) checkHint(state any, op int32, ok bool, next any) {
	switch hint := s.info[op].hint; {
	case hint == overwritesHint:
		s.checkOverwrite(state, op, ok, next)
	case hint == readOnlyHint && ok && !s.model.equal(state, next):
		s.wrongHint(op, "is said to only read, but changes %s to %s", state, next)
	}
}

// checkOverwrite tests the user's hint that op overwrites the state. The hint promises that op is legal in
// every state, and always produces the same state, as write(1) always produces 1. ok and "next" are the
// result of running op on state. If they break the promise, the search ends with ErrWrongHint.
func (s *stepper) checkOverwrite(state any, op int32, ok bool, next any) {
	first := &s.firstResults[op]
	switch {
	case ok && !first.known:
		*first = maybeState{state: next, known: true}
	case ok && identical(first.state, next), s.ctx.Err() != nil:
	case !ok:
		s.wrongHint(op, "is said to overwrite any state, but %s refuses it", state)
	case !s.model.equal(first.state, next):
		s.wrongHint(op, "is said to overwrite any state, but leaves both %s and %s", first.state, next)
	}
}

// wrongHint ends the search because op has contradicted its ReadOnly or Overwrites hint. The error wraps
// ErrWrongHint, and names op. format says what op did wrong, and must have one %s for each of the given
// states.
func (s *stepper) wrongHint(op int32, format string, states ...any) {
	if s.err != nil {
		return
	}
	texts := make([]any, len(states))
	for i, state := range states {
		texts[i] = s.model.StateText(state)
	}
	s.err = fmt.Errorf("%w: %s %s", ErrWrongHint, s.model.OperationText(s.ops[op]), fmt.Sprintf(format, texts...))
}
