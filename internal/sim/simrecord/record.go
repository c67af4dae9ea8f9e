// Package simrecord converts a simulated run to the form of a live run, so that the same code can check and display both.
package simrecord

import (
	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
)

// Of converts a simulated run of the plan p to a record.SimulatedRun. The trace t may be nil.
//
// The Test field of the result is incomplete. The caller must add details such as the test's name and the
// command that replays the run.
func Of(p simulation.Plan, o simulation.Outcome, t *sim.Trace) record.SimulatedRun {
	test := record.Record{Test: record.Test{
		System: "node", Runtime: record.MachineSim, Workload: p.Workload, Nodes: p.Nodes, Clients: p.Clients,
		Time: harness.Duration(p.Safety), OpTimeout: harness.Duration(p.Settings.Client.OpTimeout), Seed: p.Seed,
		Nemesis: o.Applied.Kinds(),
	}}
	test.RulesVersion = record.RulesVersion
	test.LivenessUnjudged = o.Counts.Unsettled > 0
	switch {
	case o.Finding == nil:
	case o.Class == simulation.ClassUnknown:
		test.Problems = []string{o.Finding.Text}
	default:
		test.Broken, test.DesignOnly = o.Finding.String(), o.Finding.IsDesign()
		test.BrokenRule, test.BrokenMessage, test.BrokenAt = o.Finding.Rule(), o.Finding.Text, harness.Duration(o.Finding.At)
	}
	return record.SimulatedRun{Test: test, History: o.History, Schedule: o.Applied, Trace: diagram(p, o, t)}
}

// diagram returns a message diagram of the moments before the violation. If there is no violation, the diagram shows
// the end of the run.
func diagram(p simulation.Plan, o simulation.Outcome, t *sim.Trace) *record.Trace {
	if t == nil {
		return nil
	}
	to := o.End
	switch e := checker.CoreOf(o.Verdict.Evidence); {
	case e != nil:
		to = e.Culprit.End
	case o.Finding != nil:
		to = o.Finding.At
	}
	d := record.Messages(t.Trace, to, harness.Test{Clients: p.Clients, Nodes: p.Nodes})
	if f := o.Finding; f != nil && f.Node != "" {
		d.Mark(f.Node, f.At, f.Text)
	}
	return d
}
