package blackbox

import (
	"context"

	"github.com/anishathalye/porcupine"
)

// A partitionCheck decides whether one independent part of a history, such as the operations on one key, is
// linearizable. It starts with a search that takes risky shortcuts. If the result is in doubt, it runs more
// careful searches until one is conclusive.
type partitionCheck struct {
	ops               []porcupine.Operation
	timeline          timeline
	search            search
	turns             int  // how often the scheduler has run this check
	fallbackAfter     int  // the value of search.steps at which to try Porcupine; see fallBack
	mayStartInferring bool // whether the check may still switch to strategy.infersOverwrites
	panicked          bool // whether the model has panicked; see recoverOnce

	ended  bool
	result Result
	err    error
}

func newPartitionCheck(ops []porcupine.Operation) *partitionCheck {
	p := takeIdle()
	p.ops, p.turns, p.mayStartInferring, p.panicked, p.ended = ops, 0, true, false, false
	p.search.steps, p.fallbackAfter = 0, stuckBase+len(ops)*stuckPerOp
	return p
}

const (
	// expansionsPerTurn is how many candidate linearizations one check may try before it makes way for the
	// checks of the history's other partitions.
	expansionsPerTurn = 1 << 7
	// inferAfter is how many candidate linearizations a search may try without getting further in the
	// history. After that, the check looks for operations that act like writes, and restarts the search with
	// a shortcut for them (see infer.go). The delay spares easy histories the cost of looking.
	inferAfter = 1 << 8
	// A search that infers which operations are writes can be wrong, so it records the sequences that it
	// tries, in order to verify the final one. These constants bound the memory for that. With n operations,
	// the search stops recording after orderNodesBase + n*orderNodesPerOp nodes. There is no such limit if
	// Options.Explain is set.
	orderNodesBase  = 1 << 22
	orderNodesPerOp = 1 << 6
)

// remainingWork estimates how much work is left before this check could report a violation. The scheduler
// runs the check with the lowest estimate first.
//
// To report a violation, the search must rule out every linearization. So the estimate counts the candidates
// that are still queued, and the returns over which they are spread. It also grows each time that the check
// runs, so that other checks do not starve.
func (p *partitionCheck) remainingWork() int {
	const perReturn, returnsMax, perTurn = 16, 256, 4
	s := &p.search
	return s.queued + perReturn*min(int(s.furthestReturn()-s.lowestQueue), returnsMax) + perTurn*p.turns
}

// takeTurn continues the check for a short while. It sets p.ended if the check is over.
func (p *partitionCheck) takeTurn(ctx context.Context, m *Model, o Options) {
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
	case s.run(expansionsPerTurn):
		p.conclude(m, o)
	case max(int(s.candidates.size), len(s.orderTree)) > candidatesMax:
		p.end(porcupine.Unknown, nil)
	case s.steps >= p.fallbackAfter:
		p.fallBack(ctx, m)
	case p.mayStartInferring && s.sinceProgress > inferAfter && s.seesOverwrite():
		p.mayStartInferring = false
		p.restart(strategy{assumeTimeoutsFrom: s.assumeTimeoutsFrom, infersOverwrites: true, recordsOrders: true})
	case !o.Explain && len(s.orderTree) > orderNodesBase+orderNodesPerOp*len(p.ops):
		s.recordsOrders, s.orderTree = false, nil
	}
}

// recoverOnce handles the model's first panic. It must be deferred.
//
// This package runs operations on states that Porcupine might never reach, so even a model that works with
// Porcupine can panic here. recoverOnce therefore restarts the search, and treats any step that panics as
// illegal. A linearization that is found this way is still valid.
func (p *partitionCheck) recoverOnce(ctx context.Context, m *Model, o Options) {
	if p.panicked || recover() == nil {
		return
	}
	p.panicked, p.mayStartInferring, p.ended = true, true, false
	how := strategy{assumeTimeoutsFrom: p.timeline.firstLateReturn, recordsOrders: o.Explain}
	p.search.start(ctx, m.refusingOnPanic(), &p.timeline, how)
}

// begin prepares the history and starts searching it. If the result is clear without a search, as for a short
// history in which no operations overlap, begin ends the check instead.
func (p *partitionCheck) begin(ctx context.Context, m *Model, o Options) {
	if ctx.Err() != nil && len(p.ops) > 0 {
		p.end(porcupine.Unknown, nil)
		return
	}
	if len(p.ops) <= expansionsPerTurn && isSequential(p.ops) {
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
	how := strategy{assumeTimeoutsFrom: p.timeline.firstLateReturn, recordsOrders: o.Explain}
	p.search.start(ctx, m, &p.timeline, how)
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
		switch hint := m.hintFor(op); {
		case ctx.Err() != nil, !ok && hint == overwritesHint, ok && hint == readOnlyHint && !m.equal(state, next):
			return porcupine.Unknown
		case !ok:
			return porcupine.Illegal
		}
		state = next
	}
	return porcupine.Ok
}

// conclude sets the verdict after a search has ended. If one of the search's shortcuts leaves the result in
// doubt, conclude starts a more careful search instead.
func (p *partitionCheck) conclude(m *Model, o Options) {
	s := &p.search
	withoutInference := strategy{assumeTimeoutsFrom: s.assumeTimeoutsFrom, recordsOrders: o.Explain}
	switch {
	case s.err != nil:
		p.end(porcupine.Unknown, s.err)
	case s.succeeded && (!s.reliedOnInference || s.verifySolution()):
		p.end(porcupine.Ok, nil)
	case s.ctx.Err() != nil:
		p.end(porcupine.Unknown, nil)
	case s.succeeded:
		// The linearization depends on an inference about which operations are writes, and could not be
		// verified.
		p.restart(withoutInference)
	case s.furthestReturn() >= s.assumeTimeoutsFrom:
		// The search assumed that the operations that return last had timed out, and would be legal in any
		// state. So it could drop candidates that had already linearized them. But such an operation may
		// just have been slow. The search failed at or after the return of one, so a dropped candidate might
		// have succeeded.
		//
		// On the first retry, assume a timeout only for the operations that return after the point of
		// failure. On the second retry, assume none.
		stricter := s.strategy
		stricter.assumeTimeoutsFrom = int32(len(p.ops))
		if s.assumeTimeoutsFrom == s.firstLateReturn {
			stricter.assumeTimeoutsFrom = s.furthestReturn() + 1
		}
		p.restart(stricter)
	case s.model != m:
		// The search treated panics of the model as illegal steps (see recoverOnce), which may be why it
		// failed. Search once more with the original model, using only steps that Porcupine would try. If the
		// model panics now, the panic reaches the user.
		p.mayStartInferring = false
		s.start(s.ctx, m, &p.timeline, withoutInference)
	case !o.Explain:
		p.end(porcupine.Illegal, nil)
	case s.reliedOnInference:
		// The history is not linearizable, but a wrong inference may have carried the search past the first
		// violation. The explanation must show the first one.
		p.restart(withoutInference)
	default:
		p.end(porcupine.Illegal, nil)
		p.result.Violation = s.violation()
	}
}

func (p *partitionCheck) restart(how strategy) {
	p.search.start(p.search.ctx, p.search.model, &p.timeline, how)
}

func (p *partitionCheck) end(verdict porcupine.CheckResult, err error) {
	p.ended, p.result, p.err = true, Result{Verdict: verdict}, err
}
