package labs

import (
	"regexp"
	"slices"
	"strings"
)

// This file compares two traces of a script: one from the real code, and one from the student's code. A script in
// node/raft/testdata is a list of steps. Each step has a comment, commands, a line of dashes, and the resulting trace,
// which ends at an empty line.

// step is one step of a test script: a comment, the commands to run, and the trace that they produce.
type step struct {
	comment  string
	commands []string
	trace    []string
}

// parseScript splits a script into steps.
func parseScript(script string) []step {
	var all []step
	var s step
	traced := false
	for line := range strings.Lines(script + "\n\n") {
		line = strings.TrimRight(line, "\n")
		switch {
		case line == "" && traced:
			all = append(all, s)
			s, traced = step{}, false
		case traced:
			s.trace = append(s.trace, line)
		case line == "----":
			traced = true
		case strings.HasPrefix(line, "#"):
			s.comment = strings.TrimSpace(s.comment + " " + strings.TrimSpace(line[1:]))
		case line != "":
			s.commands = append(s.commands, line)
		}
	}
	return all
}

// printedStep matches the trace of one script step, as package raft's TestInteractions prints it when run
// with the -print-steps flag.
var printedStep = regexp.MustCompile(`(?ms)^<step>\n(.*?)</step>$`)

// extractTraces recovers what the servers did at each step of a Raft test script, from the output of the test
// binary. It returns these traces in the syntax of a script file, so that parseScript can read them.
//
// A passing test also saves the traces to the script file, but a failing test does not, so we cannot read them
// from there.
func extractTraces(output string) string {
	var script strings.Builder
	for _, found := range printedStep.FindAllStringSubmatch(output, -1) {
		script.WriteString("----\n" + found[1] + "\n")
	}
	return script.String()
}

// ruleOf returns the rule that a script demonstrates, which is its first comment.
func ruleOf(script string) string {
	all := parseScript(script)
	if len(all) == 0 {
		return ""
	}
	return all[0].comment
}

// noteLine matches a trace line that shows a server's log message (Raft.note). Such lines are left out of the
// comparison, because a solution need not log the same messages.
var noteLine = regexp.MustCompile(`^ *\S+ [^:>]+ \(term \d+(, .*)?\)$`)

// difference records that the student's code and Senkei's own code printed different traces for one step of a
// test script. It holds the first pair of trace lines that do not match.
type difference struct {
	step
	wanted, found string // the real code's line and the student's line; empty if that trace has ended
	previous      string // the line before them
	reordered     bool   // the step has the same lines in another order
}

// compare finds where the student's trace ("other") differs from the real code's trace (real). It returns
// at most one difference per script step: the first line that does not match.
//
// It continues past steps whose lines are merely in a different order. Any other difference ends the
// comparison, because later steps depend on earlier ones.
func compare(real, other string) (all []difference) {
	otherSteps := parseScript(other)
	for i, want := range parseScript(real) {
		found := step{}
		if i < len(otherSteps) {
			found = otherSteps[i]
		}
		a, b := withoutNotes(want.trace), withoutNotes(found.trace)
		line := 0
		for line < max(len(a), len(b)) && lineAt(a, line) == lineAt(b, line) {
			line++
		}
		if line == max(len(a), len(b)) {
			continue
		}
		d := difference{step: want, wanted: lineAt(a, line), found: lineAt(b, line), previous: lineAt(a, line-1)}
		slices.Sort(a)
		slices.Sort(b)
		d.reordered = slices.Equal(a, b)
		all = append(all, d)
		if !d.reordered {
			break
		}
	}
	return all
}

func withoutNotes(trace []string) []string {
	return slices.DeleteFunc(slices.Clone(trace), noteLine.MatchString)
}

var (
	refusal = re(`^(\S+ AppendReply term \d+ refused after \d+), hint `)
	probe   = re(`^(\S+ Append term \d+) after `)
)

// isBackoff reports whether the traces differ only in how far a leader moves nextIndex back after a refusal. The Raft
// paper (§5.3) leaves that choice open. A leader may go back by one entry, skip to the first entry of the conflicting
// term, or follow hints as the real code does.
func (d difference) isBackoff() bool {
	same := func(line *regexp.Regexp) bool {
		a, b := line.FindStringSubmatch(d.wanted), line.FindStringSubmatch(d.found)
		return a != nil && b != nil && a[1] == b[1]
	}
	if same(refusal) {
		return true
	}
	probesAgain := same(probe) || probe.MatchString(d.wanted)
	return refusal.MatchString(d.previous) && probesAgain
}

func lineAt(lines []string, i int) string {
	if 0 <= i && i < len(lines) {
		return strings.TrimSpace(lines[i])
	}
	return ""
}

// usualCauses helps to tell a student why their code printed a different trace line than Senkei's own code. The
// first entry whose patterns match both lines gives the explanation.
var usualCauses = []struct {
	wanted *regexp.Regexp // matches the line from Senkei's own code
	found  *regexp.Regexp // matches the student's line
	says   string         // the explanation
}{
	{re(`VoteReply .* refused`), re(`VoteReply .* granted`), "a vote was granted that must be refused"},
	{re(`VoteReply .* refused`), re(`(persists|writes) .*vote`),
		"a server gave away its vote a second time, or to a log that is behind"},
	{re(`VoteReply .* granted`), re(`VoteReply .* refused`), "a vote was refused that must be granted"},
	{re(`(persists|writes) .*vote|persists term`), re(`VoteReply|Vote term`),
		"a message left before what it promises was durable"},
	{re(`(persists|writes) `), re(`AppendReply`), "an entry was acknowledged before it was durable"},
	{re(``), re(` commits up to `), "an entry was committed too early"},
	{re(` commits up to `), re(``), "an entry was not committed, or too late"},
	{re(`AppendReply .* refused`), re(`AppendReply .* match`), "entries were accepted that do not fit to the log"},
	{re(`AppendReply .* match`), re(`AppendReply .* refused`), "entries were refused that fit to the log"},
	{re(`AppendReply .* match`), re(`AppendReply .* match`),
		"a server acknowledged another index than the one that was verified"},
	{re(`refuses: `), re(``), "a change was accepted that must be refused"},
	{re(` log `), re(` log `), "a server stands otherwise: its role, term, vote or log"},
	{re(`^$| log `), re(`->`), "a message was sent that nobody must send"},
	{re(`->`), re(`^$`), "a message was not sent"},
}

func re(pattern string) *regexp.Regexp { return regexp.MustCompile(pattern) }

// usualCause returns the likely reason for the difference, from the usualCauses table. It returns "" if no
// entry matches.
func (d difference) usualCause() string {
	for _, m := range usualCauses {
		if m.wanted.MatchString(d.wanted) && m.found.MatchString(d.found) {
			return m.says
		}
	}
	return ""
}
