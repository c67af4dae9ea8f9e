package hunt

import (
	"fmt"
	"slices"

	"senkei/internal/batch/tally"
)

// A family is a fault that a hunt must have played on the described cluster to be valid, if it is possible there.
// Without a power cut, for example, a store that never syncs would pass.
type family struct {
	name string
	// ownKind is the name under which a description's own fault counts as this one.
	ownKind string
}

var (
	partitions = family{"a partition", "partition"}
	pauses     = family{"a pause", "pause"}
	kills      = family{"a kill of all nodes", "kill"}
	powerCuts  = family{"a power cut", "power"}

	families = []family{partitions, pauses, kills, powerCuts}
)

func (f family) includes(a *Attack) bool { return a.kind == f.ownKind || a.scene().family == f }

// members returns the possible attacks of a family, in the order of the hunt's list.
func (h *Hunt) members(f family) []*Attack {
	return slices.DeleteFunc(slices.Clone(h.attacks), func(a *Attack) bool {
		return a.isRuledOut() || a.Nodes != h.Setup.NodeCount || !f.includes(a)
	})
}

// missingFamilies returns the families that are possible, and have not been played.
func (h *Hunt) missingFamilies() []family {
	return slices.DeleteFunc(slices.Clone(families), func(f family) bool {
		members := h.members(f)
		return len(members) == 0 || slices.ContainsFunc(members, (*Attack).wasPlayed)
	})
}

// owedAttacks returns attacks that go ahead of their turn, because their family is still missing after the opening.
// Each does so only for its first try, because it may be waiting for a moment that never comes.
func (h *Hunt) owedAttacks() (owed []*Attack) {
	isOpeningDue := func(a *Attack) bool { return a.stage == opening && a.tries == 0 && !a.isRuledOut() }
	if slices.ContainsFunc(h.attacks, isOpeningDue) {
		return nil
	}
	for _, f := range h.missingFamilies() {
		members := h.members(f)
		untried := slices.IndexFunc(members, func(a *Attack) bool { return a.tries == 0 })
		if untried >= 0 && !slices.ContainsFunc(members, h.isPlaying) {
			owed = append(owed, members[untried])
		}
	}
	return owed
}

func (h *Hunt) isPlaying(a *Attack) bool {
	return slices.ContainsFunc(h.runs, func(r *run) bool { return !r.finished && slices.Contains(r.attacks, a) })
}

// warnOfImpossibleFamilies adds a warning for each family that the verdict does not cover.
func (h *Hunt) warnOfImpossibleFamilies() {
	for _, f := range families {
		i := slices.IndexFunc(h.attacks, func(a *Attack) bool { return f.includes(a) && a.Status == Impossible })
		if i >= 0 && len(h.members(f)) == 0 {
			text := fmt.Sprintf("%s is impossible here, and was not tested (%s).", f.name, h.attacks[i].Reason)
			h.tally.AddWarning(tally.Warning{Text: text})
		}
		isSkipped := i < 0 && len(h.members(f)) == 0 && slices.ContainsFunc(h.attacks, f.includes)
		if isSkipped && !slices.Contains(h.Setup.Skip, f.ownKind) {
			h.tally.AddWarning(tally.Warning{Text: "--skip also leaves out every attack with " + f.name + "."})
		}
	}
}
