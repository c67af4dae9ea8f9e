package verdict

import (
	"errors"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/internal/stacktrace"
	"senkei/harness/record"
	"senkei/harness/record/nodelog"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file checks the nodes' own output. A system can ask for two checks in its cluster.LogChecks: that no
// node logs a forbidden line, and that no node reports a failed assertion.

const (
	logsProperty       = "node logs"
	assertionsProperty = "store assertions"
)

// assertionsHeld checks that no assertion in the store's own source code failed during the run. It applies
// only if the nodes report their assertions to Senkei (Derived.Logs.Assertions).
func assertionsHeld(r Recorded) (checker.Property, error) {
	if !r.Test.Logs.Assertions {
		return nil, nil
	}
	return asProperty(metadataProperty{assertionsProperty, func() checker.Verdict {
		return checkAssertions(r.Dir.Files(), r.Test.Nodes)
	}})
}

// noForbiddenLines checks that no node logged a line that the system's description forbids.
func noForbiddenLines(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if len(r.Test.Logs.Fail) == 0 {
			return nil, nil
		}
		applied, err1 := r.applied(kinds)
		forbidden, err2 := nodelog.Compile(r.Test.Logs.Fail)
		allowed, err3 := nodelog.Compile(r.Test.Logs.Allow)
		if err := errors.Join(err1, err2, err3); err != nil {
			return nil, err
		}
		return asProperty(metadataProperty{logsProperty, func() checker.Verdict {
			return r.checkLines(forbidden, allowed, applied)
		}})
	}
}

// checkLines searches the nodes' logs for forbidden lines. A line is forbidden if it matches a pattern in
// forbidden, unless it also matches one in allowed.
//
// Such a line makes the verdict Invalid. It is only Unknown if the node is exempt (see record.ExemptNodes), or if the line may
// be about a connection that Senkei closed.
func (r Recorded) checkLines(forbidden, allowed nodelog.Patterns, applied nemesis.Schedule) checker.Verdict {
	exempt := record.ExemptNodes(applied, r.Test.Deviations, r.Test.HeldStarts)

	// A proxy cannot tell an abandoned connection from one on which a node awaits a rare message. Closing the latter is a
	// fault of its own, unless the store had to survive lost connections anyway.
	mayBeOurFault := r.Test.ClosedConnections > 0 && !breaksConnections(applied)

	verdict := checker.Verdict{Status: checker.Valid}
	for _, n := range r.Test.Nodes {
		switch line, err := nodelog.Find(r.Dir.Files(), n, forbidden, allowed); {
		case err != nil:
			verdict = unproved("the log of %s was not read: %v", n, err)
		case line != "" && exempt[n]:
			verdict = unproved("%s logged %s, but a fault that it need not survive may explain that. "+
				"If such lines are harmless, put %s in the description", n, line, r.allowForbiddenLines(forbidden, allowed))
		case line != "" && mayBeOurFault:
			verdict = unproved("%s logged %s, but Senkei had closed %s, which may explain that. Let the store close the "+
				"connections that it has done with. If it must survive a lost one, run it with `--nemesis reset`",
				n, line, textfmt.Count(r.Test.ClosedConnections, "idle connection"))
		case line != "":
			return checker.Verdict{
				Status: checker.Invalid, Kind: record.ForbiddenLine, Summary: "a node logged a line that fails the run",
				Reason: fmt.Sprintf("%s logged %s.", n, line),
			}
		}
	}
	return verdict
}

// breaksConnections reports whether one of the faults ends a node's processes, or cuts or resets its links.
func breaksConnections(applied nemesis.Schedule) bool {
	breaking := []cluster.Capability{cluster.CanKill, cluster.CanCutLinks, cluster.CanFlap, cluster.CanReset}
	return slices.ContainsFunc(applied.Needs(), func(can cluster.Capability) bool { return slices.Contains(breaking, can) })
}

// listedLinesMax bounds the forbidden lines of a node from which patterns are made.
const listedLinesMax = 1000

// allowForbiddenLines returns the line of the description that declares the nodes' forbidden lines harmless.
func (r Recorded) allowForbiddenLines(forbidden, allowed nodelog.Patterns) string {
	var doubts stacktrace.Doubts
	for _, n := range r.Test.Nodes {
		count := 0
		nodelog.EachMatch(r.Dir.Files(), n, forbidden, allowed, func(line string) bool {
			doubts.Add(forbidden.Narrow(line))
			count++
			return count < listedLinesMax
		})
	}
	return doubts.Allow(r.Test.Logs)
}
