package blackbox

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// A partitionCheck decides whether one independent part of a history, such as the operations on one key, is
// linearizable. It lets the searches take turns, until one is conclusive.
type partitionCheck struct {
	checkState
	// A later check reuses the memory of these.
	timeline  timeline
	search    search          // starts with its first turn
	callOrder callOrderSearch // starts with its first turn
}

// checkState is the part of a partitionCheck that each check begins afresh.
type checkState struct {
	ctx      context.Context
	model    *Model
	explains bool
	index    int // among the history's partitions
	siblings int // the number of other partitions
	ops      []porcupine.Operation

	turns      int            // how often the scheduler has run this check
	guided     guidedSearches // start with their first turn
	knownLegal int32          // for frontier.knownLegal

	guidedMeter, searchMeter, callOrderMeter    meter
	guidedGaveUp, searchGaveUp, callOrderGaveUp bool

	triedInferring bool  // whether the check may no longer switch to strategy.infersOverwrites
	panicked       bool  // whether the model has panicked in the frontier search; see recoverOnce
	refuted        bool  // whether the verdict is porcupine.Illegal, and only the explanation is missing
	breach         error // if set, only porcupine.Ok can be trusted; wraps ErrBrokenContract

	ended  bool
	result Partition
	err    error
}

const (
	// workPerTurn is how much work a search may do before it makes way for the checks of the history's
	// other partitions.
	workPerTurn = 1 << 9
	// inferAfter is how many candidate linearizations a search may try without getting further in the
	// history. After that, the check looks for operations that act like writes, and restarts the search with
	// a shortcut for them (see infer.go). The delay spares easy histories the cost of looking.
	inferAfter = 1 << 8
	// The restart throws the search's work away, so it may try one more candidate for each workPerPatience of that.
	workPerPatience = 1 << 8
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
func (p *partitionCheck) takeTurn() {
	if p.turns == 0 {
		p.begin()
		if p.ended {
			return
		}
	}
	p.turns++
	switch allowance := p.allowance(); {
	case p.ctx.Err() != nil:
		p.giveUp(nil)
	case !p.callOrderGaveUp && !p.callOrder.stoppedAdvancing:
		p.runCallOrder() // until its first dead end, it wastes nothing
	case allowance <= 0 && !p.callOrderGaveUp:
		p.runCallOrder()
	case p.isGuidedSearchsTurn():
		if order := p.runGuided(max(allowance, turnTime)); order != nil {
			p.accept(order)
		}
	case !p.searchGaveUp:
		p.runSearch(max(allowance, turnTime))
	case !p.callOrderGaveUp:
		p.runCallOrder()
	default:
		p.giveUp(p.breach)
	}
}

// begin prepares the history for the searches. If the result is clear without a search, it ends the check instead.
func (p *partitionCheck) begin() {
	if p.ctx.Err() != nil && len(p.ops) > 0 {
		p.end(porcupine.Unknown, nil)
		return
	}
	if isSequential(p.ops) {
		p.checkSequential()
		if p.ended {
			return
		}
	}
	if err := p.timeline.index(p.model, p.ops); err != nil {
		p.end(porcupine.Unknown, err)
	}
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

// checkSequential ends the check of a history in which no operations overlap, by replaying them. If the replay stops
// at an operation that has a hint, it leaves the check to the searches, which report a wrong hint as an error.
func (p *partitionCheck) checkSequential() {
	m, order := p.model, make([]int32, len(p.ops))
	for i := range order {
		order[i] = int32(i)
	}
	legal, state := m.replay(p.ctx, p.ops, order, func(op int32, before, after any) bool {
		return m.hintFor(&p.ops[op]) != readOnlyHint || m.equal(before, after)
	})
	switch {
	case legal == len(order):
		p.accept(order)
	case p.ctx.Err() != nil:
		p.end(porcupine.Unknown, nil)
		p.result.orders = [][]int32{order[:legal]}
	case m.hintFor(&p.ops[legal]) == noHint:
		p.end(porcupine.Illegal, nil)
		if p.explains {
			p.result.orders = [][]int32{order[:legal]}
			p.result.Violation = &Violation{Culprit: legal, States: []any{state}, Order: convert[int](order[:legal])}
		}
	}
}

// runGuided gives the guided searches a turn. It returns their linearization once they have found one, and the replay
// has accepted it. They give up if the replay refuses it or the model panics; the other searches find out why.
func (p *partitionCheck) runGuided(limit time.Duration) (order []int32) {
	defer func() {
		if recover() != nil {
			p.guidedGaveUp = true
		}
	}()
	g := &p.guided
	if g.furthest == nil {
		g.start(p.ctx, p.model, &p.timeline)
	}
	p.guidedGaveUp = p.guidedMeter.run(g, limit, min(guidedBatch+g.work/4, workPerTurn))
	p.knownLegal = 0
	if g.fitsHistory(g.workAtProgress) { // if they get stuck all the same, there is probably a violation
		p.knownLegal = g.furthestReturn()
	}
	if g.furthest.succeeded {
		if order := g.furthest.solution(); p.isLegal(p.model, order) {
			return order
		}
	}
	return nil
}

// runSearch gives the frontier search a turn.
func (p *partitionCheck) runSearch(limit time.Duration) {
	defer p.recoverOnce()
	s := &p.search
	if !s.hasStarted() {
		s.start(p.ctx, p.model, &p.timeline, strategy{assumeTimeoutsFrom: p.timeline.firstLateReturn})
	}
	s.knownLegal = p.knownLegal
	switch {
	case p.searchMeter.run(s, limit, workPerTurn):
		p.concludeSearch()
	case max(int(s.candidates.size), len(s.orderTree)) > candidatesMax:
		p.searchGaveUp = true
	case !p.triedInferring && s.sinceProgress > inferAfter+s.work/workPerPatience && s.seesOverwrite():
		how := s.strategy
		p.triedInferring, how.infersOverwrites = true, true
		p.restart(how)
	default:
		s.makeRoomInOrderTree()
	}
}

// recoverOnce handles the model's first panic in the frontier search. It must be deferred.
//
// That search runs operations on states that Porcupine might never reach, so even a model that works with
// Porcupine can panic there. recoverOnce therefore restarts the search, and treats any step that panics as
// illegal. A linearization that is found this way is still valid.
func (p *partitionCheck) recoverOnce() {
	if p.panicked || recover() == nil {
		return
	}
	p.panicked, p.triedInferring, p.ended = true, false, false
	how := strategy{assumeTimeoutsFrom: p.timeline.firstLateReturn}
	p.search.start(p.ctx, p.model.refusingOnPanic(), &p.timeline, how)
}

// concludeSearch sets the verdict after the frontier search has ended. If one of the search's shortcuts leaves the
// result in doubt, it starts a more careful search instead.
func (p *partitionCheck) concludeSearch() {
	s := &p.search
	if s.succeeded && s.err == nil {
		if order := s.recordedOrder(s.solution); p.isLegal(s.model, order) {
			p.accept(order)
			return
		}
	}
	how := s.strategy
	switch {
	case s.err != nil:
		p.end(porcupine.Unknown, s.err)
	case p.ctx.Err() != nil:
		p.giveUp(nil)
	case s.succeeded && s.reliedOnInference:
		how.infersOverwrites = false
		p.restart(how)
	case s.reliedOnEqual:
		// Equal may ignore something that Step reads, so a dropped state might have succeeded.
		how.distrustsEqual = true
		p.restart(how)
	case s.succeeded:
		p.searchGaveUp, p.breach = true, p.explainFailedReplay(s.recordedOrder(s.solution))
	case s.furthestReturn() >= s.assumeTimeoutsFrom:
		// The search assumed that the operations that return last had timed out, and would be legal in any
		// state. So it could drop candidates that had already linearized them. But such an operation may
		// just have been slow. The search failed at or after the return of one, so a dropped candidate might
		// have succeeded.
		//
		// On the first retry, assume a timeout only for the operations that return after the point of
		// failure. On the second retry, assume none.
		how.assumeTimeoutsFrom = int32(len(p.ops))
		if s.assumeTimeoutsFrom == s.firstLateReturn {
			how.assumeTimeoutsFrom = s.furthestReturn() + 1
		}
		p.restart(how)
	case s.model != p.model:
		// The search treated panics of the model as illegal steps (see recoverOnce), which may be why it
		// failed. Search once more with the original model, using only steps that Porcupine would try. If the
		// model panics now, the panic reaches the user.
		p.triedInferring, how.infersOverwrites = true, false
		s.start(p.ctx, p.model, &p.timeline, how)
	default:
		p.concludeFailedSearch()
	}
}

// concludeFailedSearch handles a frontier search that has ruled out every linearization.
func (p *partitionCheck) concludeFailedSearch() {
	s := &p.search
	p.breach = p.probeFailure(s.progress)
	switch {
	case p.breach != nil:
		p.searchGaveUp = true // the call-order search may still find an order that survives the replay
	case p.explains && s.reliedOnInference && !p.isLegal(p.model.refusingOnPanic(), s.progress().shortestOrder()):
		// A wrong inference has carried the search past the first violation, which the explanation must show.
		how := s.strategy
		p.refuted, how.infersOverwrites = true, false
		p.restart(how)
	default:
		p.reject(s.progress)
	}
}

func (p *partitionCheck) restart(how strategy) {
	p.search.start(p.ctx, p.search.model, &p.timeline, how)
}

// runCallOrder gives the call-order search a turn. If the model panics, that search gives up, because the frontier
// search may find a linearization that avoids the panic.
func (p *partitionCheck) runCallOrder() {
	defer func() {
		if !p.searchGaveUp && recover() != nil {
			p.callOrder, p.callOrderGaveUp = callOrderSearch{}, true
		}
	}()
	if !p.callOrder.hasStarted() {
		p.callOrder.start(p.ctx, p.model, &p.timeline)
	}
	switch {
	case !p.callOrder.stoppedAdvancing:
		p.callOrder.advance(workPerTurn)
		if p.callOrder.succeeded() || p.callOrder.err != nil {
			p.concludeCallOrder()
		}
	case p.callOrderMeter.run(&p.callOrder, turnTime, math.MaxInt):
		p.concludeCallOrder()
	case len(p.callOrder.prefixes) > prefixesMax:
		p.callOrder, p.callOrderGaveUp = callOrderSearch{}, true
	}
}

// concludeCallOrder sets the verdict after the call-order search has ended.
func (p *partitionCheck) concludeCallOrder() {
	s := &p.callOrder
	order := s.order(s.current)
	isReplay := s.steps == len(order) // it has called Step for nothing but this order
	switch {
	case s.err == nil && s.succeeded() && (isReplay || p.isLegal(p.model, order)):
		p.accept(order)
	case s.appends.appendedInPlace && p.ctx.Err() == nil:
		// One append may have overwritten another; see appendGuard.
		s.reset()
		s.start(p.ctx, p.model, &p.timeline)
		s.appends.alwaysClips = true
	case s.err != nil:
		p.end(porcupine.Unknown, s.err)
	case p.ctx.Err() != nil:
		p.giveUp(nil)
	case p.breach != nil:
		p.giveUp(p.breach)
	case s.succeeded():
		p.giveUp(p.explainFailedReplay(order))
	default:
		if err := p.probeFailure(s.progress); err != nil {
			p.giveUp(err)
			return
		}
		p.reject(s.progress)
	}
}

// isLegal reports whether m accepts every step of an order.
func (p *partitionCheck) isLegal(m *Model, order []int32) bool {
	legal, _ := m.replay(p.ctx, p.ops, order, nil)
	return legal == len(order)
}

// accept ends the check with a linearization that has been replayed.
func (p *partitionCheck) accept(order []int32) {
	if !isCompleteAndTimely(p.ops, order) {
		panic("blackbox: a linearization lacks operations, or contradicts their times")
	}
	p.end(porcupine.Ok, nil)
	if p.explains {
		p.result.orders = [][]int32{order}
	}
}

// isCompleteAndTimely reports whether an order has every operation once, and none after one that was called after its
// return.
func isCompleteAndTimely(ops []porcupine.Operation, order []int32) bool {
	seen, latestCall := make(bitset, (len(ops)+63)/64), int64(math.MinInt64)
	for _, op := range order {
		if seen.has(op) || ops[op].Return < latestCall {
			return false
		}
		seen.set(op)
		latestCall = max(latestCall, ops[op].Call)
	}
	return len(order) == len(ops)
}

// reject ends the check after a search has ruled out every linearization.
func (p *partitionCheck) reject(furthest func() progress) {
	p.end(porcupine.Illegal, nil)
	if p.explains {
		pr := furthest()
		p.result.orders, p.result.Violation = pr.longestOrders(), pr.violation(&p.timeline)
	}
}

// giveUp ends the check before any search is conclusive. err may be nil.
func (p *partitionCheck) giveUp(err error) {
	p.end(porcupine.Unknown, err)
	if p.refuted {
		p.result.Verdict = porcupine.Illegal
	}
	switch guided := p.guided.furthestReturn(); {
	case !p.explains:
	case p.search.succeeded:
		p.result.orders = [][]int32{p.search.recordedOrder(p.search.solution)}
	case guided > max(p.callOrder.furthest, p.search.furthestReturn()):
		p.result.orders = [][]int32{p.guided.furthest.linearized}
	case p.callOrder.hasStarted() && p.callOrder.furthest > p.search.furthestReturn():
		p.result.orders = p.callOrder.progress().longestOrders()
	case p.search.hasStarted():
		p.result.orders = p.search.progress().longestOrders()
	}
}

func (p *partitionCheck) end(verdict porcupine.CheckResult, err error) {
	p.ended, p.result, p.err = true, Partition{Verdict: verdict, model: p.model}, err
	if p.explains {
		p.result.Ops = slices.Clone(p.ops)
	}
}
