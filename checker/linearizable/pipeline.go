package linearizable

import (
	"cmp"
	"context"
	"fmt"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// CheckKey checks the operations of one key in these stages:
//
//   - set up: prepend the setup steps for the key's initial state
//   - decide: try the specialized methods (decideDirectly)
//   - search: otherwise prune irrelevant operations and let the engines compete (portfolio.search)
//   - minimize: reduce a violation to its shortest bad prefix, and then to a small core
//   - explain: describe the core in words
//
// Every stage preserves the answer: the pruned history is linearizable if and only if the original
// is, and a core is never linearizable. If a budget runs out before an answer is found, the verdict
// is Unknown. If it runs out later, the verdict stays Invalid with a less precise explanation.
func (l linearizable) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	l.limits = lim
	l.limits.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	v := checker.Verdict{Property: l.Name(), Key: key, Summary: checker.SummaryUnknown}
	operations := len(h.Ops)
	h, steps, err := l.setUp(key, h)
	if err != nil {
		v.Reason = fmt.Sprintf("key %s: %v", keyName(key), err)
		return v
	}
	f := l.find(ctx, h.Ops)
	switch f.Answer {
	case engine.Legal:
		v.Status, v.Summary = checker.Valid, "the history is linearizable"
		if p, ok := l.model.(promiser); ok {
			v.Summary += ": " + p.Promise()
		}
		if f.order != nil {
			v.Evidence = &checker.Order{IDs: orderWithoutSetupSteps(f.order)}
		}
	case engine.Illegal:
		core := l.explain(ctx, key, h, f)
		l.explainWithLateAnswers(ctx, h, core)
		restoreRecorded(core, steps)
		core.Sentences = append(core.Sentences, describeInitial(key, l.initial.Of(key))...)
		v.Status, v.Summary = checker.Invalid, "the history is not linearizable"
		v.Kind = checker.NotLinearizable
		v.Reason, v.Evidence = core.Sentences[0], core
	default:
		v.Reason, v.Remedy = l.unknownReason(key, operations, steps, f.outcome)
		if f.Answer == engine.Undecided || f.Answer == engine.GaveUp {
			v.Kind = checker.NoAnswer
		}
	}
	return v
}

// setUp returns the history of a key as the model reads it, after the setup steps, and the number of those steps. It
// fails if the history is beyond the model's limits.
func (l linearizable) setUp(key string, h history.History) (_ history.History, steps int, err error) {
	h.Ops = model.Read(l.model, h.Ops)
	h, steps, err = l.prependSetup(key, h)
	if bounded, ok := l.model.(boundedModel); ok && err == nil {
		err = bounded.AdmitAll(h.Ops)
	}
	return h, steps, err
}

// finding is the result of checking one key. If the answer is Illegal, the fields after outcome describe
// the violation:
//
//   - culprit is the operation whose completion ends the shortest non-linearizable prefix.
//   - bad is that prefix, or a subset that proves the prefix non-linearizable.
//   - "why" is the reason that a model.Decider gave, if any.
type finding struct {
	outcome
	bad     []history.Op
	culprit history.Op
	why     string
	// suspects holds the operations that why is about, if the model has named them.
	suspects []history.Op
	// essential holds a few operations whose results contradict each other, regardless of the outcomes of
	// all other operations. It is empty if no such operations have been identified.
	essential  []history.Op
	part       *culpritPart // a part that shows the violation by itself, or nil
	parts      []string     // the parts that bad is restricted to; nil if not computed
	steps      []history.Op // setup steps for bad, if its initial state differs from the history's
	summarized []history.Op // one step that stands for the additions that bad omits; shown in reports
}

// find decides whether the operations of one key are linearizable, and locates the violation if they are not.
//
// It tries the specialized algorithms first (see decideDirectly), and searches only if none applies. Those
// algorithms typically take O(n log n) time, whereas a search may take exponential time. They decide most
// histories from test runs, because such histories use unique values.
func (l linearizable) find(ctx context.Context, ops []history.Op) finding {
	if a := engine.Ended(ctx); a != engine.Undecided {
		return finding{outcome: outcome{Answer: a}}
	}
	if f, ok := l.findDirectly(ctx, ops); ok {
		return f
	}
	if l.limits.Algorithm == checker.Direct {
		return finding{outcome: outcome{Answer: engine.Undecided}}
	}
	f := finding{outcome: l.search(ctx, ops, 0)}
	if f.Answer == engine.Illegal {
		f = l.locateBySearch(ctx, ops, f)
		f = l.attributeToPart(ctx, ops, f)
	}
	return f
}

// locateBySearch fills in f.bad and f.culprit after a search has answered Illegal.
//
// The search got stuck at the position f.stuckAt, so every prefix that ends earlier is linearizable. The
// shortest illegal prefix probably ends right at f.stuckAt, so that prefix is tested first.
func (l linearizable) locateBySearch(ctx context.Context, ops []history.Op, f finding) finding {
	ends := minimize.Ends(ops)
	good, try := minimize.Always, minimize.Always
	if f.stuckAt != minimize.Always {
		try = minimize.EndAt(ops, ends, f.stuckAt)
		good = try - 1
	}
	f.bad, f.culprit = l.shortestBadPrefix(ctx, ops, ends, good, try)
	return f
}
