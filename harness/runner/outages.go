package runner

import (
	"cmp"
	"math"
	"slices"
	"time"

	"senkei/checker/promise"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

// recordOutages records the periods of the run in which a whole role was down, whether a fault had stopped its nodes, they
// were waiting for another role, or they had exited.
func (r *run) recordOutages() {
	down := withHeldStarts(r.injector.Applied(), r.outcome.HeldStarts)
	if r.inspector != nil {
		for _, exit := range r.inspector.exits {
			down = append(down, asKill(exit.Node, exit.From, exit.To))
		}
	}

	certain := findOutages(down, r.test.NodeRoles())

	isNoCrash := func(d nemesis.Deviation) bool { return !record.IsCrash(d.Kind, r.test.Defined) }
	mayBeDown := record.AsPendingKills(slices.DeleteFunc(r.injector.Deviations(), isNoCrash))
	r.outcome.Outages = findOutages(append(down, mayBeDown...), r.test.NodeRoles())

	// A loss of data in an outage that may not have happened proves nothing either way.
	isDoubtful := func(o record.Outage) bool {
		return !slices.ContainsFunc(certain, func(c record.Outage) bool { return c.From <= o.To && o.From <= c.To })
	}
	if slices.ContainsFunc(r.outcome.Outages, isDoubtful) {
		r.note(record.ProblemNote, "a fault that was not confirmed may have stopped all nodes, and the store keeps nothing on disk")
	}
}

// asKill returns a step that stands for a period in which node n was down for another reason.
func asKill(n history.NodeID, from, to time.Duration) nemesis.Step {
	kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}
	return nemesis.Step{Begun: from, At: from, For: to - from, Fault: kill}
}

// findOutages returns the periods in which faults had taken down a whole role, such as all database nodes. It
// checks every role, because Senkei does not know which one holds the data.
func findOutages(applied nemesis.Schedule, roles cluster.Roles) (all []record.Outage) {
	for _, role := range roles {
		for _, o := range outagesOf(applied, role.Nodes) {
			all = append(all, record.Outage{From: record.Duration(o.From), To: record.Duration(o.To)})
		}
	}
	slices.SortStableFunc(all, func(a, b record.Outage) int { return cmp.Compare(a.From, b.From) })
	return all
}

// outagesOf returns the periods in which the applied faults had taken down all the nodes. A store that keeps its
// data only in memory may lose everything in such a period.
//
// A rolling restart of all nodes counts too, although some node is always up. Each node comes back empty, and
// the next one may restart before the first has fetched the data from its peers.
func outagesOf(applied nemesis.Schedule, nodes []history.NodeID) []promise.Outage {
	defined := applied.Definitions()
	crashed := slices.DeleteFunc(slices.Clone(applied), func(s nemesis.Step) bool {
		return !record.IsCrash(s.Fault.Kind(), defined)
	})
	var all []promise.Outage
	for _, last := range crashed {
		o := promise.Outage{From: last.Begun, To: math.MaxInt64}
		for _, n := range nodes {
			until := time.Duration(-1)
			for _, s := range crashed {
				overlaps := s.Begun <= last.Begun && last.Begun <= s.At+s.For
				if overlaps && slices.Contains(s.Fault.Damage().Nodes, n) {
					until = max(until, s.At+s.For)
				}
			}
			o.To = min(o.To, until)
		}
		if o.To >= 0 && !slices.Contains(all, o) {
			all = append(all, o)
		}
	}
	return all
}
