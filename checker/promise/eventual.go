package promise

import (
	"context"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/converge"
	"senkei/history"
)

// Convergence returns the property to check for an eventually consistent store. It replaces the workload's
// own property, which is passed as strict. The argument settle is how long the replicas may take to
// converge. The final reads must wait at least that long after the last update or fault.
//
// Convergence returns nil if the store does not promise eventual consistency, or if the workload does not use
// registers, sets, counters or logs.
func (p Promise) Convergence(strict checker.Property, settle time.Duration) checker.Property {
	newProperty := convergentModel(strict)
	if holdsRegisters(strict) {
		newProperty = converge.Register
	}
	if newProperty == nil || p.Model != consistency.Eventual {
		return nil
	}
	return newProperty(converge.Options{Settle: settle, Crashed: p.Crashed})
}

// convergentModel returns the constructor of the property in [converge.Models] that relaxes strict, or nil.
func convergentModel(strict checker.Property) func(converge.Options) checker.Property {
	if keyed, ok := strict.(checker.Keyed); ok {
		for _, m := range converge.Models() {
			if m.Object == keyed.Model() {
				return m.New
			}
		}
	}
	return nil
}

// CheckConvergence checks that the store kept its promise of eventual consistency. The property p must come
// from [Promise.Convergence].
//
// Do not call it if c.Outages is not empty. The store was then allowed to lose its data while all its nodes
// were down, but this check would report the loss as a violation.
func (c Checker) CheckConvergence(ctx context.Context, p checker.Property, lim checker.Limits) checker.Verdict {
	v := c.Check(ctx, p, lim)
	if v.Status == checker.Invalid && c.mayBeRollback(checker.CoreOf(v.Evidence)) {
		return checker.Verdict{
			Property: v.Property, Summary: checker.SummaryUnknown,
			Reason: "a crash may have rolled back a change that was never acknowledged: " + v.Reason,
		}
	}
	switch v.Status {
	case checker.Valid:
		v.Summary = "the store kept its promise of eventual consistency"
	case checker.Invalid:
		v.Summary = "the store broke its promise of eventual consistency: " + v.Summary
	}
	return v
}

// mayBeRollback reports whether the violation could just be a crash undoing an unacknowledged write. It returns
// true if all of these hold:
//
//   - The store is allowed to lose unacknowledged writes in a crash.
//   - A node crashed during the run.
//   - One of the operations that prove the violation has an unknown outcome.
func (c Checker) mayBeRollback(core *checker.Core) bool {
	crashed := len(c.Crashes.Among(c.Faults)) > 0
	unacknowledged := slices.ContainsFunc(core.Ops, func(op history.Op) bool { return op.Outcome == history.Unknown })
	return c.Crash == KeepsAcknowledged && crashed && unacknowledged
}
