package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness/record/recovery"
	"senkei/internal/base/textfmt"
)

// GapsProperty names the check of a run's gaps.
const GapsProperty = "evidence after the faults"

// CheckGaps returns the verdict on a run with at least one gap, which is never Valid. It has a part for each gap, and its
// reason names them all.
func CheckGaps(r recovery.Record, evidence Evidence) checker.Verdict {
	if r.Unreliable {
		return hardlyServed(describeMissing(r.Gaps[0]))
	}

	doubt := evidence.Exemption(Failure{Demand: EveryRequest})
	var parts []checker.Verdict
	for _, g := range r.Gaps {
		parts = append(parts, gapVerdict(g, doubt))
	}
	v := checker.Merge(GapsProperty, parts...)

	// The reason so far explains only the gap that decides the verdict.
	for _, g := range r.Gaps {
		if g.Kind != v.Kind || g.Function != v.Subject {
			v.Reason += " " + describeMissing(g) + " either."
		}
	}
	return v
}

// describeMissing returns a clause that names what is missing in g, such as "No node returned k2".
func describeMissing(g recovery.Gap) string {
	_, missing := describeGap(g)
	return missing
}

// hardlyServed is the verdict on a store that failed most requests throughout the run, and so may have left a gap by
// chance. missing is as from [describeMissing].
func hardlyServed(missing string) checker.Verdict {
	return checker.Verdict{
		Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown, Remedy: checker.MoreService,
		Reason: "the store hardly served: most requests failed throughout the run. " + missing + " at its end",
	}
}

// doubtSentences words each doubt about a gap. [recovery.NoDoubt] has no sentence.
var doubtSentences = map[recovery.Doubt]string{
	recovery.MayBeUnclear: "The description or the client may be at fault",
	recovery.MayBeChance: "The store kept failing and serving by turns, without any fault, " +
		"so these may have come at bad moments",
	recovery.FewFailures:    "These are too few to blame the store",
	recovery.MayBeCompacted: "A new revision was served. If the store has discarded the old one, describe its answer as compacted",
	recovery.KeyMayBeFull:   "If the store limits what one key can hold, lower --ops-per-key in `senkei run`",
	recovery.StoreMayBeFull: "An old key took it. If the store limits the number of keys, raise --ops-per-key in `senkei run`",
	recovery.MayBeSlow: "That does not show that it hangs. If the request of leader or ready is only slow, raise --op-timeout " +
		"in `senkei run`; if a healthy node can fail it, describe another",
	recovery.MayLag: "Not every node was seen to lag. If this one only needs more time, " +
		"raise times.recover in the description",
	recovery.MayHaveMoved: "Other nodes may have taken over. If keys or roles move in this store, " +
		"give that answer a rule with is: not-leader",
	recovery.NotEveryNode: "Not every node was seen to fail it",
}

func gapVerdict(g recovery.Gap, doubt string) checker.Verdict {
	summary, missing := describeGap(g)
	reason := fmt.Sprintf("%s at the end of the run, in %s until %.1f s: %s.",
		missing, textfmt.Count(g.Failures, "attempt"), g.Until.Seconds(), strings.TrimSuffix(g.Cause, "."))
	if g.LastSuccess > 0 {
		reason += fmt.Sprintf(" The last one succeeded at %.1f s.", g.LastSuccess.Seconds())
	}

	v := accuse(g.Kind, summary, reason, cmp.Or(doubtSentences[recovery.DoubtAbout(g)], doubt))
	v.Property, v.Subject = GapsProperty, g.Function
	return v
}

// describeGap returns the summary of the verdict on g, and the beginning of the sentence that names what is missing.
func describeGap(g recovery.Gap) (summary, missing string) {
	nodes := textfmt.Enumerate(g.Nodes)
	var where string
	if len(g.Nodes) > 0 {
		where = " through " + nodes
	}
	if g.KeyCount > 0 {
		where += " on " + describeKeys(g)
	}

	switch g.Kind {
	case recovery.Unreadable:
		return "acknowledged data could not be read again", "No node returned " + describeKeys(g)
	case recovery.MuteWatch:
		return "a watch stopped delivering changes", "A watch" + where + " did not deliver a new change"
	case recovery.StaleNode:
		return "a node stopped showing new updates", "No read" + where + " showed a new update"
	case recovery.Unresponsive:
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
func describeKeys(g recovery.Gap) string {
	names := slices.Clone(g.Keys)
	if others := g.KeyCount - len(g.Keys); others > 0 {
		names = append(names, textfmt.Count(others, "other key"))
	}
	return textfmt.Enumerate(names)
}
