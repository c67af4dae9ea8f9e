package hunt

import (
	"fmt"
	"slices"

	"senkei/internal/run/tally"
	"senkei/nemesis"
)

// A family is a fault that a hunt must have played on the described cluster to be valid, if it is possible there.
// Without a power cut, for example, a store that never syncs would pass.
type family struct {
	name string
	// ownKind is the name under which a description's own fault counts as this one.
	ownKind string
}

var (
	partitions   = family{"a partition", "partition"}
	pauses       = family{"a pause", "pause"}
	kills        = family{"a kill of all nodes", "kill"}
	powerCuts    = family{"a power cut", "power"}
	lastingKills = family{"the lasting loss of a node", "kill"}
)

// families returns the families that the store's promise covers.
func (h *Hunt) families() []family {
	if h.isCrashStop {
		return []family{partitions, pauses, lastingKills}
	}
	return []family{partitions, pauses, kills, powerCuts}
}

func (f family) includes(a *Attack) bool { return a.kind == f.ownKind || a.scene().family == f }

// members returns the possible attacks of a family, in the order of the hunt's list.
func (h *Hunt) members(f family) []*Attack {
	return slices.DeleteFunc(slices.Clone(h.attacks), func(a *Attack) bool {
		return a.isRuledOut() || a.Nodes != h.Setup.NodeCount || !f.includes(a)
	})
}

// missingFamilies returns the families that are possible, and have not been played.
func (h *Hunt) missingFamilies() []family {
	return slices.DeleteFunc(h.families(), func(f family) bool {
		members := h.members(f)
		return len(members) == 0 || slices.ContainsFunc(members, (*Attack).wasPlayed) || slices.Contains(h.survived, f)
	})
}

// noteSurvivedFamilies looks for kills and power cuts of all nodes among the faults of a valid run. A store that restarts
// slowly may never get to the end of their scenes within a run, but the final reads have tested its recovery all the same.
func (h *Hunt) noteSurvivedFamilies(applied nemesis.Schedule, nodes int) {
	for _, f := range []family{kills, powerCuts} {
		hitsAll := func(s nemesis.Step) bool { return s.Fault.Kind() == f.ownKind && len(nemesis.HitBy(s.Fault)) == nodes }
		if slices.ContainsFunc(applied, hitsAll) {
			h.survived = append(h.survived, f)
		}
	}
}

// warnOfImpossibleFamilies adds a warning for each family that the verdict does not cover.
func (h *Hunt) warnOfImpossibleFamilies() {
	for _, f := range h.families() {
		if len(h.members(f)) > 0 {
			continue
		}

		impossible := slices.IndexFunc(h.attacks, func(a *Attack) bool { return f.includes(a) && a.Status == Impossible })
		isListed := slices.ContainsFunc(h.attacks, f.includes)
		switch {
		case impossible >= 0:
			text := fmt.Sprintf("%s is impossible here, and was not tested (%s).", f.name, h.attacks[impossible].Reason)
			if f == powerCuts && h.canSimulate {
				text += " A simulation can cut the power: hunt with --runtime sim."
			}
			h.tally.AddWarning(tally.Warning{Text: text})
		case isListed && !slices.Contains(h.Setup.Skip, f.ownKind): // the user skipped it without naming it
			h.tally.AddWarning(tally.Warning{Text: "--skip also leaves out every attack with " + f.name + "."})
		}
	}
}
