package harness

import (
	"cmp"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/converge"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/harness/cluster"
	"senkei/harness/verdict/promise"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file converts the store's guarantees, as recorded in a Test, to the types of package promise. That package
// checks the run against the guarantees.

// KeepsAcknowledged is the Test.Crash value for a store that makes writes visible before they are
// durable, as InnoDB does. A crash may roll back a write that was read but never acknowledged.
const KeepsAcknowledged = promise.KeepsAcknowledged

// KeepsNothing says that a store keeps none of its data across a crash, because the data is only in memory. A
// crashed node restarts empty, so the store may lose writes, but only when all nodes are down at once. It is a
// value for Test.Crash, the field that says which data must survive a crash.
const KeepsNothing = promise.KeepsNothing

// CrashStop is the Test.Crash value for a store that cannot take a crashed node back, such as one that keeps its log
// and its votes only in memory. A run kills at most a minority of its nodes, and restarts none. The others must serve, and
// lose nothing.
const CrashStop = promise.CrashStop

// Outage is a period in which all nodes were down, or all nodes of one role.
//
// Say that A is already down, and a fault kills B, the only other node. The outage starts when that fault
// begins, since we do not know exactly when B stopped. It ends when A or B is restarted.
//
// Outages are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type Outage struct {
	From Duration `json:"from"`
	To   Duration `json:"to"`
}

// outagesOf returns the periods of a run in which all nodes were down. They matter only for a store that may
// lose its data in such a period (see KeepsNothing).
//
// A run saves its outages only when it finishes. If it never finished, an outage may have happened at any
// time. For a store that may lose its data, outagesOf then returns one outage that covers the whole run.
func outagesOf(t Test) []Outage {
	if t.Crash == KeepsNothing && t.Ended.IsZero() {
		return []Outage{{To: math.MaxInt64}}
	}
	return t.Outages
}

// recordOutages records the periods of the run in which a whole role was down, whether a fault had stopped its nodes, they
// were waiting for another role, or they had exited.
func (r *run) recordOutages() {
	down := withHeldStarts(r.injector.Applied(), r.outcome.HeldStarts)
	if r.inspector != nil {
		for _, exit := range r.inspector.exits {
			down = append(down, asKill(exit.Node, exit.From, exit.To))
		}
	}

	certain := findOutages(down, r.test.roles())

	isNoCrash := func(d nemesis.Deviation) bool { return !promise.IsCrash(d.Kind, r.test.Defined) }
	mayBeDown := asPendingKills(slices.DeleteFunc(r.injector.Deviations(), isNoCrash))
	r.outcome.Outages = findOutages(append(down, mayBeDown...), r.test.roles())

	// A loss of data in an outage that may not have happened proves nothing either way.
	isDoubtful := func(o Outage) bool {
		return !slices.ContainsFunc(certain, func(c Outage) bool { return c.From <= o.To && o.From <= c.To })
	}
	if slices.ContainsFunc(r.outcome.Outages, isDoubtful) {
		r.note(problemNote, "a fault that was not confirmed may have stopped all nodes, and the store keeps nothing on disk")
	}
}

// asKill returns a step that stands for a period in which node n was down for another reason.
func asKill(n history.NodeID, from, to time.Duration) nemesis.Step {
	kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}
	return nemesis.Step{Begun: from, At: from, For: to - from, Fault: kill}
}

// findOutages returns the periods in which faults had taken down a whole role, such as all database nodes. It
// checks every role, because Senkei does not know which one holds the data.
func findOutages(applied nemesis.Schedule, roles cluster.Roles) (all []Outage) {
	for _, role := range roles {
		for _, o := range promise.FindOutages(applied, role.Nodes) {
			all = append(all, Outage{From: Duration(o.From), To: Duration(o.To)})
		}
	}
	slices.SortStableFunc(all, func(a, b Outage) int { return cmp.Compare(a.From, b.From) })
	return all
}

// guarantees returns what the store promises about consistency, crashes and stale reads. The run is checked
// against this promise.
func (t Test) guarantees() promise.Promise {
	return promise.Promise{Model: t.Promised, Crash: t.Crash, StaleReads: t.StaleReads, Crashed: t.Crashed}
}

// promiseFor returns the store's guarantees in a run whose workload has the property p. Even if the store promises more,
// session guarantees and most isolation levels let replicas lag.
//
// That is left aside in the simulator, which looks at the replicas itself, and for Maelstrom's nodes, which need not keep
// anything.
func (t Test) promiseFor(p checker.Property) promise.Promise {
	pr := t.guarantees()
	ignoresTime := p == consistency.Sessions()
	if level := t.level(); promise.IsTransactional(p) && level != "" {
		ignoresTime = !level.Implies(isolation.StrongSnapshotIsolation)
	}
	if pr.MayLag() || ignoresTime && t.mustRecover() {
		pr.Lag = t.settleTime()
	}
	return pr
}

// level returns the isolation level by which transactions are judged, or "" for the workload's own. If the test names
// none, it follows from the store's consistency.
func (t Test) level() isolation.Level {
	switch {
	case t.Level != "":
		return t.Level
	case t.Promised == consistency.Sequential:
		return isolation.SessionSerializable
	case t.guarantees().MayReadStale():
		return isolation.Serializable
	default:
		return ""
	}
}

// convergence returns a weaker property to check in place of p, for a store that promises only eventual
// consistency. It returns nil for other stores, or if p has no weaker form.
func (t Test) convergence(p checker.Property) checker.Property {
	return t.guarantees().Convergence(p, t.settleTime())
}

// origins returns the property that a store whose replicas may lag has under any promise, also one that has no model for
// the objects of w. It returns nil for other stores, and for a user's own workload, whose values may follow other rules.
func (t Test) origins(w workloads.Workload) checker.Property {
	if !isBuiltIn(w) || t.promiseFor(w.Property).Lag == 0 {
		return nil
	}
	return converge.Origins(w.Object)
}

// promiseChecker returns a checker for the run's history h, and the workload's property p.
func (t Test) promiseChecker(h *parallel.History, p checker.Property) promise.Checker {
	c := promise.Checker{History: h, Promise: t.promiseFor(p), Nodes: t.survivingClientNodes(), Crashes: t.crashFinder()}
	if t.AsksLeader && len(h.Leaders) > 0 { // clients read only from the last leader, so check only that node
		c.Nodes = []history.NodeID{h.Leaders[len(h.Leaders)-1].Node}
	}
	c.Outages = t.outagePeriods()
	return c
}

// outagePeriods returns t.Outages in the form that package promise takes.
func (t Test) outagePeriods() (all []promise.Outage) {
	for _, o := range t.Outages {
		all = append(all, promise.Outage{From: time.Duration(o.From), To: time.Duration(o.To)})
	}
	return all
}

// adaptWorkload adapts a workload's property to the test. Registers admit deletes if the test adds those. Transactions
// are checked against the isolation level of the test, and may have the rollbacks that t.Crash permits.
func (t Test) adaptWorkload(w workloads.Workload) workloads.Workload {
	if w.Name == workloads.Register().Name && slices.Contains(t.With, history.Delete) {
		w.Property = workloads.Delete().Property
	}
	if w.Object == history.OnStore {
		w = w.At(t.level())
		p := promise.Transactions{
			Property: w.Property, MayRollBack: t.Crash == KeepsAcknowledged, MayLag: t.guarantees().MayLag(), Crashes: t.crashFinder(),
		}
		if t.level() == "" && t.guarantees().IsWeak() {
			p.Weak = t.Promised
		}
		w.Property = p
	}
	return w
}
