package harness

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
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

// earlyStopText is the note of a run that [Test.FailFast] has ended. Earlier releases stored it without its kind.
const earlyStopText = "the run was stopped at the first violation, so what is recorded is only its beginning"

// wasStopped reports whether the run was interrupted, killed, or ended at its first violation.
func (t Test) wasStopped() bool {
	isEarlyStop := func(n note) bool { return n.Kind == earlyStopNote }
	return t.Interrupted || t.Ended.IsZero() || slices.ContainsFunc(t.NoteKinds, isEarlyStop) ||
		slices.Contains(t.Problems, earlyStopText)
}

// storedRemarks are the remarks of the releases that did not yet mark them.
var storedRemarks = []string{
	earlyStopText,
	"A replay of this run was the same, byte for byte.",
}

// notes returns the run's notes with their kinds. These are t.NoteKinds, unless an earlier release or another program has
// written the lists of texts. Each entry of Problems, Symptoms and Remarks then yields a note of that list's kind.
func (t Test) notes() (all []note) {
	lists := func(t Test) [][]string { return [][]string{t.Problems, t.Notes, t.Symptoms, t.Remarks} }
	isUnedited := slices.EqualFunc(lists(t), lists(Test{}.withNotes(t.NoteKinds)), slices.Equal)
	if len(t.NoteKinds) > 0 && isUnedited {
		return t.NoteKinds
	}

	for _, text := range t.Problems {
		problem := note{Kind: problemNote, Text: text, Exits: t.exitsIn(text, nil)}
		if i := slices.IndexFunc(t.NoteKinds, func(n note) bool { return n.Text == text }); i >= 0 {
			problem.Exits = t.NoteKinds[i].Exits // the edit was elsewhere
		}
		all = append(all, problem)
	}
	for _, text := range t.Symptoms {
		all = append(all, note{Kind: symptomNote, Text: text})
	}
	for _, text := range slices.Concat(t.Remarks, storedRemarks) {
		all = append(all, note{Kind: remarkNote, Text: text})
	}
	return all
}

// isUntypedExit reports whether a note of the run's result says that a node exited, and has no kind that could tell.
func (t Test) isUntypedExit(text string) bool {
	isSource := func(n note) bool { return slices.Contains(splitStatements(n.Text), text) }
	return t.parseExit(text) != "" && !slices.ContainsFunc(t.NoteKinds, isSource)
}

// parseExit returns the node whose exit a statement reports, or "". Such a statement begins with the node's name, and
// contains " on its own". A runtime that returns no [cluster.ExitError] reports its exits in that way too.
func (t Test) parseExit(statement string) history.NodeID {
	node, message, _ := strings.Cut(strings.TrimSpace(statement), " ")
	if !strings.Contains(message, " on its own") || !slices.Contains(t.Nodes, history.NodeID(node)) {
		return ""
	}
	return history.NodeID(node)
}
