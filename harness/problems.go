package harness

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file shortens the messages in Test.Problems, which often repeat themselves, for verdicts and reports.

// exitRunes limits how much of an exit message summarizeExits quotes. The quote goes into a longer
// explanation, which is cut to a fixed length when printed. The limit leaves room for the rest of that
// explanation.
const exitRunes = 200

// isExit reports whether a line of t.Problems says that a node exited. Such a line begins with the node's name and
// contains " on its own". The runtimes must keep that phrase in their messages.
func (t Test) isExit(line string) bool {
	node, message, _ := strings.Cut(strings.TrimSpace(line), " ")
	return strings.Contains(message, " on its own") && slices.Contains(t.Nodes, history.NodeID(node))
}

// summarizeExits lists the nodes that exited on their own, and quotes the first exit message. It returns "" if no node
// did. Each node is listed once, because a node in a crash loop repeats the same message.
func summarizeExits(t Test) string {
	var first string
	var same, others []string
	for line := range strings.Lines(strings.Join(t.Problems, "\n")) {
		node, message, _ := strings.Cut(strings.TrimSpace(line), " ")
		listed := slices.Contains(same, node) || slices.Contains(others, node)
		if !t.isExit(line) || listed {
			continue
		}
		if first == "" {
			first = message
		}
		if message == first {
			same = append(same, node)
		} else {
			others = append(others, node)
		}
	}
	if first == "" {
		return ""
	}
	text := fmt.Sprintf("on %s: %s", strings.Join(same, ", "), textfmt.Truncate(first, exitRunes))
	if len(others) > 0 {
		text += "; also ended: " + strings.Join(others, ", ")
	}
	return text
}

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

// healthProperty names the check of Test.Problems.
const healthProperty = "harness health"

// runHadProblems is the kind of the verdict whose reason lists Test.Problems.
const runHadProblems checker.Kind = "run-problems"

// The reason of a verdict lists the run's problems whole if they have at most reasonBytesMax bytes. Otherwise it has
// the first line of the first reasonProblemsMax problems.
const reasonBytesMax, reasonProblemsMax = 1000, 3

// allProblems returns the run's problems on one line. The statements of one problem, such as the exits of several
// nodes, become sentences.
func (t Test) allProblems() string {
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
	// An indented line quotes a log, and continues the line before it.
	for line := range strings.SplitSeq(strings.ReplaceAll(problem, "\n ", " "), "\n") {
		if words := strings.Fields(line); len(words) > 0 {
			statements = append(statements, strings.Join(words, " "))
		}
	}
	return statements
}

// summarizeProblems returns the reason for the verdict on a run that had problems.
func (t Test) summarizeProblems() string {
	if all := t.allProblems(); len(all) <= reasonBytesMax {
		return all
	}
	var firstLines []string
	for _, problem := range t.Problems {
		line, _, _ := strings.Cut(problem, "\n")
		firstLines = append(firstLines, strings.TrimSuffix(line, ":"))
	}
	return textfmt.JoinClauses(firstLines, reasonProblemsMax)
}

// problemNotes returns the run's problems, each statement on a line, unless the reason of its verdict v lists them
// whole.
func (t Test) problemNotes(v checker.Verdict) (notes []string) {
	isFromHealthCheck := len(v.Parts) > 0 && listsProblems(v.Parts[0])
	if isFromHealthCheck && v.Kind != "" && len(t.allProblems()) <= reasonBytesMax {
		return nil
	}
	for _, problem := range t.Problems {
		notes = append(notes, splitStatements(problem)...)
	}
	return notes
}

// listsProblems reports whether v is one of the verdicts of [harnessHealth] whose reason gives the run's problems.
func listsProblems(v checker.Verdict) bool {
	return v.Kind == runHadProblems || v.Kind == checker.Interrupted || v.Remedy == checker.DataOnDisk
}
