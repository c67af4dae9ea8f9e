package linearizable

import (
	"cmp"
	"slices"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/verify"
	"senkei/history"
)

// This file converts verdicts to certificates, which package verify checks independently. Whatever is
// recorded here must satisfy that package's rules.

// certifiable holds the methods that Certify needs from a property. The properties of this package implement it.
type certifiable interface {
	checker.Keyed
	setupSteps(key string, ops []history.Op) ([]history.Op, error)
}

// Certify builds a certificate for the keys of h. v must be the result of p.Check on h, with Limits.Orders
// set. A key that lacks a verdict or a proof is recorded as unknown. Certify panics unless p was created by
// [Of] or [Beginning].
func Certify(p checker.Keyed, h history.History, v checker.Verdict) certificate.Certificate {
	property := p.(certifiable)
	parts := map[string]checker.Verdict{}
	for _, part := range v.Parts {
		parts[part.Key] = part
	}
	c := certificate.Certificate{Model: p.Model(), History: certificate.Digest(h)}
	for key, ops := range h.ByKey() {
		k := certifyKey(property, key, ops, parts[key])
		k.Initial = checker.InitialOf(p).Of(key)
		c.Keys = append(c.Keys, k)
	}
	return c
}

// certifyKey converts the verdict on one key to its entry in a certificate. The entry must carry evidence: a
// legal order if the key is valid, or a small non-linearizable subset of its operations if it is invalid.
// Without evidence, the key is recorded as unknown.
func certifyKey(property certifiable, key string, ops []history.Op, v checker.Verdict) certificate.Key {
	happened := slices.ContainsFunc(ops, func(op history.Op) bool { return op.Outcome == history.OK })
	order, isOrder := v.Evidence.(*checker.Order)
	switch core := checker.CoreOf(v.Evidence); {
	case isOrder:
		return certificate.Key{Key: key, Status: certificate.Valid, Order: order.IDs}
	case core != nil:
		steps, _ := property.setupSteps(key, ops) // cannot fail: after such an error, v would have no evidence
		return certificate.Key{
			Key:       key,
			Status:    certificate.Invalid,
			Violation: verifiableViolation(property.Model(), steps, ops, *core),
		}
	case v.Status == checker.Valid && !happened:
		// No operation succeeded, so there is nothing to put in order.
		return certificate.Key{Key: key, Status: certificate.Valid}
	case v.Status == checker.Valid:
		return certificate.Undecided(key, "it is valid, but the checker kept no order that shows it")
	default:
		return certificate.Undecided(key, cmp.Or(v.Reason, "it was not checked"))
	}
}

// verifiableViolation builds a certificate's evidence that a key is not linearizable: a small subset of the
// key's operations, ops, that has no legal order.
//
// It starts from core, the subset that the checker reported, and may add to it. Package verify, which
// checks certificates, can insist on operations that the checker considered irrelevant.
//
// steps holds the synthetic operations that set up the key's initial state.
func verifiableViolation(model string, steps, ops []history.Op, core checker.Core) *certificate.Violation {
	failed := func(op history.Op) bool { return op.Outcome == history.Failed }
	known := minimize.Within(slices.DeleteFunc(minimize.Prefix(ops, core.Culprit), failed), core.Parts)
	steps = minimize.Within(steps, core.Parts)
	chosen := map[int]bool{}
	for _, op := range core.Ops {
		chosen[op.ID] = true
	}
	for {
		some := slices.DeleteFunc(slices.Clone(known), func(op history.Op) bool { return !chosen[op.ID] })
		// The verifier accepts a subset of the history as evidence only if it can tell that the omitted
		// operations are irrelevant. Put back every operation for which it cannot tell.
		//
		// Doing so cannot make the subset linearizable, because the checker omitted an operation only if the
		// violation exists both with and without it.
		removable := verify.Removable(model, slices.Concat(steps, some))
		added := map[history.Value]bool{}
		for _, op := range known {
			if !chosen[op.ID] && !removable(op) {
				chosen[op.ID], added[op.In.Value] = true, true
			}
		}
		if len(added) == 0 {
			v := &certificate.Violation{Cut: core.Culprit.Complete, Parts: core.Parts}
			for _, op := range some {
				v.Core = append(v.Core, op.ID)
			}
			return v
		}
		for _, op := range known {
			// Say that we have just put back an append of 3 to a list. The violation may depend on where in the
			// list the 3 ended up, and only the reads of the list show that. So also put back every operation
			// whose result contains 3.
			shows := func(v history.Value) bool { return added[v] }
			chosen[op.ID] = chosen[op.ID] || slices.ContainsFunc(slices.Collect(op.Out.Value.Elements()), shows)
		}
	}
}
