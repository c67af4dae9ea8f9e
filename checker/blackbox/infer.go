package blackbox

// This file infers which operations overwrite the whole state, as a write to a register does. Knowing that
// makes the search much faster. If write(1) and write(2) are both open and the search runs write(2), it can
// count write(1) as having happened just before. It does not have to try every subset of the open writes.
//
// The inference comes from running each operation on two sample states, so it can be wrong. A wrong inference
// can make the search accept an illegal history, but never reject a legal one. So if the search finds no
// linearization, there is none. If it finds one, the replay before every Ok verifies it.

// behavior says whether an operation acts like a write, like an append, or like neither. It comes from the
// model's hints, or is inferred by running the operation on sample states.
type behavior uint8

const (
	// mayBeIllegal is the cautious default, which allows no shortcut. It covers operations that some state
	// refuses, operations that only read, and those about which nothing is known.
	mayBeIllegal behavior = iota
	// alwaysUpdates is an update that is legal in every state, but whose result depends on the state, like an
	// append.
	alwaysUpdates
	// alwaysOverwrites is an update that is legal in every state and always produces the same state, like a
	// write.
	alwaysOverwrites
)

// probeStates holds the two sample states on which search.probe runs an operation. If the operation turns
// both into the same state, it probably overwrites any state.
type probeStates struct {
	initial any        // the model's initial state
	recent  maybeState // the most recent sample that differs from the initial state
	tried   int        // the number of operations that seesOverwrite has examined
}

// classify decides whether op acts like a write, like an append, or like neither. It uses the model's hint if
// there is one. Otherwise, if the strategy allows inference, it runs op on sample states. state is one such
// sample, taken from the point in the history where op begins.
func (s *search) classify(op int32, state any) behavior {
	switch hint := s.info[op].hint; {
	case hint == overwritesHint:
		return alwaysOverwrites
	case hint == readOnlyHint || !s.infersOverwrites:
		return mayBeIllegal
	default:
		return s.probe(op, state)
	}
}

// workPerProbe limits the cost of looking for overwrites in a long history that has none.
const workPerProbe = 1 << 8

// seesOverwrite reports whether any operation that the search has met so far seems to overwrite the whole
// state, as a write does. Only then is it worth restarting a slow search with strategy.infersOverwrites. Each
// call resumes where the previous one stopped.
func (s *search) seesOverwrite() bool {
	var state any
	if s.probed.tried < s.called {
		s.eachCandidate(&s.points[s.furthestReturn()], func(id int32) { state = s.candidates.at(id).state })
	}
	for ; s.probed.tried < min(s.called, inferAfter+s.work/workPerProbe); s.probed.tried++ {
		op := s.calls[s.probed.tried]
		hint := s.info[op].hint
		if hint == overwritesHint || hint == noHint && s.probe(op, state) == alwaysOverwrites {
			return true
		}
	}
	return false
}

// probe infers whether op acts like a write, like an append, or like neither. It runs op on two different
// states and compares the results. One is the model's initial state. The other is state, or an earlier
// sample if state equals the initial state.
func (s *search) probe(op int32, state any) behavior {
	// The model may panic, because op might never meet these states in a real execution. Ignore the panic.
	// probe then returns the zero value, mayBeIllegal, which is safe because it allows no shortcut.
	defer func() { _ = recover() }()
	m, p := s.model, &s.probed
	ok, fromInitial := m.step(s.ctx, p.initial, &s.ops[op])
	if !ok {
		return mayBeIllegal
	}
	if !m.equal(state, p.initial) {
		p.recent = maybeState{state: state, known: true}
	}
	if !p.recent.known {
		return mayBeIllegal
	}
	ok, fromRecent := m.step(s.ctx, p.recent.state, &s.ops[op])
	if !ok || m.equal(fromInitial, p.initial) && m.equal(fromRecent, p.recent.state) {
		return mayBeIllegal
	}
	s.info[op].seenToChangeState = true
	if m.equal(fromInitial, fromRecent) {
		return alwaysOverwrites
	}
	return alwaysUpdates
}
