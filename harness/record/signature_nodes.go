package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness/record/assertions"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/recovery"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/internal/base/textfmt"
)

// This file lists the failures of a run's nodes. A verdict stops at the first panic or forbidden line, so the nodes'
// output is searched again for all of them.

// loggedSymptoms gives the symptom for each kind of verdict on the nodes' output.
var loggedSymptoms = map[checker.Kind]string{
	recovery.Crashed:  signature.Panic,
	ForbiddenLine:     signature.ForbiddenLine,
	assertions.Failed: signature.FailedAssertion,
}

// loggedFailures returns the panics, the forbidden lines or the failed assertions of which v reports the first.
func (d Dir) loggedFailures(t Record, v checker.Verdict, exempt map[history.NodeID]bool) (all []signature.NodeFailure) {
	forbidden, _ := nodelog.Compile(t.Logs.Fail) // the checks have reported a bad pattern
	allowed := t.AllowedLines()
	general := signature.Signature{Property: signature.Node, Symptom: loggedSymptoms[v.Kind]}

	for _, n := range t.Nodes {
		seen := map[signature.Signature]bool{}
		add := func(message, function string) bool {
			s := general
			s.Place = cmp.Or(function, signature.Normalize(strings.TrimPrefix(message, "panic: "), t.Nodes))
			if !seen[s] {
				seen[s] = true
				f := signature.Failure{Signature: s, Reason: fmt.Sprintf("%s reported %s.", n, textfmt.Quote(message))}
				all = append(all, signature.NodeFailure{Failure: f, Node: n, Line: logline.Start(message)})
			}
			return len(seen) <= failuresMax
		}

		switch {
		case v.Kind == assertions.Failed:
			assertions.EachFailed(d.Files(), n, func(message string) bool { return add(message, "") })
		case exempt[n]:
		case v.Kind == ForbiddenLine:
			nodelog.EachMatch(d.Files(), n, forbidden, allowed, func(line string) bool { return add(line, "") })
		default:
			nodelog.EachFatal(d.Files(), n, allowed, add)
		}
	}

	if len(all) == 0 { // the logs have been removed
		return []signature.NodeFailure{{Failure: signature.Failure{Signature: general, Reason: v.Reason}}}
	}
	return all
}

// exitFailures returns the failures of the nodes that exited or stayed down, on which v is the verdict. logged holds
// the failures in their output.
func (t Record) exitFailures(v checker.Verdict, logged []signature.NodeFailure) (all []signature.NodeFailure) {
	lastExits := map[history.NodeID]signature.NodeFailure{}
	var exits []signature.NodeFailure
	for _, exit := range t.Recovery.Exits {
		f := signature.NodeFailure{Node: exit.Node}
		f.Signature = signature.Signature{Property: signature.Node, Symptom: signature.Exit}
		f.Reason = exit.Text
		f.Secondary = len(logged) > 0
		if !exit.Killed {
			f.Line = exit.Line
			f.Signature.Place = signature.Normalize(f.Line, t.Nodes)
		}
		if len(logged) > 0 && nodelog.IsFatal(f.Line) { // the exit is only the end of a panic
			f = logged[0]
		}

		lastExits[exit.Node] = f
		exits = append(exits, f)
	}

	for _, down := range t.Recovery.Down {
		f, exited := lastExits[down.Node]
		if !exited || down.Start == recovery.Hangs {
			f = signature.NodeFailure{Node: down.Node}
			f.Signature = signature.Signature{Property: signature.Node, Symptom: signature.Down}
			f.Reason = v.Reason
			f.Secondary = len(exits) > 0 // it may wait for a peer
		}

		if v.Status == checker.Invalid && down.CannotStart() && f.Signature.Symptom != signature.Panic {
			exits = slices.DeleteFunc(exits, func(exit signature.NodeFailure) bool { return exit.Signature == f.Signature })
			f.Signature.Symptom = signature.NoStart
		}
		all = append(all, f)
	}
	return append(all, exits...)
}

// withNodeFailures dates the failures of nodes by their log lines, and appends them to those of the history.
func (d Dir) withNodeFailures(
	t Record, run signature.Run, ofHistory signature.Failures, ofNodes []signature.NodeFailure,
) signature.Failures {
	if len(ofNodes) == 0 {
		return ofHistory
	}

	var lines []nodelog.Quotation
	for _, f := range ofNodes {
		lines = append(lines, nodelog.Quotation{Node: f.Node, Start: f.Line})
	}
	times := d.Logs(t).Date(context.Background(), lines)
	for i, f := range ofNodes {
		o, isDated := times[lines[i]]
		if !isDated {
			continue
		}

		// The last words of a node may have been harmless earlier, unlike a panic or a forbidden line.
		at := o.First
		if f.Signature.Symptom == signature.Exit || f.Signature.Symptom == signature.NoStart {
			at = o.Last
		}
		ofNodes[i].At = max(at, 1) // a line from before the run's start is dated too
	}

	cuts, _ := d.PowerCuts() // without them, a signature names no rename
	return run.WithNodeFailures(ofHistory, ofNodes, cuts)
}
