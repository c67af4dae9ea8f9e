package violation

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"senkei/history"
)

// readTargets works out from a fault's description whether it hit the node. It serves only histories that do
// not record targets: those of earlier releases and of other tools. The wording that it knows belongs to those
// files, and does not follow today's messages.
//
//	kill n2, n4                           hits n2 and n4
//	partition: n3 cut off from n1, n2     hits n3, the smaller side
//	partition: n1 no longer hears n2      hits both, as the sides have the same size
//	transfer the leadership               names no node, so it may hit any
//
// hasTargets is false if the description names no node, or is truncated. Given the node "n2", any word that
// starts with "n" and a digit counts as a name.
func readTargets(fault history.FaultInterval, node history.NodeID) (hits, hasTargets bool) {
	if node == "" {
		return false, false
	}
	targets := fault.Text
	if fault.Kind == "partition" {
		targets = smallerSides(targets)
	}
	hits = containsWord(targets, string(node), func(next rune) bool { return !isNamePart(next) })
	stem := strings.TrimRightFunc(string(node), unicode.IsDigit)
	truncated := strings.Contains(fault.Text, "…")
	return hits, stem != "" && !truncated && containsWord(fault.Text, stem, unicode.IsDigit)
}

var (
	crashedNode = regexp.MustCompile(`^(kill|terminate|cut the power of) ([^\s,]+): (\S+) crashed (.*)$`)
	twoCalls    = regexp.MustCompile(`after (\w+) (.+) and before (\w+) (.+)$`)
)

// PlainCrash rewords the recorded text of a crash at a disk call, or of that call alone, for a sentence. "kill n1: n1
// crashed after writing log and before writing log" becomes "kill n1 between two writes to log". The record itself must
// keep its wording, because the digest of a simulated run covers it.
func PlainCrash(text string) string {
	if m := crashedNode.FindStringSubmatch(text); m != nil && m[2] == m[3] {
		text = m[1] + " " + m[2] + " " + m[4]
	}

	m := twoCalls.FindStringSubmatch(text)
	switch {
	case m == nil || m[1] != m[3] || m[2] != m[4]:
		return text
	case m[1] == "writing":
		return strings.TrimSuffix(text, m[0]) + "between two writes to " + m[2]
	default:
		return text + " again"
	}
}

// twoSides matches one clause of a partition's description, and captures the two lists of nodes.
var twoSides = regexp.MustCompile(
	`^(?:partition: )?(?:ring, )?(.+?) (?:cut off from|no longer hears?) (.+?)(?:, but for a bridge)?(?: \(only .*\))?$`)

// namesSides reports whether [smallerSides] understands the description of a partition.
func namesSides(text string) bool {
	firstClause, _, _ := strings.Cut(text, "; ")
	return twoSides.MatchString(firstClause)
}

// smallerSides rewrites the description of a partition so that it names only the smaller side. For example,
// "n3 cut off from n1, n2" becomes "n3". The larger side keeps working, so its nodes do not count as targets
// of the fault.
//
// If the description has several clauses, separated by semicolons, each is rewritten separately.
func smallerSides(text string) string {
	clauses := strings.Split(text, "; ")
	for i, clause := range clauses {
		sides := twoSides.FindStringSubmatch(clause)
		if sides == nil || sides[2] == "each other" {
			continue
		}
		switch left, right := strings.Count(sides[1], ","), strings.Count(sides[2], ","); {
		case left < right:
			clauses[i] = sides[1]
		case left > right:
			clauses[i] = sides[2]
		}
	}
	return strings.Join(clauses, "; ")
}

// containsWord reports whether some word in the text starts with prefix, followed by a rune that accept
// approves. For example, with the prefix "n" and unicode.IsDigit, it matches "kill n2" but not "no leader". If
// the prefix is at the very end of the text, accept receives utf8.RuneError.
func containsWord(text, prefix string, accept func(next rune) bool) bool {
	for from := 0; ; {
		i := strings.Index(text[from:], prefix)
		if i < 0 {
			return false
		}
		start := from + i
		previous, _ := utf8.DecodeLastRuneInString(text[:start])
		next, _ := utf8.DecodeRuneInString(text[start+len(prefix):])
		if !isNamePart(previous) && accept(next) {
			return true
		}
		from = start + 1
	}
}

func isNamePart(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' }
