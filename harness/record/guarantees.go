package record

import (
	"slices"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/isolation"
	"senkei/checker/promise"
	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// Guarantees returns what the store promises about consistency, crashes and stale reads. The run is checked
// against this promise.
func (t Record) Guarantees() promise.Promise {
	return promise.Promise{Model: t.PromisedModel, Crash: t.Crash, StaleReads: t.StaleReads, Crashed: t.Crashed}
}

// PromiseFor returns the store's guarantees in a run whose workload has the property p. Even if the store promises more,
// session guarantees and most isolation levels let replicas lag.
//
// That is left aside in the simulator, which looks at the replicas itself, and for Maelstrom's nodes, which need not keep
// anything.
func (t Record) PromiseFor(p checker.Property) promise.Promise {
	pr := t.Guarantees()
	ignoresTime := p == consistency.Sessions()
	if level := t.IsolationLevel(); promise.IsTransactional(p) && level != "" {
		ignoresTime = !level.Implies(isolation.StrongSnapshotIsolation)
	}
	if pr.MayLag() || ignoresTime && t.MustRecover() {
		pr.Lag = t.SettleTime()
	}
	return pr
}

// IsolationLevel returns the isolation level by which transactions are judged, or "" for the workload's own. If the test names
// none, it follows from the store's consistency.
func (t Record) IsolationLevel() isolation.Level {
	switch {
	case t.Level != "":
		return t.Level
	case t.PromisedModel == consistency.Sequential:
		return isolation.SessionSerializable
	case t.Guarantees().MayReadStale():
		return isolation.Serializable
	default:
		return ""
	}
}

// AdaptWorkload adapts a workload's property to the test. Registers admit deletes if the test adds those. Transactions
// are checked against the isolation level of the test, and may have the rollbacks that t.Crash permits.
func (t Record) AdaptWorkload(w workloads.Workload) workloads.Workload {
	if w.Name == workloads.Register().Name && slices.Contains(t.With, history.Delete) {
		w.Property = workloads.Delete().Property
	}
	if w.Object == history.OnStore {
		w = w.At(t.IsolationLevel())
		p := promise.Transactions{
			Property: w.Property, MayRollBack: t.Crash == KeepsAcknowledged, MayLag: t.Guarantees().MayLag(), Crashes: t.CrashFinder(),
		}
		if t.IsolationLevel() == "" && t.Guarantees().IsWeak() {
			p.Weak = t.PromisedModel
		}
		w.Property = p
	}
	return w
}

// NewComparison returns an empty comparison of the test's replicas.
func (t Record) NewComparison() *replicas.Comparison {
	mayLoseWrites := t.Guarantees().IsWeak() || t.PromisedModel == "none" || t.Crash == KeepsNothing
	return &replicas.Comparison{
		Nodes: t.SurvivingClientNodes(), Within: t.RecoveryTime(),
		MayRollBack: mayLoseWrites || t.Crash == KeepsAcknowledged || t.ReplicasAtRest,
	}
}

// ExemptionForDifference returns a clause that says why correct replicas may differ after the step, or "".
func ExemptionForDifference(step nemesis.Step) string {
	switch {
	case len(step.Fault.Damage().Lost) > 0:
		return "a fault has damaged or replaced a node's data"
	case slices.Contains(step.Fault.Needs(), cluster.CanUpgrade):
		return "two versions may compute different hashes"
	}
	return ""
}
