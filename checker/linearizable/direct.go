package linearizable

import (
	"context"
	"math"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/zones"
	"senkei/checker/model"
	"senkei/history"
)

// This file decides the history of a key directly, with an algorithm that is specialized for one kind of
// object. That is much faster than the general search for a legal order. decideDirectly picks one of these:
//
//   - decideByZones, for registers in which every write has a different value
//   - decideByModel, for models that bring their own algorithm (model.Decider)
//   - decideBySums, for counters and banks
//   - decideByParts, for objects with several parts, such as a store with many keys
//
// An algorithm that does not apply must answer Undecided, so that the general search takes over.
//
// After a violation, a function such as locateByZones finds the shortest prefix of the history that is not
// linearizable. The operation whose completion ends that prefix is reported as the culprit.

// directResult is an answer that was reached without a search. The answer is Undecided if no direct method applies. The
// function fields compute the verdict's evidence on demand.
type directResult struct {
	engine.Answer
	order  func() []int   // if Legal: returns a legal order, as indices into the operations
	locate func() finding // if Illegal: locates the violation
}

// decideDirectly tries to decide ops with a specialized algorithm instead of the general search. Depending on
// the model, it uses decideByZones, decideByModel, decideBySums or decideByParts. The answer is Undecided if
// none of them applies.
func (p portfolio) decideDirectly(ctx context.Context, ops []history.Op) directResult {
	d, decides := p.model.(decider)
	switch {
	case !p.uses(checker.Direct):
		return directResult{}
	case p.cell != nil:
		if decided := p.decideByZones(ctx, ops); decided.Answer != engine.Undecided || !decides {
			return decided
		}
		return p.decideByModel(ctx, d, ops)
	case decides && memoryUnits(ops)*model.DecideBytesMax <= p.limits.MemoryBytes:
		if decided := p.decideByModel(ctx, d, ops); decided.Answer != engine.Undecided {
			return decided
		}
	case p.sums != nil:
		return p.decideBySums(ctx, ops)
	}
	return p.decideByParts(ctx, ops)
}

// memoryUnits measures the size of a history, for estimating how much memory a model needs to check it. Each
// operation counts as one unit, and so does each read or write inside a transaction.
func memoryUnits(ops []history.Op) (n int64) {
	const shortest = len(`["r",1,null],`)
	for i := range ops {
		n++
		if ops[i].In.F == history.Txn {
			n += int64(len(ops[i].In.Value) / shortest) // estimated from the length of the text
		}
	}
	if model.HasGradual(ops) {
		// The history empties a queue with a drain that is not atomic (see model.Gradual). The model splits
		// such a drain into single dequeues, up to one for each operation in ops. Leave ample room for those.
		n *= 3
	}
	return n
}

// findDirectly checks ops with a specialized algorithm, if one applies, and returns the answer together with
// its evidence. For an illegal history, the evidence says where the violation is. For a legal history, the
// evidence is a legal order, which is computed only if Limits.Orders is set.
func (p portfolio) findDirectly(ctx context.Context, ops []history.Op) (f finding, applies bool) {
	d := p.decideDirectly(ctx, ops)
	switch {
	case d.Answer == engine.Illegal:
		f = d.locate()
	case d.Answer == engine.Legal && p.limits.Orders:
		order := d.order()
		if order == nil && ctx.Err() != nil {
			return finding{}, false
		}
		f.order = minimize.IdsAt(ops, order)
	}
	f.Answer = d.Answer
	return f, d.Answer != engine.Undecided
}

// zonesFit reports whether package zones can check the given number of operations within the memory limit.
func (p portfolio) zonesFit(operations int) bool {
	each := int64(zones.BytesMax)
	if p.limits.Orders {
		each += zones.OrderBytesMax
	}
	return int64(operations)*each <= p.limits.MemoryBytes
}

// decideByZones checks the history of a single-value object (a model.Cell), such as a register. It uses the
// fast algorithm in package zones, which applies only if no value is written twice.
func (p portfolio) decideByZones(ctx context.Context, ops []history.Op) directResult {
	if !p.zonesFit(len(ops)) {
		return directResult{}
	}
	z, inferred := p.cell.newZones(ops), false
	if z.Foreign {
		// Package zones needs to know which value each operation found in the register, and which value it left
		// there. An operation such as append("b") reveals neither, so try to deduce both from the other
		// operations (see Cell.Infer). If a read returned "ab", for example, the append changed "a" to "ab".
		z, inferred = p.cell.newInferredZones(ops)
		if !inferred {
			return directResult{}
		}
	}
	violation, ok, applies := z.Decide(math.MaxInt)
	switch {
	case !applies:
		return directResult{}
	case ok:
		return directResult{Answer: engine.Legal, order: z.Linearization}
	}
	return directResult{Answer: engine.Illegal, locate: func() (f finding) {
		if inferred { // The inferred model is for the whole history, so check each prefix from scratch.
			f.bad, f.culprit = p.shortestBadPrefix(ctx, ops, minimize.Ends(ops), minimize.Always, minimize.Always)
			return f
		}
		return p.locateByZones(ctx, z, violation, ops)
	}}
}

// locateByZones finds the operation to blame for a register's violation: the one whose completion first makes
// the history non-linearizable. z must already have checked ops, with the result violation.
//
// The finding lists a few operations that prove the violation. If z cannot single those out, it lists the whole
// history up to the blamed operation.
func (p portfolio) locateByZones(
	ctx context.Context, z *zones.Zones, violation zones.Violation, ops []history.Op,
) finding {
	position := p.shortestByZones(ctx, z, violation, ops)
	f := finding{
		culprit: ops[slices.IndexFunc(ops, func(op history.Op) bool { return op.Complete == position })],
		bad:     ops,
	}
	if violation, _, applies := z.Decide(position); applies {
		core := model.Chosen(ops, z.Positions(z.Core(violation, position)))
		if slices.Contains(core, f.culprit) { // otherwise keep the whole prefix, which has the culprit
			f.bad = core
		}
	}
	f.bad = minimize.Prefix(f.bad, f.culprit)
	return f
}

// shortestByZones returns the position at which a register's history, ops, stops being linearizable. If a
// budget runs out, it settles for the earliest position at which it has proved a violation so far.
//
// z is the checker for registers whose writes all have different values. It must already have checked ops, with
// the result violation.
func (p portfolio) shortestByZones(
	ctx context.Context, z *zones.Zones, violation zones.Violation, ops []history.Op,
) int {
	// We know of one violation, but the history may have an earlier one, so we bisect to find the first. A good
	// initial guess saves most of that work. Guess that the known violation is the first, which would mean that
	// the history turns illegal as soon as all operations of that violation have completed.
	suggested := z.LastEnd(z.Core(violation, math.MaxInt), math.MaxInt)
	check := func(position int) (engine.Answer, int) {
		if ctx.Err() != nil {
			return engine.OutOfTime, minimize.Always
		}
		violation, ok, applies := z.Decide(position)
		switch {
		case !applies:
			// z can check only histories in which no value is written twice, and this prefix may not be one of
			// them. Use the general search instead.
			//
			// A prefix can have that problem even though the whole history does not. Say that one client writes
			// 5, and another client's compare-and-set to 5 is refused. In a prefix that ends before the
			// refusal, the compare-and-set might still succeed, so 5 has two possible writers.
			return p.search(ctx, minimize.Prefix(ops, history.Op{Complete: position}), 0).Answer, minimize.Always
		case ok:
			return engine.Legal, minimize.Always
		default:
			return engine.Illegal, z.LastEnd(z.Core(violation, position), position)
		}
	}
	bad := minimize.FirstBad(minimize.Always, z.LastKnown(math.MaxInt), suggested, check)
	return z.LastKnown(bad)
}

// decideByModel runs the model's own decision procedure.
func (p portfolio) decideByModel(ctx context.Context, d decider, ops []history.Op) directResult {
	decision, applies := callDecider(ctx, d, ops)
	switch {
	case !applies:
		return directResult{}
	case decision.Legal:
		return directResult{Answer: engine.Legal, order: func() []int { return callOrder(ctx, d, ops) }}
	default:
		return directResult{
			Answer: engine.Illegal,
			locate: func() finding { return p.locateByDecider(ctx, d, ops, decision) },
		}
	}
}

// callOrder calls the model's OrderContext method if the model has one, and its Order method otherwise. OrderContext
// returns nil if ctx ends first.
func callOrder(ctx context.Context, d decider, ops []history.Op) []int {
	type cancellable interface {
		OrderContext(context.Context, []history.Op) []int
	}
	if c, ok := d.(cancellable); ok {
		return c.OrderContext(ctx, ops)
	}
	return d.Order(ops)
}

// callDecider calls the model's DecideContext method if the model has one, and its Decide method otherwise.
func callDecider(ctx context.Context, d decider, ops []history.Op) (model.Decision, bool) {
	type cancellable interface {
		DecideContext(context.Context, []history.Op) (model.Decision, bool)
	}
	if c, ok := d.(cancellable); ok {
		return c.DecideContext(ctx, ops)
	}
	return d.Decide(ops)
}

// prefixSearchStepsPerOp is the step limit, per operation, for searching one prefix of a history for a legal
// order. We check many prefixes to find out where a violation first appears, and need this search for those
// that the model's own algorithm cannot handle. The limit can be low, because running out only makes the
// explanation less precise.
const prefixSearchStepsPerOp = 1 << 4

// locateByDecider pinpoints a violation, for a model that has its own checking algorithm, d. It finds the
// shortest non-linearizable prefix of ops, and blames the operation whose completion ends that prefix.
//
// The caller must already have run d on all of ops, and passes the result as decision.
func (p portfolio) locateByDecider(ctx context.Context, d decider, ops []history.Op, decision model.Decision) finding {
	ends := minimize.Ends(ops)
	cut := ops // a prefix of ops, with the same indices
	// suggested guesses where the shortest illegal prefix ends, which saves most steps of the bisection
	// below. The model has named the operations involved in a violation, so the guess is the point at which
	// the last of them returned.
	suggested := func() int { return indexOfEnd(ops, ends, lastSuspectEnd(decision, cut)) }
	var buffer []history.Op // shared by all tries, since prefixes are long
	bad := minimize.FirstBad(minimize.Always, len(ends)-1, suggested(), func(at int) (engine.Answer, int) {
		if ctx.Err() != nil {
			return engine.OutOfTime, minimize.Always
		}
		buffer = minimize.AppendPrefix(slices.Grow(buffer[:0], len(ops)), ops, ops[ends[at]])
		cut = buffer
		before, applies := callDecider(ctx, d, cut)
		a := engine.Illegal
		if !applies {
			before, a = model.Decision{}, p.search(ctx, cut, minimize.CoreSteps+prefixSearchStepsPerOp*len(cut)).Answer
		} else if before.Legal {
			a = engine.Legal
		}
		if a != engine.Illegal {
			return a, minimize.Always
		}
		decision = before
		return a, suggested()
	})
	culprit := ops[ends[bad]]
	suspects := decision.Suspects
	if suspects == nil {
		suspects = decision.Proof
	}
	return finding{
		culprit:   culprit,
		why:       decision.Why,
		suspects:  model.Chosen(ops, suspects),
		parts:     decision.Parts,
		bad:       proofOps(ops, decision, culprit),
		essential: model.Chosen(ops, decision.Essential),
	}
}

// proofOps returns the operations that prove a violation: those listed in decision.Proof, or all of ops if
// Proof is nil. The result includes culprit only if that list does.
//
// The history is cut off at the completion of culprit. Operations that began later are dropped, and
// operations that were still running get an unknown outcome.
func proofOps(ops []history.Op, decision model.Decision, culprit history.Op) []history.Op {
	if decision.Proof != nil {
		ops = model.Chosen(ops, decision.Proof)
	}
	bad := minimize.Prefix(ops, culprit)
	if decision.Parts != nil {
		bad = minimize.Within(bad, decision.Parts)
	}
	return bad
}

// lastSuspectEnd guesses where the violation that d describes first shows in the history. Of the operations
// that d blames, it takes those that succeeded, and returns the position of the last completion. It returns
// -1 if none succeeded.
func lastSuspectEnd(d model.Decision, ops []history.Op) int {
	last, suspects := minimize.Always, d.Suspects
	if suspects == nil {
		suspects = d.Proof
	}
	for _, at := range suspects {
		if ops[at].Outcome == history.OK {
			last = max(last, ops[at].Complete)
		}
	}
	return last
}

// indexOfEnd returns the index in ends of the operation that completes at the given position, or -1 if
// there is none. ends lists the successful operations in order of completion, as minimize.Ends(ops) returns
// them.
func indexOfEnd(ops []history.Op, ends []int, position int) int {
	at, found := slices.BinarySearchFunc(ends, position, func(i, position int) int {
		return ops[i].Complete - position
	})
	if !found {
		return minimize.Always
	}
	return at
}
