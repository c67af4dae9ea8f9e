// Package secondopinion lets Porcupine check a history beside Senkei's own checker.
//
// [Porcupine] returns Porcupine's counterpart of a property. The counterpart is a property too, so the code that
// tolerates the anomalies which a store permits applies to both checkers alike.
package secondopinion

import (
	"cmp"
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/porcupinemodel"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/models"
	"senkei/history"
)

// decider returns Porcupine's answer on the operations of one key.
type decider func(ctx context.Context, key string, h history.History, lim checker.Limits) engine.Answer

// linearizability is implemented by the properties of package linearizable.
type linearizability interface {
	ModelValue() any
	AskPorcupine(ctx context.Context, key string, h history.History, lim checker.Limits) engine.Answer
}

// Applies reports whether p is linearizability, which Porcupine can check.
func Applies(p checker.Property) bool { return deciderOf(p) != nil }

// Porcupine returns a property that is like p, but is decided by Porcupine. Its verdicts have no evidence. It checks
// only the given keys, and leaves the others unknown. [Applies] must hold for p.
func Porcupine(p checker.Keyed, keys []string) checker.Keyed {
	asked := make(map[string]bool, len(keys))
	for _, key := range keys {
		asked[key] = true
	}
	return counterpart{Keyed: p, decide: deciderOf(p), asked: asked}
}

// deciderOf returns the way in which Porcupine checks p, or nil if it cannot.
//
// Registers have a model of their own, [porcupinemodel.Register]. For other objects, Porcupine searches with
// Senkei's model, so it checks the search but not the model.
func deciderOf(p checker.Property) decider {
	switch p := p.(type) {
	case changes.Registers:
		return decideRegister
	case linearizability:
		// The type of the model decides, and not its ID, because a user's model may embed ours and change it.
		_, isRegister := p.ModelValue().(models.Register)
		initial := checker.InitialOf(p.(checker.Property))
		startsEmpty := initial.Every == history.Absent && len(initial.Keys) == 0
		if isRegister && startsEmpty {
			return decideRegister
		}
		return p.AskPorcupine
	default:
		return nil
	}
}

// decideRegister is the decider of registers that start empty.
func decideRegister(ctx context.Context, _ string, h history.History, lim checker.Limits) engine.Answer {
	ops := withoutWatches(h.Ops)
	modelled := []history.Func{history.Read, history.Write, history.CAS, history.Delete}
	if slices.ContainsFunc(ops, func(op history.Op) bool { return !slices.Contains(modelled, op.In.F) }) {
		return engine.Undecided
	}

	if isCrowded(ops) {
		ops = withoutImpliedReads(ops)
	}

	bytes := cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	return porcupine.Check(ctx, porcupinemodel.Register(), porcupinemodel.Operations(ops), bytes)
}

// counterpart is the result of [Porcupine].
type counterpart struct {
	checker.Keyed
	decide decider
	asked  map[string]bool
}

// Check implements checker.Property.
func (c counterpart) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	return checker.CheckKeys(ctx, c, h, lim)
}

// CheckKey implements checker.Keyed.
func (c counterpart) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	answer := engine.Undecided
	if c.asked[key] {
		answer = c.decide(ctx, key, h, lim)
	}

	v := checker.Verdict{Property: c.Name(), Key: key}
	switch answer {
	case engine.Legal:
		v.Status = checker.Valid
	case engine.Illegal:
		v.Status, v.Reason = checker.Invalid, "Porcupine found no legal order"
		v.Kind = checker.NotLinearizable
	default:
		v.Summary, v.Reason = checker.SummaryUnknown, "Porcupine did not finish"
	}
	return v
}
