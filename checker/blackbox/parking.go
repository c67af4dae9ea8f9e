package blackbox

// parking finds places for the operations that timed out and had no effect.
//
// A guidedSearch runs such an operation only when a repair needs it. The others could simply go last. But in a
// nondeterministic model each of them doubles the set of possible states, and only a later reply shrinks it again. So
// the search looks for a position where the operation leaves no trace: a few steps later, the state is the same as
// without it. The operation stays available to repairs, and is inserted there only if none has used it in the end.
type parking struct {
	spots    []parkingSpot // in order of position
	next     int           // the index in timeline.lateOps of the operation to park next
	failures int           // the attempts so far to park that operation
	// credit is how many more attempts may fail. It stops the attempts for a model in which effects never fade.
	credit int
	// tested is how many of timeline.lateOps finish has tried as the last operation.
	tested int
	// last holds the operations that must go last, and that the search has not run yet. It is nil until then.
	last []int32
}

// A parkingSpot says that op can go just before guidedSearch.linearized[position].
type parkingSpot struct {
	op       int32
	position int
}

const (
	parkingStepsMax      = 8 // how soon the effect of an operation must have faded
	parkingAttemptsMax   = 4 // for one operation
	parkingCreditAtStart = 16
)

// freeze gives up the right to change the oldest position of the trail, and perhaps a few more. It first parks
// operations there.
func (s *guidedSearch) freeze() {
	p := &s.parking
	_, oldest := s.prefixAt(s.frozen)
	_, newest := s.prefixAt(len(s.linearized))
	for p.credit > 0 && p.next < len(s.lateOps) {
		op := s.lateOps[p.next]
		if !s.seemsTimedOut(op) || s.includes(newest, op) || p.failures == parkingAttemptsMax {
			p.next, p.failures = p.next+1, 0
			continue
		}
		if !s.mayFollow(oldest, op) {
			break
		}
		steps, ok := s.stepsUntilFaded(op)
		if !ok {
			p.failures, p.credit = p.failures+1, p.credit-1
			break
		}
		p.spots = append(p.spots, parkingSpot{op, s.frozen})
		p.next, p.failures = p.next+1, 0
		if steps > 0 {
			p.credit += parkingAttemptsMax
			s.frozen += steps
			return
		}
	}
	s.frozen++
}

// stepsUntilFaded runs op at the oldest position of the trail, and then the operations from there on. It returns after
// how many of those the state is the same as without op. ok is false if that does not happen soon.
func (s *guidedSearch) stepsUntilFaded(op int32) (steps int, ok bool) {
	state, _ := s.prefixAt(s.frozen)
	for steps := range min(parkingStepsMax, len(s.linearized)-s.frozen) + 1 {
		if steps > 0 {
			op = s.linearized[s.frozen+steps-1]
		}
		ok, state = s.step(state, op, false)
		if !ok {
			break
		}
		if original, _ := s.prefixAt(s.frozen + steps); s.equal(state, original) {
			return steps, true
		}
	}
	return 0, false
}

// finish does one step of the work that remains once s.linearized has all the operations of the guide.
func (s *guidedSearch) finish() {
	p := &s.parking
	state, set := s.prefixAt(len(s.linearized))
	switch {
	case p.tested < len(s.lateOps):
		op := s.lateOps[p.tested]
		p.tested++
		if s.includes(set, op) {
			return
		}
		if ok, _ := s.step(state, op, false); !ok { // so it was only slow, and a repair must find its place
			s.guide.add(op)
		}
	case p.last == nil && p.credit > 0 && p.next < len(s.lateOps) && s.frozen < len(s.linearized):
		s.freeze()
	case p.last == nil:
		p.credit, p.last = 0, s.unparked(set)
	case len(p.last) == 0:
		s.succeeded = true
	default:
		ok, next := s.step(state, p.last[0], true)
		if !ok {
			s.gaveUp = true
			return
		}
		s.push(p.last[0], next)
		p.last = p.last[1:]
	}
}

// unparked returns the operations that are neither in set nor parked. The result is not nil.
func (s *guidedSearch) unparked(set opSet) []int32 {
	parked := make(bitset, s.words)
	for _, spot := range s.parking.spots {
		parked.set(s.info[spot.op].slot)
	}
	ops := []int32{}
	for _, op := range s.lateOps {
		if !s.includes(set, op) && !parked.has(s.info[op].slot) {
			ops = append(ops, op)
		}
	}
	return ops
}

// solution returns the linearization that a successful search has found.
func (s *guidedSearch) solution() []int32 {
	if len(s.linearized) == len(s.ops) {
		return s.linearized
	}
	_, set := s.prefixAt(len(s.linearized))
	order, copied := make([]int32, 0, len(s.ops)), 0
	for _, spot := range s.parking.spots {
		if !s.includes(set, spot.op) {
			order = append(append(order, s.linearized[copied:spot.position]...), spot.op)
			copied = spot.position
		}
	}
	return append(order, s.linearized[copied:]...)
}
