package linearizable

import (
	"context"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/explain"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file holds the last stages of CheckKey, which turn a violation into evidence for the user. Package
// minimize shrinks the violation. The sentences come from the model if it is a model.Explainer, and from
// package explain otherwise.

// explainedMax limits the number of operations that a model is asked to explain. A longer explanation would not help
// the reader, and would take quadratic time.
const explainedMax = 200

// explain reduces the violation f to a core, a small set of h's operations that has no legal order, and
// describes it in words. If a budget runs out, it returns the smallest core found so far.
func (l linearizable) explain(ctx context.Context, key string, h history.History, f finding) *checker.Core {
	if f.part != nil {
		return f.part.explain(ctx, key, h, f.culprit, l.limits)
	}
	culprit := f.culprit
	if f.parts == nil {
		f.parts, f.bad = l.minimizer(ctx).FewerParts(f.bad)
	}
	evidence := &checker.Core{Key: key, Parts: f.parts, Culprit: culprit, Ops: l.minimizer(ctx).Core(f.bad, culprit.ID)}
	if f.steps != nil {
		evidence.First, evidence.Ops = f.summarized, slices.Concat(f.steps, withoutSetupSteps(evidence.Ops))
	} else {
		evidence.Ops = withSetupSteps(h.Ops, evidence.Ops, evidence.Parts)
	}
	core := evidence.Ops // still includes the setup steps
	evidence.Ops = model.Apart(core)
	explain.Follow(ctx, l.Object, evidence, l.limits.MemoryBytes)
	evidence.Ops, evidence.Order = withoutSetupSteps(slices.Clone(core)), orderWithoutSetupSteps(evidence.Order)
	from := culprit.Invoke
	for _, op := range evidence.Ops {
		from = min(from, op.Complete)
	}
	essential := f.essential
	if finder, ok := l.model.(rivalFinder); ok {
		if rival, found := finder.Rival(h.Ops, culprit); found {
			essential = violation.Distinct(rival, culprit)
		}
	}
	if len(essential) == 0 {
		essential = explain.Essential(ctx, l.Object, model.Apart(l.historyToExplain(h.Ops, core, *evidence)),
			model.Apart(core), l.limits.MemoryBytes)
		essential = restrictToParts(model.Whole(essential, core), evidence.Parts)
	}
	var named []history.Op
	if len(essential) <= explainedMax {
		evidence.Sentences, named = l.narrate(ctx, h.Ops, essential, culprit)
	}
	isExplained := len(evidence.Sentences) > 0
	if !isExplained && f.why != "" && len(f.suspects) <= namedMax {
		named = f.suspects // the essential operations may show another contradiction than f.why
	}
	evidence.Named = chooseNamed(essential, named, isExplained)
	switch {
	case len(evidence.Sentences) > 0:
	case ctx.Err() != nil && f.why == "":
		evidence.Sentences = []string{fmt.Sprintf("These operations have no legal order; the time was over before it "+
			"was found which one is at fault. It ended no later than %s.", culprit.Subject())}
	case f.why == "" && l.canReconcile(ctx, model.Apart(l.historyToExplain(h.Ops, core, *evidence)), essential):
		evidence.Sentences = []string{blameWithOthers(key, withWholeResults(essential, h.Ops)[len(essential)-1])}
	default:
		evidence.Sentences = explain.Plainly(*evidence, withWholeResults(essential, h.Ops), f.why)
	}
	for _, op := range evidence.First {
		evidence.Sentences = append(evidence.Sentences, fmt.Sprintf(
			"What had ended before these operations is left out. Together it was one %s.", op))
	}
	if len(evidence.Parts) > 0 && culprit.In.F == history.Txn {
		evidence.Sentences = append(evidence.Sentences, fmt.Sprintf(
			"Only the transactions' steps on %s are shown.", textfmt.Enumerate(evidence.Parts)))
	}
	inForce, nodes := h.During(from, culprit.Complete), violation.Nodes(evidence)
	evidence.Faults = violation.Touching(inForce, nodes)
	switch {
	case len(inForce) > 0 && len(evidence.Faults) == 0:
		evidence.Sentences = append(evidence.Sentences, violation.Elsewhere(inForce))
	case len(inForce) > 0:
		evidence.Sentences = append(evidence.Sentences, explain.AboutFaults(*evidence)...)
	case len(h.Faults) > 0:
		// Healing takes time, so the last fault may still have been at work.
		earlier := checker.Core{Culprit: culprit, Faults: h.During(0, from)}
		evidence.Sentences = append(evidence.Sentences, explain.AboutFaults(earlier)...)
	}
	return evidence
}

// reconcileSteps limits the search of canReconcile, in calls of the model's Step method.
const reconcileSteps = 1 << 17

// canReconcile reports whether it finds a legal order of ops in which only the essential operations keep their results.
// [explain.Essential] has little time to look for one, so it may have left out an operation that the proof needs.
func (l linearizable) canReconcile(ctx context.Context, ops, essential []history.Op) bool {
	if len(essential) > namedMax {
		return false // no sentence lists so long a proof
	}

	free := make([]bool, len(ops))
	for i, op := range ops {
		isEssential := slices.ContainsFunc(essential, func(other history.Op) bool { return other.ID == op.ID })
		free[i] = op.Outcome != history.Unknown && !isEssential && !model.IsStep(op)
	}
	answer, _ := search.Free(ctx, l.Object, ops, free, reconcileSteps, l.limits.MemoryBytes)
	return answer == engine.Legal
}

// blameWithOthers returns a sentence about a result that is illegal only together with others, which it does not name.
func blameWithOthers(key string, op history.Op) string {
	on := ""
	if key != "" {
		on = " on " + history.ShowKey(key)
	}
	return textfmt.Sentence(fmt.Sprintf(
		"%s, but no order of the operations%s explains that together with the other results", op.Claim(), on))
}

// contradictionSearchOpsMax keeps explanations cheap. To explain a violation, we search the history for
// operations that contradict each other. If more than this many operations lead up to the violation, we
// search only a minimized version of the history.
const contradictionSearchOpsMax = 5000

// historyToExplain returns the history in which to look for operations that contradict each other. Normally
// that is all of ops, up to the point at which the violation appeared (the completion of e.Culprit). If that
// history is too long to search, it returns minimized, a shortened history that has the same violation.
func (l linearizable) historyToExplain(ops, minimized []history.Op, e checker.Core) []history.Op {
	length := slices.IndexFunc(ops, func(op history.Op) bool { return op.Invoke > e.Culprit.Complete })
	if length < 0 {
		length = len(ops)
	}
	if length > contradictionSearchOpsMax {
		return minimized
	}
	known := minimize.Prefix(ops, e.Culprit)
	// If the violation involves only some keys of a transactional store, remove the accesses to other keys.
	//
	// The same shortcut would be wrong for the elements of a queue. Say that the violation is that 2 went
	// missing. A dequeue that returned 1 still matters, because its result shows that it did not take the 2.
	if len(e.Parts) > 0 && e.Culprit.In.F == history.Txn {
		known = minimize.Within(known, e.Parts)
	}
	return known
}

// restrictToParts shortens operations for display, by hiding their accesses to anything but the given keys or
// elements. With parts = [x], a transaction on the keys x and y shows only its accesses to x.
//
// It never drops an operation, because the explanation refers to each of them. An operation that does not touch
// x at all is returned unchanged.
func restrictToParts(ops []history.Op, parts []string) []history.Op {
	shown := slices.Clone(ops)
	for i := range shown {
		if part, touches := shown[i].Within(parts); touches {
			shown[i] = part
		}
	}
	return shown
}

// withWholeResults returns the operations in some with the results that they have in ops. Only a transaction stays cut
// down, because its steps on other keys would hide those that matter.
func withWholeResults(some, ops []history.Op) []history.Op {
	some = slices.Clone(some)
	indexes := map[int]int{}
	for i, op := range some {
		if op.In.F != history.Txn && !model.IsStep(op) {
			indexes[op.ID] = i
		}
	}
	for i := range ops {
		if at, ok := indexes[ops[i].ID]; ok {
			some[at] = ops[i]
		}
	}
	return some
}

// namedMax is the length up to which a proof is drawn whole next to its headline.
const namedMax = 6

// chooseNamed returns the operations that a reader needs next to the headline, in the order of invocation. named holds
// those that the model has named, and isExplained says whether it has put the violation into sentences.
func chooseNamed(essential, named []history.Op, isExplained bool) []history.Op {
	switch {
	case len(essential) <= namedMax, isExplained && len(named) == 0:
		named = slices.Concat(essential, named)
	case !isExplained:
		// The ends of a long proof show where it starts, and what cannot follow.
		named = slices.Concat(essential[:1], essential[len(essential)-namedMax/2:], named)
	}
	return violation.Distinct(withoutSetupSteps(slices.Clone(named))...)
}

// narrate asks the model for sentences about a violation, and for the operations that they name. A model may give neither.
func (l linearizable) narrate(ctx context.Context, ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	switch x := l.model.(type) {
	case cancellableNarrator:
		return x.NarrateContext(ctx, ops, essential, culprit)
	case narrator:
		return x.Narrate(ops, essential, culprit)
	case cancellableExplainer:
		return x.ExplainContext(ctx, ops, essential, culprit), nil
	case explainer:
		return x.Explain(ops, essential, culprit), nil
	default:
		return nil, nil
	}
}
