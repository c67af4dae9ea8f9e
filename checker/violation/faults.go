package violation

import (
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file works out which faults may have hit the nodes involved in a violation.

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
func Touching(faults []history.FaultInterval, nodes []history.NodeID) []history.FaultInterval {
	touching := []history.FaultInterval{}
	for _, fault := range faults {
		if slices.ContainsFunc(nodes, func(n history.NodeID) bool { return MayHit(fault, n) }) {
			touching = append(touching, fault)
		}
	}
	return touching
}

// Elsewhere returns a sentence that names faults which hit none of the nodes of a violation's operations. They
// may still have caused it, for example by stopping a majority. A fault may have healed before the last operation.
func Elsewhere(faults []history.FaultInterval) string {
	const namedMax = 3
	var texts []string
	for _, fault := range faults {
		texts = append(texts, fault.Text)
	}
	return "In force between these operations, on other nodes: " + textfmt.JoinClauses(texts, namedMax) + "."
}

// WithUnconfirmedFaults returns v for a run that may have had more faults than its history shows. The checkers see only
// the history, so their claim that no fault was in force is limited to the confirmed ones.
func WithUnconfirmedFaults(v checker.Verdict) checker.Verdict {
	limit := strings.NewReplacer("No fault was in force", "No confirmed fault was in force").Replace

	v.Reason = limit(v.Reason)
	if core := checker.CoreOf(v.Evidence); core != nil {
		limited := *core
		limited.Sentences = nil
		for _, sentence := range core.Sentences {
			limited.Sentences = append(limited.Sentences, limit(sentence))
		}
		v.Evidence = &limited
	}

	v.Parts = slices.Clone(v.Parts)
	for i, part := range v.Parts {
		v.Parts[i] = WithUnconfirmedFaults(part)
	}
	return v
}

// StruckAt returns the time at which a fault took effect. A crash first waits for its disk call.
func StruckAt(fault history.FaultInterval) time.Duration {
	if fault.Kind == "crash" {
		return max(fault.Start, fault.SeenAt)
	}
	return fault.Start
}

// MayHit reports whether the fault may have hit the node: it targets that node, or no node in particular. A node
// without a name may be any node.
func MayHit(fault history.FaultInterval, node history.NodeID) bool {
	hits, hasTargets := targets(fault, node)
	return hits || !hasTargets
}

// Hits reports whether the node is one of the fault's targets.
func Hits(fault history.FaultInterval, node history.NodeID) bool {
	hits, _ := targets(fault, node)
	return hits
}

// SurelyHits is like [Hits], but is false unless the history tells all of the fault's targets apart from the other
// nodes. A description that is truncated does not, nor does another tool's list of a partition's sides.
func SurelyHits(fault history.FaultInterval, node history.NodeID) bool {
	hits, hasTargets := targets(fault, node)
	hasUnknownSides := fault.Targets == history.Absent && fault.Kind == "partition" && !namesSides(fault.Text)
	return hits && hasTargets && !hasUnknownSides
}

func targets(fault history.FaultInterval, node history.NodeID) (hits, hasTargets bool) {
	if fault.Targets == history.Absent {
		return readTargets(fault, node)
	}
	for target := range fault.Targets.Elements() {
		name, _ := target.Text()
		hits, hasTargets = hits || name == string(node), node != ""
	}
	return hits, hasTargets
}

// LeaderChanges returns how often the leader changed. The first election does not count as a change.
func LeaderChanges(leaders []history.LeaderChange) int { return max(0, len(leaders)-1) }
