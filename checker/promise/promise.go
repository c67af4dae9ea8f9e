// Package promise checks a run against the guarantees that the store under test really gives. A workload
// normally checks a strict property, such as linearizability, but many stores promise less. This package avoids
// blaming a store for anomalies that its documentation permits.
//
// A store may permit three anomalies:
//
//   - A crash rolls back a write that was read but never acknowledged.
//   - An outage of all nodes loses writes.
//   - A read is stale.
//
// The history is first checked against the strict property. The keys that fail are then checked again, this time
// tolerating the permitted anomalies. If we cannot tell whether a permitted anomaly caused a failure, the
// verdict is Unknown.
//
// Transactions span keys, so they cannot be checked again key by key. For them, [Transactions] tolerates
// rollbacks in the first and only check.
package promise

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/consistency"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// These are the values of Promise.Crash. Each names a kind of data loss that the store is allowed. By
// default, no data loss is allowed.
const (
	// KeepsAcknowledged means that only acknowledged writes must survive a crash. Any other write may be
	// lost, even if a client has already read it.
	KeepsAcknowledged = "keeps-acknowledged"
	// KeepsNothing means that the store may lose all its data if all nodes are down at the same time. It must
	// lose nothing while some node stays up.
	KeepsNothing = "keeps-nothing"
	// CrashStop allows no loss. It limits the faults instead: only a minority of the nodes crashes, and none of them returns.
	CrashStop = "crash-stop"
)

// Promise holds the guarantees of a store. The zero value is the strictest.
type Promise struct {
	Model      string // a model name from package consistency; any other text means the workload's property
	Crash      string // KeepsAcknowledged or KeepsNothing; any other text means that no loss is allowed
	StaleReads bool   // writes are linearizable, but reads may return any earlier value
	// Lag is how long a write may take to reach every replica after the faults. It is 0 if the checks of the run
	// expect each write to be visible at once.
	Lag time.Duration
	// Crashed lists the nodes that have stopped for good under CrashStop. They need not converge.
	Crashed []history.NodeID
}

// IsWeak reports whether the promised model is weaker than linearizability.
func (p Promise) IsWeak() bool {
	return slices.Contains([]string{consistency.Sequential, consistency.Causal, consistency.Eventual}, p.Model)
}

// MayReadStale reports whether the store promises linearizable writes but allows stale reads.
func (p Promise) MayReadStale() bool { return p.StaleReads && !p.IsWeak() }

// MayLag reports whether a replica may return data that has already been overwritten on other replicas.
func (p Promise) MayLag() bool { return p.StaleReads || p.IsWeak() }

// Checker checks the history of one run against a Promise.
type Checker struct {
	*parallel.History
	Promise
	Nodes   []history.NodeID
	Outages []Outage // in time order; set only for KeepsNothing
	Crashes CrashFinder
	// Later returns the operations on a key that followed the history; see [durability.Replicas]. It may be nil.
	Later func(key string) []history.Op
	// RefusesUpdates is set if the store acknowledged none of the updates that followed the history.
	RefusesUpdates bool

	laterSteps map[string][]history.Op // the steps of the transactions that Later returns, by key
}

// CheckProperty checks the history against the workload's property p, such as linearizability. Data that was
// lost in a crash is not a violation if the store's guarantees permit that loss.
//
// It returns two verdicts, which are normally the same. If the store permits stale reads, then lenient
// tolerates such reads, while strict still counts them as violations. If the run had an [Outage], both verdicts
// are the lenient one.
//
// For a store that promises a weaker consistency model than p, see [Checker.ApplyModel].
func (c Checker) CheckProperty(
	ctx context.Context, p checker.Property, lim checker.Limits,
) (strict, lenient checker.Verdict) {
	if len(c.Outages) > 0 {
		// All nodes were down at some point, which allows this store to lose its data. The check for that case
		// tolerates all permitted anomalies at once, so there is no separate strict verdict.
		strict = c.checkWithOutages(ctx, p, lim)
		return strict, strict
	}
	strict, operations := c.Check(ctx, p, lim), c.Lookup()
	keyed, isKeyed := p.(checker.Keyed)
	if isKeyed && strict.Status == checker.Invalid && c.mayHaveRolledBack() {
		strict = c.recheck(ctx, rollbackProperty{keyed, c.Crashes}, strict, lim, operations)
		operations = c.lookupWithoutVolatileReads()
		if strict.Status == checker.Valid {
			strict.Summary = "the store kept its promise: crashes took back only changes that were never acknowledged"
		}
	}
	strict = c.ExplainDirtyReads(p, strict, operations)
	if isSessions(p) {
		return strict, c.tolerateInSessions(ctx, strict, lim)
	}
	if !isKeyed || !c.MayReadStale() || strict.Status != checker.Invalid {
		return strict, strict
	}
	lenient = c.ExplainDirtyReads(p, c.recheck(ctx, consistency.StaleReads(keyed), strict, lim, operations), operations)
	if lenient.Status == checker.Valid {
		lenient.Summary = "the store kept its promise: some reads were stale, and its changes are linearizable"
	}
	return strict, lenient
}

// recheck checks the Invalid keys of a verdict a second time, against p. It returns a copy of the verdict with the new
// results for those keys.
func (c Checker) recheck(
	ctx context.Context, p checker.Keyed, verdict checker.Verdict, lim checker.Limits, operations parallel.Lookup,
) checker.Verdict {
	var keys []string
	rest := slices.DeleteFunc(slices.Clone(verdict.Parts), func(part checker.Verdict) bool {
		if part.Status != checker.Invalid {
			return false
		}
		keys = append(keys, part.Key)
		return true
	})
	if len(keys) == 0 {
		return verdict
	}
	judged := parallel.CheckKeys(parallel.WithoutGauge(ctx), p, lim, keys, operations, c.Faults)
	parts := append(judged.Parts, rest...)
	violation.Sort(parts, c.Faults)
	return checker.MergeKeys(verdict.Property, parts...)
}

func isSessions(p checker.Property) bool {
	return p == consistency.Sessions()
}

// holdsRegisters reports whether p is a property of registers, with or without revisions and deletes.
func holdsRegisters(p checker.Property) bool {
	keyed, ok := p.(checker.Keyed)
	registers := []string{specs.Register.ID, specs.VersionedRegister.ID, specs.WatchedRegister.ID}
	_, hasDeletes := p.(changes.Registers)
	return isSessions(p) || hasDeletes || ok && slices.Contains(registers, keyed.Model())
}

// tolerateInSessions revises a verdict on the session guarantees. Stale reads break those, and so does a rollback. A
// store that may have either is judged by its registers instead.
func (c Checker) tolerateInSessions(ctx context.Context, v checker.Verdict, lim checker.Limits) checker.Verdict {
	if v.Status != checker.Invalid || c.IsWeak() || !c.MayReadStale() && !c.mayHaveRolledBack() {
		return v
	}
	_, lenient := c.CheckProperty(ctx, specs.Register.Property, lim)
	return lenient
}

// brokenPromise is the kind of a violation of a weaker model. Its subject is that model.
const brokenPromise checker.Kind = "broken-promise"

// ApplyModel adjusts a verdict for a store that promises a weaker consistency model than linearizability.
// Such a store may break linearizability and still keep its promise. ApplyModel therefore replaces an Invalid
// verdict with the verdict on the promised model. It returns any other verdict unchanged.
//
// weaker holds the verdicts on all the weaker models. Pass nil if those models were not checked, in which
// case an Invalid verdict becomes Unknown.
func (c Checker) ApplyModel(p checker.Property, verdict checker.Verdict, weaker *consistency.Result) checker.Verdict {
	model := c.Model
	if !c.IsWeak() || verdict.Status != checker.Invalid {
		return verdict
	}
	v := checker.Verdict{Property: verdict.Property, Summary: checker.SummaryUnknown}
	if weaker == nil && len(c.Outages) > 0 {
		v.Reason = fmt.Sprintf("all nodes were down at once, and the store keeps nothing in a crash, so its %s "+
			"consistency cannot be checked; the history is not linearizable: %s", model, verdict.Reason)
		return v
	}
	if weaker == nil {
		objects := "registers, in histories that fit into memory"
		if _, hasDeletes := p.(changes.Registers); hasDeletes {
			objects = "registers without deletes"
		}
		if model == consistency.Eventual {
			objects = "registers, sets, counters and logs"
		}
		v.Reason = fmt.Sprintf("the store promises %s consistency, which is checked only for %s; "+
			"the history is not linearizable: %s", model, objects, verdict.Reason)
		return v
	}
	keyed, _ := p.(checker.Keyed)
	switch judged := weaker.Of(model); {
	case judged.Status == checker.Valid && keyed != nil && keyed.Model() == specs.VersionedRegister.ID:
		v.Reason = fmt.Sprintf("the values have %s consistency, but revisions are not checked against it: use --workload "+
			"register; the history is not linearizable: %s", model, verdict.Reason)
	case judged.Status == checker.Invalid && c.mayHaveRolledBack():
		v.Reason = "a crash may have rolled back a change that was never acknowledged: " + judged.Reason
	case judged.Untested:
		v.Reason = fmt.Sprintf("the store promises %s consistency, which this run did not test. %s", model, judged.Reason)
		v.Reason, v.Kind, v.Remedy = textfmt.Capitalize(v.Reason), checker.InsufficientCoverage, checker.MoreOverlap
	case judged.Status == checker.Valid:
		v.Status, v.Summary = checker.Valid, fmt.Sprintf("the store kept its promise of %s consistency", model)
	case judged.Status == checker.Invalid:
		v.Status, v.Summary, v.Reason, v.Evidence = checker.Invalid,
			fmt.Sprintf("the store broke its promise of %s consistency",
				model), judged.Reason, verdict.Evidence
		v.Kind, v.Subject = brokenPromise, model
		if verdict.Kind == checker.NotLinearizable { // its proof tells more than the model's name
			v.Kind, v.Subject = checker.NotLinearizable, ""
		}
		if core := c.explainWeakerViolation(checker.CoreOf(verdict.Evidence), judged); core != nil {
			v.Evidence = core
		}
	default:
		v.Reason = fmt.Sprintf("the store promises %s consistency, and whether it kept that is not known: %s",
			model, judged.Reason)
	}
	return v
}

// explainWeakerViolation returns a copy of proof that is explained by the violation of a weaker model instead. The two may
// have no operation in common, and the store has promised only the weaker model. If proof is nil, so is the result.
func (c Checker) explainWeakerViolation(proof *checker.Core, judged consistency.Verdict) *checker.Core {
	if proof == nil {
		return nil
	}
	core := *proof
	if len(judged.Ops) == 0 {
		intro := []string{textfmt.Sentence(judged.Reason), "These operations break only a stronger model."}
		core.Sentences = append(intro, proof.Sentences...)
		return &core
	}

	weaker := violation.OfSessions(judged.Reason, judged.Ops, c.Faults)
	core.Sentences, core.Faults, core.Picture = weaker.Sentences, weaker.Faults, weaker.Picture
	core.Named = slices.Concat(judged.Ops, proof.Named)
	return &core
}
