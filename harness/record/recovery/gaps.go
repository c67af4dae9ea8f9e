package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/internal/base/textfmt"
)

// The kinds of [Gap], which are also those of their verdicts. They are stored in test.json and result.json.
const (
	// Unreadable means that no node returned a key with an acknowledged update.
	Unreadable checker.Kind = "key-unreadable"
	// NoEffect means that a kind of operation had no effect any more, through a node or on a key.
	NoEffect checker.Kind = "operation-without-effect"
	// MuteWatch means that a watch did not deliver a new change.
	MuteWatch checker.Kind = "watch-mute"
	// StaleNode means that the reads of a store that may lag never showed a new update.
	StaleNode checker.Kind = "update-never-shown"
	// Unresponsive means that a node ran, but did not answer.
	Unresponsive checker.Kind = "node-silent"
)

// WrongAnswer is the kind of the verdict on a probe whose answers break the store's promise.
const WrongAnswer checker.Kind = "wrong-answer-after-faults"

// A Gap is something that worked before the faults, and did not work after them.
type Gap = checker.RecoveryGap

// keysMax bounds Gap.Keys.
const keysMax = 5

// Gaps is a list with at most one gap for each Kind and Function.
type Gaps []Gap

// With returns the list with g merged into it.
func (all Gaps) With(g Gap) Gaps {
	i := slices.IndexFunc(all, func(known Gap) bool { return known.Kind == g.Kind && known.Function == g.Function })
	if i < 0 {
		return append(all, g)
	}

	// Gaps of different weight do not mix, so that the verdict's sentence is true of all that it names.
	known := &all[i]
	if doubtAbout(g) != doubtAbout(*known) {
		if doubtAbout(g) == "" || known.Failures < FailuresMin {
			*known = g
		}
		return all
	}

	for _, n := range g.Nodes {
		if !slices.Contains(known.Nodes, n) {
			known.Nodes = append(known.Nodes, n)
		}
	}
	for _, key := range g.Keys {
		if slices.Contains(known.Keys, key) {
			continue
		}
		known.KeyCount++
		if len(known.Keys) < keysMax {
			known.Keys = append(known.Keys, key)
		}
	}

	known.Failures += g.Failures
	known.LastSuccess = max(known.LastSuccess, g.LastSuccess)
	known.Until = max(known.Until, g.Until)
	return all
}

// IsGap reports whether a verdict of the given kind is that on a [Gap].
func IsGap(k checker.Kind) bool {
	return slices.Contains([]checker.Kind{Unreadable, NoEffect, MuteWatch, StaleNode, Unresponsive}, k)
}

// GapsProperty names the check of a run's gaps.
const GapsProperty = "evidence after the faults"

// Verdict returns the verdict on a run with these gaps, which is never Valid. It has a part for each gap, and its reason
// names them all. doubt is as for [Record.NodesVerdict].
func (all Gaps) Verdict(doubt string) checker.Verdict {
	var parts []checker.Verdict
	for _, g := range all {
		parts = append(parts, gapVerdict(g, doubt))
	}
	v := checker.Merge(GapsProperty, parts...)

	// The reason so far explains only the gap that decides the verdict.
	for _, g := range all {
		if g.Kind != v.Kind || g.Function != v.Subject {
			v.Reason += " " + Missing(g) + " either."
		}
	}
	return v
}

// Missing returns a clause that names what is missing in g, such as "No node returned k2".
func Missing(g Gap) string {
	_, missing := describeGap(g)
	return missing
}

// ThinVerdict is the verdict on a store that failed most requests throughout the run, and so may have left a gap by
// chance. missing is as from [Missing].
func ThinVerdict(missing string) checker.Verdict {
	return checker.Verdict{
		Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown, Remedy: checker.MoreService,
		Reason: "the store hardly served: most requests failed throughout the run. " + missing + " at its end",
	}
}

// doubtAbout says why a correct store could have left the gap, or returns "" if it could not.
func doubtAbout(g Gap) string {
	switch {
	case g.Unclear:
		return "The description or the client may be at fault"
	case g.MayBeChance:
		return "The store kept failing and serving by turns, without any fault, so these may have come at bad moments"
	case g.Failures < FailuresMin:
		return "These are too few to blame the store"
	case g.MayBeCompacted:
		return "A new revision was served. If the store has discarded the old one, describe its answer as compacted"
	case g.Conclusive && g.MayBeFull:
		return "If the store limits what one key can hold, lower --ops-per-key in `senkei run`"
	case !g.Conclusive && g.MayBeFull && len(g.Keys) == 0 && len(g.Nodes) == 0:
		return "An old key took it. If the store limits the number of keys, raise --ops-per-key in `senkei run`"
	case g.Conclusive:
		return ""
	case g.Kind == Unresponsive:
		return "That does not show that it hangs. If the request of leader or ready is only slow, raise --op-timeout " +
			"in `senkei run`; if a healthy node can fail it, describe another"
	case g.Kind == StaleNode:
		return "Not every node was seen to lag. If this one only needs more time, raise times.recover in the description"
	case len(g.Nodes) > 0:
		return "Other nodes may have taken over. If keys or roles move in this store, give that answer a rule with is: not-leader"
	default:
		return "Not every node was seen to fail it"
	}
}

func gapVerdict(g Gap, doubt string) checker.Verdict {
	summary, missing := describeGap(g)
	reason := fmt.Sprintf("%s at the end of the run, in %s until %.1f s: %s.",
		missing, textfmt.Count(g.Failures, "attempt"), g.Until.Seconds(), strings.TrimSuffix(g.Cause, "."))
	if g.LastSuccess > 0 {
		reason += fmt.Sprintf(" The last one succeeded at %.1f s.", g.LastSuccess.Seconds())
	}

	v := accuse(g.Kind, summary, reason, cmp.Or(doubtAbout(g), doubt))
	v.Property, v.Subject = GapsProperty, g.Function
	return v
}

// describeGap returns the summary of the verdict on g, and the beginning of the sentence that names what is missing.
func describeGap(g Gap) (summary, missing string) {
	nodes := textfmt.Enumerate(g.Nodes)
	var where string
	if len(g.Nodes) > 0 {
		where = " through " + nodes
	}
	if g.KeyCount > 0 {
		where += " on " + describeKeys(g)
	}

	switch g.Kind {
	case Unreadable:
		return "acknowledged data could not be read again", "No node returned " + describeKeys(g)
	case MuteWatch:
		return "a watch stopped delivering changes", "A watch" + where + " did not deliver a new change"
	case StaleNode:
		return "a node stopped showing new updates", "No read" + where + " showed a new update"
	case Unresponsive:
		return "a node stopped answering", nodes + " ran, but did not answer"
	default:
		name := strings.TrimSpace(g.Function + " " + g.Variant)
		result := " had an effect"
		if g.Variant != "" {
			result = " succeeded"
		}
		return "the operation " + name + " stopped working", "No " + name + where + result
	}
}

// describeKeys names the keys of g, as in "k1, k2 and 7 other keys".
func describeKeys(g Gap) string {
	names := slices.Clone(g.Keys)
	if others := g.KeyCount - len(g.Keys); others > 0 {
		names = append(names, textfmt.Count(others, "other key"))
	}
	return textfmt.Enumerate(names)
}
