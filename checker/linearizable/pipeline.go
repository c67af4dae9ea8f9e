package linearizable

import (
	"cmp"
	"context"
	"fmt"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// CheckKey judges the operations of one key:
//
//   - begin: the steps to its first state come first (begin.go)
//   - prune: what cannot matter is left out (model.Relevant and Hints.Prune, in search)
//   - decide: what the model knows answers without a search (direct.go)
//   - search: else engines compete (portfolio.go)
//   - minimize: of a violation, the shortest bad prefix and a small core are found (bad_prefix.go
//     and package minimize)
//   - explain: the core is put into words (explain.go and package explain)
//
// Each step keeps the answer: pruned operations are linearizable if and only if all are, and a
// core is certainly not linearizable. Where a budget ends, the answer is Unknown; where it ends
// during minimizing or explaining, the violation stays one, told less well.
func (l linearizable) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	l.limits = lim
	l.limits.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	v := checker.Verdict{Property: l.Name(), Key: key, Summary: checker.NothingProved}
	operations := len(h.Ops)
	h.Ops = model.Read(l.model, h.Ops)
	h, steps, err := l.begin(key, h)
	if err != nil {
		v.Reason = fmt.Sprintf("key %s: %v", named(key), err)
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
			v.Evidence = &checker.Order{IDs: orderWithoutSteps(f.order)}
		}
	case engine.Illegal:
		core := l.explain(ctx, key, h, f)
		asWritten(core, steps)
		core.Sentences = append(core.Sentences, began(key, l.initial.Of(key))...)
		v.Status, v.Summary = checker.Invalid, "the history is not linearizable"
		v.Reason, v.Evidence = core.Sentences[0], core
	default:
		v.Reason = l.doubt(key, operations, steps, f.outcome)
	}
	return v
}

// finding is the answer for the operations of one key. Where it is illegal, bad is a part
// of them that is not linearizable, reached by sound drops from the shortest bad prefix,
// and culprit ended that prefix. why is what a Decider says of it.
type finding struct {
	outcome
	bad     []history.Op
	culprit history.Op
	why     string
	// essential are operations whose results alone contradict each other; none if it is not known.
	essential []history.Op
	part      *culpritPart // a part that shows it alone, or nil
	parts     []string     // within which bad is; nil if it was not looked for
	steps     []history.Op // to the first state of bad, if that does not begin as the history does
	ended     []history.Op // what steps does of what operations did
}

// find decides the operations of one key, and finds what is at fault where they are not
// linearizable.
//
// A decision comes before a search, because it takes O(n log n) and a search may take exponential
// time. Most histories of a test are decided: their values are unique.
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
		f = l.shortest(ctx, ops, f)
		f = l.attribute(ctx, ops, f)
	}
	return f
}

// shortest finds the shortest prefix of ops that is not linearizable, of which a search found
// that they are not. That the search had passed all ends before the one at which it stood
// proves these prefixes linearizable, so that the next end is tried first.
func (l linearizable) shortest(ctx context.Context, ops []history.Op, f finding) finding {
	ends := minimize.Ends(ops)
	good, try := minimize.Always, minimize.Always
	if f.stuck != minimize.Always {
		try = minimize.EndAt(ops, ends, f.stuck)
		good = try - 1
	}
	f.bad, f.culprit = l.shortestBadPrefix(ctx, ops, ends, good, try)
	return f
}
