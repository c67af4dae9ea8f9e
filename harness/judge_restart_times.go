package harness

import (
	"slices"
	"sort"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/expect"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/harness/blame"
	"senkei/internal/harness/promise"
	"senkei/nemesis"
)

// This file gathers the evidence of when crashed nodes were back. The history records only when their restart began.

// describeRestarts tells a report when nodes were down, and when they answered again.
func (t Test) describeRestarts(content *report.Report, polls []expect.Observation) {
	for _, o := range answeredPolls(polls) {
		content.AnsweredPolls = append(content.AnsweredPolls, report.NodePeriod{Node: o.Node, From: o.Asked, To: o.Told})
	}
	for _, d := range t.Recovery.Downtimes {
		content.Downtimes = append(content.Downtimes, report.NodePeriod(d))
	}
	for _, d := range t.Defined {
		if d.Effect == nemesis.Crashes {
			content.CrashKinds = append(content.CrashKinds, d.Name)
		}
	}
}

// exits returns those of the run's downtimes in which a node had exited. The others are slow restarts, which are the store's
// own doing. Each begins at the earliest time at which the node may have exited.
func (t Test) exits(applied nemesis.Schedule) (exits []expect.Downtime) {
	for _, d := range t.downtimes() {
		beginsAtRestart := slices.ContainsFunc(applied, func(s nemesis.Step) bool {
			return slices.Contains(s.Fault.Damage().Nodes, d.Node) && (d.From-s.At-s.For).Abs() < inspectInterval/2
		})
		hasExited := slices.ContainsFunc(t.Recovery.Exits, func(e cluster.ExitError) bool { return e.Node == d.Node })

		if hasExited || !beginsAtRestart {
			d.From = max(0, d.From-blame.ExitUncertainty)
			exits = append(exits, d)
		}
	}
	return exits
}

// briefStartups returns the times from the restart of a crashed node until it answered a poll, if it missed one first.
// It covers the startups that may be too brief for the [nodeInspector], which records the others.
func (t Test) briefStartups(applied nemesis.Schedule, polls []expect.Observation) (all []expect.Downtime) {
	since := func(at time.Duration) int {
		return sort.Search(len(polls), func(i int) bool { return polls[i].Asked >= at })
	}

	for _, step := range applied {
		if !promise.IsCrash(step.Fault.Kind(), t.Defined) {
			continue
		}
		restart := step.At + step.For
		for _, n := range step.Fault.Damage().Nodes {
			if back, ok := endOfSilence(polls[since(restart):since(restart+2*inspectInterval)], n); ok {
				all = append(all, expect.Downtime{Node: n, From: restart, To: back})
			}
		}
	}
	return all
}

// endOfSilence returns when node n first answered one of the polls. ok is false if it answered its first, or none.
func endOfSilence(polls []expect.Observation, n history.NodeID) (_ time.Duration, ok bool) {
	wasSilent := false
	for _, o := range polls {
		if o.Node != n {
			continue
		}
		if !o.Silent {
			return o.Told, wasSilent
		}
		wasSilent = true
	}
	return 0, false
}
