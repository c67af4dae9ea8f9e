package liveness

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/nemesis"
)

// This file checks expectations. An expectation is a condition that a step of the fault schedule requires,
// such as "a new leader is elected".
//
// The code here finds the intervals in which each expectation applies, and provides shared helpers. The
// individual checks are in logs.go, commits.go, leaders.go and recovery_expectations.go. The checks map lists them.

// expectationsName is the name under which Expectations reports its verdict.
const expectationsName = "expectations"

// missed is the kind of the verdict on an expectation that was not met. Its subject is the expectation and the kind
// of its step's fault, as in "leader: new (kill)".
const missed checker.Kind = "missed-expectation"

// expectation adds the checks to a condition of the schedule.
type expectation struct{ nemesis.StepExpectation }

// Expectations checks that a run met all its expectations, using the history and the nodes' status
// reports.
type Expectations struct {
	Expected     []nemesis.StepExpectation
	Observations []polling.Observation // in time order
	Roles        cluster.Roles         // nil if all nodes have the same role
	Periods      []Period              // derived from Applied; see Periods
	Applied      nemesis.Schedule      // the faults as they were actually applied
	// Lasting lists the kinds of fault whose targets never came back. Nothing is expected of those nodes.
	Lasting []string
	// Partial holds the times of the faults that are only a part of a failed injection. Nothing is expected of them.
	Partial []time.Duration
	// Deviations holds the periods in which the faults were not as scheduled. An expectation that fails because of one
	// is Unknown.
	Deviations []nemesis.Deviation
	// Exits holds the times in which one of the Nodes may have been down because it had exited.
	Exits []Exit
	Nodes []history.NodeID
	// Stalls holds the times in which Senkei itself stood still, in order; see [Stalls].
	Stalls []history.Period
}

// Name returns "expectations", the name under which the verdict is reported.
func (Expectations) Name() string { return expectationsName }

// Scan checks the conditions that the fault schedule requires of the run, such as "leader: new". Each condition
// gets its own sub-verdict in Verdict.Parts. If a fault was injected several times, its conditions are checked
// once per injection, and get one sub-verdict each time.
//
// Every sub-verdict has a one-sentence Reason, even if the condition was met. A sub-verdict is Unknown if the
// run was not observed for long enough to decide it.
func (p Expectations) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	isPartial := func(s history.FaultInterval) bool {
		return s.Certain().Start == s.End && slices.Contains(p.Partial, s.End)
	}
	faults = slices.DeleteFunc(slices.Clone(faults), isPartial)

	seen := runData{
		observations: p.Observations, keys: keys, faults: faults, periods: p.Periods, applied: p.Applied,
		terms: termsFor(p.Roles.For(nil)), lasting: p.Lasting, deviations: p.Deviations,
	}
	seen.evidence = p.evidence(seen)

	var parts []checker.Verdict
	for _, e := range p.Expected {
		parts = append(parts, expectation{e}.check(seen)...)
	}
	return checker.Merge(expectationsName, parts...)
}

// checks maps each subject of an expectation, such as "leader", to the function that checks it within one window (see
// expectation.windows). To add an expectation, add its keyword to package nemesis and its function here.
var checks = map[nemesis.Observable]func(expectation, runData, history.FaultInterval) checker.Verdict{
	nemesis.ExpectLogs:      expectation.checkLogs,
	nemesis.ExpectCommits:   expectation.checkCommits,
	nemesis.ExpectLeader:    expectation.checkLeader,
	nemesis.ExpectAvailable: expectation.checkAvailable,
	nemesis.ExpectRecovery:  expectation.checkRecovery,
}

// check checks the expectation in each interval in which it applies (see expectation.windows), and returns
// one verdict per interval. If the step's fault was never in force, there are no such intervals, and the
// result is a single Unknown verdict.
func (e expectation) check(seen runData) []checker.Verdict {
	var verdicts []checker.Verdict
	for _, window := range e.windows(seen) {
		v := e.checkWindow(seen, window)
		v.Property = fmt.Sprintf("%s, step %d (%s)", e.Expectation, e.Step, window.Text)
		if v.Status == checker.Invalid {
			v.Kind = missed
			v.Subject = fmt.Sprintf("%s (%s)", e.Expectation, cmp.Or(window.Kind, "no fault"))
		}
		verdicts = append(verdicts, v)
	}
	if len(verdicts) == 0 {
		v := unknown("its fault was never in force")
		v.Property = fmt.Sprintf("%s, step %d", e.Expectation, e.Step)
		verdicts = append(verdicts, v)
	}
	return verdicts
}

// windows returns the time intervals during which the expectation must hold.
//
// An expectation is attached to one step of the fault schedule. If that step injects a fault, there is one
// interval for each time that the fault was certainly in force. Otherwise there is a single interval, with the
// start time and duration that the user wrote in the step.
func (e expectation) windows(seen runData) []history.FaultInterval {
	if !e.Fault {
		return []history.FaultInterval{{Start: e.At, End: e.At + e.For, Text: "no fault"}}
	}
	var windows []history.FaultInterval
	for _, s := range seen.faults {
		if s.ID == e.Step {
			windows = append(windows, s.Certain())
		}
	}
	return windows
}

// summaries gives the text of Verdict.Summary for each status. The texts are deliberately general, and do not
// say which condition was checked, because checker.Merge may reuse one as the summary of the whole run.
var summaries = map[checker.Status]string{
	checker.Valid:   "every expectation was met",
	checker.Invalid: "an expectation was not met",
	checker.Unknown: checker.SummaryUnknown,
}

func unknown(format string, args ...any) checker.Verdict {
	return verdict(checker.Unknown, format, args...)
}

func violated(format string, args ...any) checker.Verdict {
	return verdict(checker.Invalid, format, args...)
}

func met(format string, args ...any) checker.Verdict {
	return verdict(checker.Valid, format, args...)
}

func verdict(s checker.Status, format string, args ...any) checker.Verdict {
	return checker.Verdict{Status: s, Summary: summaries[s], Reason: fmt.Sprintf(format, args...)}
}

// runData holds the records of a run that expectations are checked against: its status polls, operations and
// faults.
type runData struct {
	observations []polling.Observation
	keys         iter.Seq2[string, []history.Op]
	faults       []history.FaultInterval
	periods      []Period
	applied      nemesis.Schedule
	terms        healthTerms
	lasting      []string // see Expectations.Lasting
	deviations   []nemesis.Deviation
	evidence     Evidence

	hasFixedGrace bool // stalls do not lengthen the grace period
}

// withoutCrashedNodes returns r without the polls of the nodes that never came back.
func (r runData) withoutCrashedNodes() runData {
	var crashed []history.NodeID
	for _, s := range r.applied {
		if slices.Contains(r.lasting, s.Fault.Kind()) {
			crashed = append(crashed, nemesis.HitBy(s.Fault)...)
		}
	}

	hasCrashed := func(o polling.Observation) bool { return slices.Contains(crashed, o.Node) }
	r.observations = slices.DeleteFunc(slices.Clone(r.observations), hasCrashed)
	return r
}

// injectionStart returns the time at which Senkei began to inject the window's fault. (The window itself
// starts later, once a probe has confirmed the fault.) It also returns the leader at that time, or "" if
// unknown.
//
// If the injection was not recorded, it returns window.Start and "".
func (r runData) injectionStart(window history.FaultInterval) (time.Duration, history.NodeID) {
	for _, s := range r.applied {
		if s.At == window.Start && s.Begun > 0 && s.Fault.Kind() == window.Kind {
			return s.Begun, s.Led
		}
	}
	return window.Start, ""
}

// answersBetween returns the answers to the status polls that both began and ended in [from, to].
func (r runData) answersBetween(from, to time.Duration) []polling.Observation {
	var inside []polling.Observation
	for _, o := range r.observations {
		if o.SentAt >= from && o.ReceivedAt <= to && !o.Unresponsive {
			inside = append(inside, o)
		}
	}
	return inside
}

// firstLeaderAbove returns the first answer in which a node claims to be the leader of a term higher than
// "above".
func firstLeaderAbove(answers []polling.Observation, above uint64) (polling.Observation, bool) {
	i := slices.IndexFunc(answers, func(o polling.Observation) bool { return o.IsLeader && o.Term > above })
	if i < 0 {
		return polling.Observation{}, false
	}
	return answers[i], true
}

// latestLeader returns the answer in which a node claims to be the leader of the highest term. If there are
// several, it returns the last.
func latestLeader(answers []polling.Observation) (newest polling.Observation, found bool) {
	for _, o := range answers {
		if o.IsLeader && o.Term >= newest.Term {
			newest, found = o, true
		}
	}
	return newest, found
}

// firstWrite returns the earliest acknowledged write that both began and ended in the given interval.
func (r runData) firstWrite(from, to time.Duration) (history.Op, bool) {
	var first history.Op
	found := false
	for _, ops := range r.keys {
		for _, op := range ops {
			if op.Start < from || op.End > to || !op.Wrote() {
				continue
			}
			if !found || op.End < first.End {
				first, found = op, true
			}
		}
	}
	return first, found
}

// lastWrite returns the latest acknowledged write that both began and ended in the given interval.
func (r runData) lastWrite(from, to time.Duration) (last history.Op, found bool) {
	for _, ops := range r.keys {
		for _, op := range ops {
			if op.Start >= from && op.End <= to && op.End >= last.End && op.Wrote() {
				last, found = op, true
			}
		}
	}
	return last, found
}

// anyOp reports whether any operation of the run satisfies the given predicate.
func (r runData) anyOp(is func(op history.Op) bool) bool {
	for _, ops := range r.keys {
		if slices.ContainsFunc(ops, is) {
			return true
		}
	}
	return false
}

// writeAttempted reports whether a client sent a write to the store between the two times.
func (r runData) writeAttempted(from, to time.Duration) bool {
	return r.anyOp(func(op history.Op) bool {
		inside := op.Start >= from && op.Start < to
		return inside && !op.In.ReadOnly() && !cluster.Marked(op, cluster.ErrNotAsked)
	})
}

// observedUntil reports whether both polling and client operations continued up to the given time.
func (r runData) observedUntil(until time.Duration) bool {
	n := len(r.observations)
	return n > 0 && r.observations[n-1].ReceivedAt >= until &&
		r.anyOp(func(op history.Op) bool { return op.Start >= until })
}

// formatTime formats a time since the start of the run.
func formatTime(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// formatDelay formats the time between two events, such as "0.25 s".
func formatDelay(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
