package violation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/textfmt"
)

// This file works out which faults may have hit the nodes involved in a violation. It parses the descriptions
// of the faults, so it must be kept in step with the String methods in package nemesis.

// Nodes returns the sorted names of the nodes that served the operations in c. The result includes the empty
// name if an operation's node was not recorded.
func Nodes(c *checker.Core) []history.NodeID {
	nodes := []history.NodeID{c.Culprit.Node}
	for _, op := range slices.Concat(c.Ops, c.Named) {
		// An operation with a negative ID is a placeholder for the initial state. No node served it.
		if op.ID >= 0 {
			nodes = append(nodes, op.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Touching returns the faults that may have hit any of the given nodes. The result is never nil.
func Touching(faults []history.Span, nodes []history.NodeID) []history.Span {
	touching := []history.Span{}
	for _, fault := range faults {
		if slices.ContainsFunc(nodes, func(n history.NodeID) bool { return MayHit(fault, n) }) {
			touching = append(touching, fault)
		}
	}
	return touching
}

// Untouched returns a sentence saying that no fault hit the given nodes at the time of the violation.
func Untouched(nodes []history.NodeID) string {
	const namedMax = 5
	if len(nodes) > namedMax {
		return "No fault hit the nodes of these operations at that time."
	}
	names := textfmt.Enumerate(nodes)
	if last := strings.LastIndex(names, " and "); last >= 0 {
		names = names[:last] + " or " + names[last+len(" and "):]
	}
	return fmt.Sprintf("No fault hit %s at that time.", names)
}

// MayHit reports whether the fault may have hit the node. That is the case if the fault's description names
// the node as a target, or names no node at all.
//
// A history records the targets of a fault only in that description, so MayHit parses the text:
//
//	kill n2, n4                           hits n2 and n4
//	partition: n3 cut off from n1, n2     hits n3, the smaller side
//	partition: n1 no longer hears n2      hits both, as the sides have the same size
//	transfer the leadership               names no node, so it may hit any
func MayHit(fault history.Span, node history.NodeID) bool {
	return Hits(fault, node) || !namesTargets(fault.Text, node)
}

// Hits reports whether the fault is known to have hit the node, because the fault's description names the node
// as a target. For example, "kill n2, n4" hits n2. For a description without node names, such as "transfer the
// leadership", Hits is always false, whereas [MayHit] is always true.
func Hits(fault history.Span, node history.NodeID) bool {
	if node == "" {
		return false
	}
	targets := fault.Text
	if fault.Kind == "partition" {
		targets = smallerSides(targets)
	}
	return containsWord(targets, string(node), func(next rune) bool { return !isNamePart(next) })
}

// namesTargets reports whether a fault's description lists its target nodes by name. A truncated description
// does not count, because its list may be incomplete.
//
// `node` is a sample name. Given "n2", any word that starts with "n" and a digit counts as a node name.
func namesTargets(text string, node history.NodeID) bool {
	stem := strings.TrimRightFunc(string(node), unicode.IsDigit)
	truncated := strings.Contains(text, "…")
	return stem != "" && !truncated && containsWord(text, stem, unicode.IsDigit)
}

// twoSides matches one clause of a partition's description, and captures the two lists of nodes. It must follow the
// wording that package nemesis uses to describe partitions.
var twoSides = regexp.MustCompile(
	`^(?:partition: )?(?:ring, )?(.+?) (?:cut off from|no longer hears?) (.+?)(?:, but for a bridge)?(?: \(only .*\))?$`)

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

// containsWord reports whether some word in the text starts with `prefix`, followed by a rune that `accept`
// approves. For example, with the prefix "n" and unicode.IsDigit, it matches "kill n2" but not "no leader". If
// the prefix is at the very end of the text, `accept` receives utf8.RuneError.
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

// LeaderChanges returns how often the leader changed. The first election does not count as a change.
func LeaderChanges(leaders []history.LeaderChange) int { return max(0, len(leaders)-1) }
