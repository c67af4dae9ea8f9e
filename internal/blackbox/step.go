package blackbox

import "fmt"

// outcome is the effect of an operation on one state.
type outcome uint8

const (
	refused outcome = iota
	unchanged
	changed
)

// step applies op to a state, and checks the result against the hints.
func (s *search) step(state any, op int32) (outcome, any) {
	info := &s.info[op]
	ok, next := s.model.step(s.ctx, state, &s.ops[op])
	if info.effect == overwrites {
		s.checkOverwrite(state, op, ok, next)
	}
	if !ok {
		s.optional.clear(info.slot)
		return refused, nil
	}
	if s.model.equal(state, next) {
		return unchanged, next
	}
	if info.effect == readOnly {
		s.wrongHint(op, "is said to only read, but changes %s to %s", state, next)
	}
	info.mutates = true
	return changed, next
}

// checkOverwrite verifies the hint that op overwrites the state, given the result of one step (`ok` and
// `next`). The model must have allowed op, and must have returned the same state as when the search first
// tried op. Otherwise the search ends with ErrWrongHint.
func (s *search) checkOverwrite(state any, op int32, ok bool, next any) {
	first := &s.overwrote[op]
	switch {
	case s.ctx.Err() != nil:
	case !ok:
		s.wrongHint(op, "is said to overwrite any state, but %s refuses it", state)
	case !first.known:
		*first = result{state: next, known: true}
	case !s.model.equal(first.state, next):
		s.wrongHint(op, "is said to overwrite any state, but leaves both %s and %s", first.state, next)
	}
}

// wrongHint ends the search with an error that wraps ErrWrongHint. The message describes op, and continues
// with `format`, which must have one %s for each of the given states.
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
