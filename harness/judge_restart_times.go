package harness

import (
	"iter"
	"sort"
	"time"

	"senkei/harness/expect"
	"senkei/history"
	"senkei/internal/check/violation"
	"senkei/internal/harness/promise"
	"senkei/nemesis"
)

// This file finds out when crashed nodes were back. The history records only when their restart began.

// restartTimes returns the value of report.Report.Restarted. A node is back with its first answer to a client or to a
// status poll. One that never answers again counts as down until end, unless it has never answered at all.
func (t Test) restartTimes(
	faults []history.Span, keys iter.Seq2[string, []history.Op], polls []expect.Observation, end time.Duration,
) map[int]time.Duration {
	type restart struct {
		fault history.Span
		back  time.Duration
	}
	restarts := map[history.NodeID][]*restart{}
	for _, s := range faults {
		for _, n := range t.Nodes {
			if promise.IsCrash(s.Kind, t.Defined) && violation.Hits(s, n) {
				restarts[n] = append(restarts[n], &restart{s, end})
			}
		}
	}
	if len(restarts) == 0 {
		return nil
	}

	hasAnswered := map[history.NodeID]bool{}
	noteAnswer := func(n history.NodeID, asked, told time.Duration) {
		hasAnswered[n] = true
		for _, r := range restarts[n] {
			if asked >= r.fault.Certain().Start {
				r.back = min(r.back, told)
			}
		}
	}
	for _, o := range answeredPolls(polls) {
		noteAnswer(o.Node, o.Asked, o.Told)
	}
	for _, ops := range keys {
		for i := range ops {
			// A lasting watch may hand out events that it received before the crash.
			if op := &ops[i]; op.Outcome == history.OK && op.In.F != history.Follow {
				noteAnswer(op.Node, op.Start, op.End)
			}
		}
	}

	times := map[int]time.Duration{}
	for n := range hasAnswered {
		for _, r := range restarts[n] {
			times[r.fault.From] = max(times[r.fault.From], r.back)
		}
	}
	return times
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
