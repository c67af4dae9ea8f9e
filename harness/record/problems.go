package record

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file shortens the messages in Outcome.Problems, which often repeat themselves, for verdicts and reports.

// ExitRunes limits how much of an exit message summarizeExits quotes. The quote goes into a longer
// explanation, which is cut to a fixed length when printed. The limit leaves room for the rest of that
// explanation.
const ExitRunes = 200

// statementPattern matches one statement of a problem. An indented line quotes a log, and continues the line before it.
var statementPattern = regexp.MustCompile(`.+(\n .*)*`)

// exitsIn returns the statements of a problem that report the exit of a node. cause is the error whose message the
// problem quotes, or nil if that is not known.
func (t Test) exitsIn(problem string, cause error) (exits []cluster.ExitError) {
	nodes := map[string]history.NodeID{} // by the first line, since dedupeLines may have removed others
	for _, err := range Unjoin(cause) {
		if exit, ok := errors.AsType[cluster.ExitError](err); ok {
			nodes[FirstLine(exit.Text)] = exit.Node
		}
	}

	for _, statement := range statementPattern.FindAllString(problem, -1) {
		if node := cmp.Or(nodes[FirstLine(statement)], t.parseExit(statement)); node != "" {
			exits = append(exits, cluster.ExitError{Node: node, Text: statement})
		}
	}
	return exits
}

// FirstLine returns the first line of a problem, without the lines of a log that it may quote.
func FirstLine(text string) string { return strings.SplitN(text, "\n", 2)[0] }

// dedupeLines removes repeated lines from text. Two lines about the same node count as equal if they differ only in
// their digits, as the exits of a crash loop do in their timestamps.
func dedupeLines(text string, nodes []history.NodeID) string {
	var lines []string
	seen := map[string]bool{}
	for line := range strings.SplitSeq(text, "\n") {
		key := line
		if node, message, _ := strings.Cut(line, " "); slices.Contains(nodes, history.NodeID(node)) {
			key = node + " " + strings.Join(strings.FieldsFunc(message, unicode.IsDigit), "")
		}
		if !seen[key] {
			seen[key] = true
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// The reason of a verdict lists the run's problems whole if they have at most ReasonBytesMax bytes. Otherwise it has
// the first line of the first ReasonProblemsMax problems.
const ReasonBytesMax, ReasonProblemsMax = 1000, 3

// AllProblems returns the run's problems on one line. The statements of one problem, such as the exits of several
// nodes, become sentences.
func (t Record) AllProblems() string {
	var problems []string
	for _, problem := range t.Problems {
		text := ""
		for _, statement := range splitStatements(problem) {
			if text != "" && !strings.HasSuffix(text, ":") {
				text = strings.TrimSuffix(text, ".") + "."
			}
			text += " " + statement
		}
		problems = append(problems, strings.TrimSpace(text))
	}
	return strings.Join(problems, "; ")
}

// splitStatements returns the statements of a problem, each on one line.
func splitStatements(problem string) (statements []string) {
	for _, statement := range statementPattern.FindAllString(problem, -1) {
		if words := strings.Fields(statement); len(words) > 0 {
			statements = append(statements, strings.Join(words, " "))
		}
	}
	return statements
}

// ProblemNotes returns the run's problems, each statement on a line, unless the reason of its verdict v lists them
// whole.
func (t Record) ProblemNotes(v checker.Verdict) (notes []string) {
	isFromHealthCheck := len(v.Parts) > 0 && listsProblems(v.Parts[0])
	if isFromHealthCheck && v.Kind != "" && len(t.AllProblems()) <= ReasonBytesMax {
		return nil
	}
	for _, problem := range t.Problems {
		notes = append(notes, splitStatements(problem)...)
	}
	return notes
}

// listsProblems reports whether v is one of the verdicts on the harness's health whose reason gives the run's problems.
func listsProblems(v checker.Verdict) bool {
	return v.Kind == RunHadProblems || v.Kind == checker.Interrupted || v.Remedy == checker.DataOnDisk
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

// Unjoin returns the errors that err joins, at any depth.
func Unjoin(err error) (all []error) {
	switch err := err.(type) {
	case nil:
	case interface{ Unwrap() []error }:
		for _, joined := range err.Unwrap() {
			all = append(all, Unjoin(joined)...)
		}
	default:
		all = append(all, err)
	}
	return all
}
