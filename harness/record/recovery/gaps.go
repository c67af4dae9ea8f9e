package recovery

import (
	"slices"

	"senkei/checker"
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
	if DoubtAbout(g) != DoubtAbout(*known) {
		if DoubtAbout(g) == NoDoubt || known.Failures < FailuresMin {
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

// Doubt is a reason why a correct store could have left a [Gap]. The runner needs it to keep gaps of different weight apart.
type Doubt uint8

// The doubts.
const (
	NoDoubt        Doubt = iota
	MayBeUnclear         // the last answer was not understood, or the store was not asked
	MayBeChance          // the store failed and served by turns
	FewFailures          // there were fewer than [FailuresMin] attempts
	MayBeCompacted       // the store may have discarded the revision
	KeyMayBeFull         // the store may limit the size of a key
	StoreMayBeFull       // the store may limit the number of keys
	MayBeSlow            // the node was not shown to hang
	MayLag               // not every node was seen to lag
	MayHaveMoved         // other nodes may have taken over
	NotEveryNode         // not every node was seen to fail
)

// DoubtAbout returns the first reason why a correct store could have left the gap.
func DoubtAbout(g Gap) Doubt {
	switch {
	case g.Unclear:
		return MayBeUnclear
	case g.MayBeChance:
		return MayBeChance
	case g.Failures < FailuresMin:
		return FewFailures
	case g.MayBeCompacted:
		return MayBeCompacted
	case g.Conclusive && g.MayBeFull:
		return KeyMayBeFull
	case !g.Conclusive && g.MayBeFull && len(g.Keys) == 0 && len(g.Nodes) == 0:
		return StoreMayBeFull
	case g.Conclusive:
		return NoDoubt
	case g.Kind == Unresponsive:
		return MayBeSlow
	case g.Kind == StaleNode:
		return MayLag
	case len(g.Nodes) > 0:
		return MayHaveMoved
	default:
		return NotEveryNode
	}
}
