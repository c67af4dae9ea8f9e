package verdict

import (
	"math"
	"time"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/checker/parallel"
	"senkei/checker/promise"
	"senkei/harness/record"
	"senkei/history"
	"senkei/workloads"
)

// This file converts the store's guarantees, as recorded in a Test, to the types of package promise. That package
// checks the run against the guarantees.

// outagesOf returns the periods of a run in which all nodes were down. They matter only for a store that may
// lose its data in such a period (see KeepsNothing).
//
// A run saves its outages only when it finishes. If it never finished, an outage may have happened at any
// time. For a store that may lose its data, outagesOf then returns one outage that covers the whole run.
func outagesOf(t record.Record) []record.Outage {
	if t.Crash == record.KeepsNothing && t.Ended.IsZero() {
		return []record.Outage{{To: math.MaxInt64}}
	}
	return t.Outages
}

// convergenceProperty returns a weaker property to check in place of p, for a store that promises only eventual
// consistency. It returns nil for other stores, or if p has no weaker form.
func convergenceProperty(t record.Record, p checker.Property) checker.Property {
	return t.Guarantees().Convergence(p, t.SettleTime())
}

// originsProperty returns the property that a store whose replicas may lag has under any promise, also one that has no model for
// the objects of w. It returns nil for other stores, and for a user's own workload, whose values may follow other rules.
func originsProperty(t record.Record, w workloads.Workload) checker.Property {
	if !isBuiltIn(w) || t.PromiseFor(w.Property).Lag == 0 {
		return nil
	}
	return converge.Origins(w.Object)
}

// promiseChecker returns a checker for the run's history h, and the workload's property p.
func promiseChecker(t record.Record, h *parallel.History, p checker.Property) promise.Checker {
	c := promise.Checker{History: h, Promise: t.PromiseFor(p), Nodes: t.SurvivingClientNodes(), Crashes: t.CrashFinder()}
	if t.AsksLeader && len(h.Leaders) > 0 { // clients read only from the last leader, so check only that node
		c.Nodes = []history.NodeID{h.Leaders[len(h.Leaders)-1].Node}
	}
	c.Outages = outagePeriods(t)
	return c
}

// outagePeriods returns t.Outages in the form that package promise takes.
func outagePeriods(t record.Record) (all []promise.Outage) {
	for _, o := range t.Outages {
		all = append(all, promise.Outage{From: time.Duration(o.From), To: time.Duration(o.To)})
	}
	return all
}
