package verdict

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/internal/stacktrace"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/nemesis"
)

// noCrashes checks the deaths and the failed assertions in the nodes' logs.
//
//   - A node that aborts, or whose thread dies of a failed assertion, is invalid.
//   - A network error, or an error that an injected fault explains, may end a thread or a worker.
//   - Any other death is unknown. So is a failed assertion that a node only logs, and a gap in a log.
func noCrashes(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if r.Test.Traits().ChecksInvariants { // the simulator detects crashes itself
			return nil, nil
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		allowed, err := nodelog.Compile(r.Test.Logs.Allow)
		if err != nil {
			return nil, err
		}

		return asProperty(crashCheck{
			Recorded: r, schedule: applied, allowed: allowed,
			exempt:      record.ExemptNodes(applied, nil, r.Test.HeldStarts),
			mayBeExempt: record.ExemptNodes(applied, r.Test.Deviations, r.Test.HeldStarts),
		})
	}
}

type crashCheck struct {
	Recorded
	schedule nemesis.Schedule // the faults that were applied
	allowed  nodelog.Patterns

	exempt      map[history.NodeID]bool // see record.ExemptNodes
	mayBeExempt map[history.NodeID]bool // those, and the targets of such faults that were not confirmed
}

func (crashCheck) Name() string { return "no server crashed" }

func (c crashCheck) Scan(_ iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v := c.verdict(faults)
	v.Property = c.Name()
	return v
}

// explainedMax bounds the distinct errors that are dated.
const explainedMax = 100

func (c crashCheck) verdict(faults []history.FaultInterval) checker.Verdict {
	var (
		crash     *nodelog.Error
		doubts    logDoubts
		explained = map[nodelog.Quotation]nodelog.Error{}
		unread    error
	)
	classify := func(e nodelog.Error) {
		isCrash := e.IsCrash() || c.exitedOnAssertion(e)
		switch {
		case isCrash && !c.mayBeExempt[e.Node]:
			crash = cmp.Or(crash, &e)
		case !isCrash && e.Cause == stacktrace.Network:
		case e.Scope == stacktrace.Process && c.hasExited(e.Node): // nodesStayUp judges that, and never passes
		case !c.faultExplains(e):
			doubts.add(e, c.mayBeExempt[e.Node])
		case len(explained) < explainedMax:
			explained[nodelog.Quotation{Node: e.Node, Start: logline.Start(e.Line)}] = e
		}
	}

	for _, n := range c.Test.Nodes {
		unread = cmp.Or(unread, nodelog.EachError(c.Dir.Files(), n, c.allowed, classify))
		if crash != nil {
			return checker.Verdict{
				Status: checker.Invalid, Kind: recovery.Crashed, Summary: "a server crashed on its own",
				Reason: fmt.Sprintf("%s crashed: it logged %s.", n, crash),
			}
		}
	}
	for _, e := range c.beforeFaults(explained, faults) {
		doubts.add(e, c.mayBeExempt[e.Node])
	}

	switch {
	case unread != nil:
		return unproved("%v", unread)
	case doubts.all.Count > 0:
		return unproved("%s", doubts.describe(c.Test.Logs))
	default:
		return checker.Verdict{Status: checker.Valid}
	}
}

// exitedOnAssertion reports whether e is a failed assertion with which its node exited. The exit shows that the node has
// not handled it.
func (c crashCheck) exitedOnAssertion(e nodelog.Error) bool {
	endsInError := func(exit cluster.ExitError) bool {
		return exit.Node == e.Node && !exit.Killed && exit.Line == logline.Start(e.Line)
	}
	return e.Cause == stacktrace.Assertion && slices.ContainsFunc(c.Test.Recovery.Exits, endsInError)
}

// hasExited reports whether a node exited on its own, or did not come back after a fault.
func (c crashCheck) hasExited(n history.NodeID) bool {
	record := c.Test.Recovery
	return slices.ContainsFunc(record.Exits, func(exit cluster.ExitError) bool { return exit.Node == n }) ||
		slices.ContainsFunc(record.Down, func(down recovery.DownNode) bool { return down.Node == n })
}

// faultExplains reports whether a fault that hit the node can have caused e.
//
// A process may stop rather than go on after a fault that it need not survive. But a node that goes on without one of its
// threads is exempt only if that thread died of the fault's own error.
func (c crashCheck) faultExplains(e nodelog.Error) bool {
	if e.IsGap || e.Cause == stacktrace.Assertion {
		return false
	}
	if e.Scope == stacktrace.Process && c.exempt[e.Node] {
		return true
	}

	return slices.ContainsFunc(c.schedule, func(s nemesis.Step) bool {
		if !slices.Contains(nemesis.HitBy(s.Fault), e.Node) {
			return false
		}
		switch s.Fault.(type) {
		case nemesis.Disk:
			return e.Cause == stacktrace.Resource && !nemesis.Survivable(s.Fault)
		case nemesis.Memory:
			return e.Cause == stacktrace.Resource || e.Cause == stacktrace.Killed
		case nemesis.Kill, nemesis.Terminate, nemesis.Power, nemesis.Defined:
			return e.Cause == stacktrace.Killed
		default:
			return false
		}
	})
}

// beforeFaults returns those of the errors that their nodes logged before any fault that could explain them.
func (c crashCheck) beforeFaults(explained map[nodelog.Quotation]nodelog.Error, faults []history.FaultInterval) []nodelog.Error {
	if len(explained) == 0 {
		return nil
	}

	var early []nodelog.Error
	for quotation, logged := range c.Dir.Logs(c.Test).Date(context.Background(), slices.Collect(maps.Keys(explained))) {
		if e := explained[quotation]; logged.First < c.exemptFrom(e, faults) {
			early = append(early, e)
		}
	}
	slices.SortFunc(early, func(a, b nodelog.Error) int { return cmp.Or(cmp.Compare(a.Node, b.Node), a.Number-b.Number) })
	return early
}

// exemptFrom returns the earliest time at which a fault can have caused e.
func (c crashCheck) exemptFrom(e nodelog.Error, faults []history.FaultInterval) time.Duration {
	wasHeld := record.ExemptNodes(nil, nil, c.Test.HeldStarts)[e.Node]
	for _, span := range faults {
		mayExplain := func(s nemesis.Step) bool {
			isHarsh := !nemesis.Survivable(s.Fault) || e.Cause == stacktrace.Killed
			return s.Fault.Kind() == span.Kind && isHarsh && slices.Contains(nemesis.HitBy(s.Fault), e.Node)
		}
		if !wasHeld && slices.ContainsFunc(c.schedule, mayExplain) {
			return span.Start
		}
	}
	return math.MinInt64
}

// logDoubts collects the errors in the nodes' logs that have two readings.
type logDoubts struct {
	first    nodelog.Error
	isExempt bool // a fault that the node of first need not survive may have hit it

	all     stacktrace.Doubts
	damning stacktrace.Doubts // those that make the run invalid once logs.fail lists them
}

func (d *logDoubts) add(e nodelog.Error, isExempt bool) {
	if d.all.Count == 0 {
		d.first, d.isExempt = e, isExempt
	}

	d.all.Add(e.Expression)
	if !isExempt && !e.IsGap {
		d.damning.Add(e.Expression)
	}
}

// describe quotes the first doubt, and names the lines of the description that settle all.
func (d *logDoubts) describe(checks cluster.LogChecks) string {
	var text string
	switch e := d.first; {
	case e.IsGap:
		text = fmt.Sprintf("a part of the log of %s was not searched, and may have shown a crash: see %s.", e.Node, e)
	case e.IsCrash():
		text = fmt.Sprintf("%s crashed: it logged %s.", e.Node, e)
	case e.Died():
		text = fmt.Sprintf("a thread or a process of %s died: it logged %s.", e.Node, e)
	case e.Cause == stacktrace.Assertion:
		text = fmt.Sprintf("%s logged a failed assertion: %s.", e.Node, e)
	default:
		text = fmt.Sprintf("a thread or a process of %s may have died: it logged %s.", e.Node, e)
	}
	if d.isExempt && !d.first.IsGap {
		text += " A fault that it need not survive may be the cause."
	}
	if d.all.Count > 1 {
		text += fmt.Sprintf(" The logs have %d such lines.", d.all.Count)
	}

	text += fmt.Sprintf(" If that is harmless, put %s in the description", d.all.Allow(checks))
	if d.damning.Count > 0 {
		text += fmt.Sprintf(". If it is a bug, put %s", d.damning.Fail(checks))
	}
	return text
}
