package blackbox

import (
	"context"

	"github.com/anishathalye/porcupine"
)

// partition is the check of one partition of a history. It runs one search after another, each with a different
// strategy, until one of them is conclusive.
type partition struct {
	ops      []porcupine.Operation
	timeline timeline
	search   search
	turns    int
	mayGuess bool // true until a search with guesses has been started
	panicked bool // whether a search has panicked; see recoverOnce

	ended  bool
	result Result
	err    error
}

func newPartition(ops []porcupine.Operation) *partition {
	p := takeIdle()
	p.ops, p.turns, p.mayGuess, p.panicked, p.ended = ops, 0, true, false, false
	return p
}

const (
	// turn is the number of configurations that a partition's search expands before other partitions may run.
	turn = 1 << 7
	// guessAfter is how many expansions a search may make without reaching a new level. After that, if some
	// operation seems to overwrite the state, the search restarts with guesses (see guess.go). The delay
	// spares easy histories the cost of guessing.
	guessAfter = 1 << 8
	// To verify its guesses, a search must record the orders that it tries, in search.trail. These constants
	// bound that memory. With n operations, the search stops recording after trailBase + n*trailPerOp
	// entries. There is no such limit if Options.Explain is set.
	trailBase  = 1 << 22
	trailPerOp = 1 << 6
)

// distance estimates how much work is left before this partition could show a violation.
//
// To show one, the search must rule out every order. So the estimate counts the queued configurations and the
// unfinished levels. It also counts the turns already taken, so that other partitions do not starve.
func (p *partition) distance() int {
	const perLevel, levelsMax, perTurn = 16, 256, 4
	s := &p.search
	return s.queued + perLevel*min(int(s.deepest()-s.bottom), levelsMax) + perTurn*p.turns
}

// takeTurn continues the check for one turn. It sets p.ended if the check is over.
func (p *partition) takeTurn(ctx context.Context, m *Model, o Options) {
	s := &p.search
	if p.turns == 0 {
		p.begin(ctx, m, o)
		if p.ended {
			return
		}
	}
	p.turns++
	defer p.recoverOnce(ctx, m, o)
	switch {
	case s.run(turn):
		p.conclude(m, o)
	case max(int(s.configs.size), len(s.trail)) > configsMax:
		p.end(porcupine.Unknown, nil)
	case p.mayGuess && s.stalled > guessAfter && s.findOverwrite():
		p.mayGuess = false
		p.restart(strategy{lenientFrom: s.lenientFrom, guesses: true, recordsOrders: true})
	case !o.Explain && len(s.trail) > trailBase+trailPerOp*len(p.ops):
		s.recordsOrders, s.trail = false, nil
	}
}

// recoverOnce handles the model's first panic. It must be deferred.
//
// We try steps that Porcupine never would, so even a model that works with Porcupine can panic here.
// recoverOnce restarts the search, and this time a step that panics counts as illegal.
//
// If the new search finds an order, the history is legal. If not, partition.conclude searches once more,
// using only steps that Porcupine would try. A panic in that last search reaches the user.
func (p *partition) recoverOnce(ctx context.Context, m *Model, o Options) {
	if p.panicked || recover() == nil {
		return
	}
	p.panicked, p.mayGuess, p.ended = true, true, false
	how := strategy{lenientFrom: p.timeline.tailLevel, recordsOrders: o.Explain}
	p.search.start(ctx, m.refusingOnPanic(), &p.timeline, how)
}

// begin starts the first search, or ends the check if it needs none.
func (p *partition) begin(ctx context.Context, m *Model, o Options) {
	if ctx.Err() != nil && len(p.ops) > 0 {
		p.end(porcupine.Unknown, nil)
		return
	}
	if len(p.ops) <= turn && isSequential(p.ops) {
		verdict := replay(ctx, m, p.ops)
		if verdict == porcupine.Ok || verdict == porcupine.Illegal && !o.Explain {
			p.end(verdict, nil)
			return
		}
	}
	if err := p.timeline.index(m, p.ops); err != nil {
		p.end(porcupine.Unknown, err)
		return
	}
	p.search.start(ctx, m, &p.timeline, strategy{lenientFrom: p.timeline.tailLevel, recordsOrders: o.Explain})
}

// isSequential reports whether each operation returns before the next one is called. That is common in a history with
// many keys, and leaves only one order to try.
func isSequential(ops []porcupine.Operation) bool {
	for i := range ops {
		if ops[i].Return < ops[i].Call || i > 0 && ops[i].Call <= ops[i-1].Return {
			return false
		}
	}
	return true
}

// replay checks a history in which no operations overlap, by applying them to the model in order.
//
// It returns porcupine.Unknown if ctx ends, or if a step contradicts a hint. The caller then falls back to a
// full search, which reports the wrong hint as an error.
func replay(ctx context.Context, m *Model, ops []porcupine.Operation) porcupine.CheckResult {
	state := m.Init()
	for i := range ops {
		op := &ops[i]
		ok, next := m.step(ctx, state, op)
		switch effect := m.effect(op); {
		case ctx.Err() != nil, !ok && effect == overwrites, ok && effect == readOnly && !m.equal(state, next):
			return porcupine.Unknown
		case !ok:
			return porcupine.Illegal
		}
		state = next
	}
	return porcupine.Ok
}

// conclude sets the verdict after a search has ended, or starts a more careful search if the result is in
// doubt. Two shortcuts can cause doubt:
//   - Guessing can accept an illegal history (see guess.go), so the order must be verified.
//   - Treating operations as "optional" can reject a legal history.
//
// Porcupine's users record a timeout as a return at the very end, and their models allow it in every state.
// So the search assumes that an operation that returns after the last call can always go last. It calls that
// operation optional, and avoids trying every subset of the timeouts.
//
// The assumption can be wrong, because the operation may just be slow.
func (p *partition) conclude(m *Model, o Options) {
	s := &p.search
	withoutGuesses := strategy{lenientFrom: s.lenientFrom, recordsOrders: o.Explain}
	switch {
	case s.err != nil:
		p.end(porcupine.Unknown, s.err)
	case s.legal && (!s.guessed || s.verify()):
		p.end(porcupine.Ok, nil)
	case s.ctx.Err() != nil:
		p.end(porcupine.Unknown, nil)
	case s.legal:
		p.restart(withoutGuesses)
	case s.deepest() >= s.lenientFrom:
		// The search failed at or after the return of an optional operation, so the failure is in doubt. On
		// the first retry, only operations that return after the failure stay optional. On the second, none
		// do.
		stricter := s.strategy
		stricter.lenientFrom = int32(len(p.ops))
		if s.lenientFrom == s.tailLevel {
			stricter.lenientFrom = s.deepest() + 1
		}
		p.restart(stricter)
	case s.model != m: // the failure may be due to a panic; see recoverOnce
		p.mayGuess = false
		s.start(s.ctx, m, &p.timeline, withoutGuesses)
	case !o.Explain:
		p.end(porcupine.Illegal, nil)
	case s.guessed: // the violation may be earlier than the level of the failure
		p.restart(withoutGuesses)
	default:
		p.end(porcupine.Illegal, nil)
		p.result.Violation = s.violation()
	}
}

func (p *partition) restart(how strategy) {
	p.search.start(p.search.ctx, p.search.model, &p.timeline, how)
}

func (p *partition) end(verdict porcupine.CheckResult, err error) {
	p.ended, p.result, p.err = true, Result{Verdict: verdict}, err
}
