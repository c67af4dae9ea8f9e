package verdict

import (
	"slices"
	"sort"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/record/recovery"
	"senkei/harness/report"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/nemesis"
)

// This file gathers the evidence of when crashed nodes were back. The history records only when their restart began.

// describeRestarts tells a report when nodes were down, and when they answered again.
func describeRestarts(t record.Record, content *report.Report, polls []polling.Observation) {
	for _, o := range answeredPolls(polls) {
		content.AnsweredPolls = append(content.AnsweredPolls, report.NodePeriod{Node: o.Node, From: o.SentAt, To: o.ReceivedAt})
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
func (r Recorded) exits(applied nemesis.Schedule, polls []polling.Observation) (exits []liveness.Exit) {
	t, deaths := r.Test, r.deaths()

	// A correct node may exit when it finds the damage of a fault that it need not survive.
	mayBeDamaged := t.Recovery.Unsurvivable != "" || len(opaqueFaults(t)) > 0

	for _, d := range t.Recovery.Downtimes {
		beginsAtRestart := slices.ContainsFunc(applied, func(s nemesis.Step) bool {
			return slices.Contains(s.Fault.Damage().Nodes, d.Node) && (d.From-s.At-s.For).Abs() < record.InspectInterval/2
		})
		hasExited := slices.ContainsFunc(t.Recovery.Exits, func(e cluster.ExitError) bool { return e.Node == d.Node })
		if beginsAtRestart && !hasExited {
			continue
		}

		byMachine := slices.ContainsFunc(deaths, func(death liveness.Death) bool { return death.Node == d.Node })
		exit := liveness.Exit{Downtime: d}
		exit.From = max(0, d.From-liveness.ExitUncertainty)
		exit.IsOwn = hasExited && !byMachine && !mayBeDamaged
		if exit.IsOwn {
			exit.From = max(exit.From, lastAnswer(polls, d.Node, d.From))
		}
		exits = append(exits, exit)
	}
	return exits
}

// lastAnswer returns the start of the last poll before the given time that node n answered, or 0.
func lastAnswer(polls []polling.Observation, n history.NodeID, before time.Duration) time.Duration {
	for _, o := range slices.Backward(polls) {
		if o.Node == n && !o.Unresponsive && o.SentAt < before {
			return o.SentAt
		}
	}
	return 0
}

// briefStartups returns the times from the restart of a crashed node until it answered a poll, if it missed one first.
// It covers the startups that may be too brief for the runner's inspector, which records the others.
func briefStartups(t record.Record, applied nemesis.Schedule, polls []polling.Observation) (all []recovery.Downtime) {
	since := func(at time.Duration) int {
		return sort.Search(len(polls), func(i int) bool { return polls[i].SentAt >= at })
	}

	for _, step := range applied {
		if !record.IsCrash(step.Fault.Kind(), t.Defined) {
			continue
		}
		restart := step.At + step.For
		for _, n := range step.Fault.Damage().Nodes {
			if back, ok := endOfSilence(polls[since(restart):since(restart+2*record.InspectInterval)], n); ok {
				all = append(all, recovery.Downtime{Node: n, From: restart, To: back})
			}
		}
	}
	return all
}

// endOfSilence returns when node n first answered one of the polls. ok is false if it answered its first, or none.
func endOfSilence(polls []polling.Observation, n history.NodeID) (_ time.Duration, ok bool) {
	wasSilent := false
	for _, o := range polls {
		if o.Node != n {
			continue
		}
		if !o.Unresponsive {
			return o.ReceivedAt, wasSilent
		}
		wasSilent = true
	}
	return 0, false
}
