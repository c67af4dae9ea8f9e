package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
)

// summarizeExits lists the nodes that exited on their own, and quotes the first exit message. It returns "" if no node
// did. Each node is listed once, because a node in a crash loop repeats the same message.
func summarizeExits(t record.Record) string {
	var exits []cluster.ExitError
	for _, n := range t.TypedNotes() {
		exits = append(exits, n.Exits...)
	}

	var first string
	var same, others []string
	for _, exit := range exits {
		node := string(exit.Node)
		if slices.Contains(same, node) || slices.Contains(others, node) {
			continue
		}

		message := strings.TrimPrefix(strings.TrimSpace(record.FirstLine(exit.Text)), node+" ")
		first = cmp.Or(first, message)
		if message == first {
			same = append(same, node)
		} else {
			others = append(others, node)
		}
	}
	if first == "" {
		return ""
	}
	text := fmt.Sprintf("on %s: %s", strings.Join(same, ", "), textfmt.Truncate(first, record.ExitRunes))
	if len(others) > 0 {
		text += "; also ended: " + strings.Join(others, ", ")
	}
	return text
}

// healthProperty names the check of Outcome.Problems.
const healthProperty = "harness health"

// summarizeProblems returns the reason for the verdict on a run that had problems.
func summarizeProblems(t record.Record) string {
	if all := t.AllProblems(); len(all) <= record.ReasonBytesMax {
		return all
	}
	var firstLines []string
	for _, problem := range t.Problems {
		firstLines = append(firstLines, strings.TrimSuffix(record.FirstLine(problem), ":"))
	}
	return textfmt.JoinClauses(firstLines, record.ReasonProblemsMax)
}
