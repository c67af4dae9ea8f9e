package harness

import (
	"cmp"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/logline"
	"senkei/internal/check/signature"
)

// This file reads the facts that earlier releases stored only within a text. Each function prefers the field that holds
// its fact today. They are methods of the value and not a step of [Dir.ReadTest], because a program may also build a
// [Test] in memory, as it did for an earlier release.

// isDescribed reports whether the system has a YAML description. Only a description gave a run its promise.
func (t Test) isDescribed() bool { return t.Described || t.Promise != "" }

// brokenRule returns the violated invariant of a simulation. It is zero if there is none.
func (t Test) brokenRule() signature.BrokenRule {
	if t.BrokenRule != "" {
		return signature.NewBrokenRule(t.BrokenRule, t.BrokenMessage, time.Duration(t.BrokenAt))
	}

	// The text reads "leader completeness (I3): n2 lacks entry 7 (at 2s)".
	name, reason, _ := strings.Cut(t.Broken, ": ")
	return signature.BrokenRule{Name: name, Message: reason, Reason: reason}
}

// lineOf returns the start of the log line with which a node exited.
func lineOf(exit cluster.ExitError) string { return cmp.Or(exit.Line, logline.Quoted(exit.Text)) }
