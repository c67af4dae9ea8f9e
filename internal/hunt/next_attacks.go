package hunt

import (
	"cmp"
	"slices"
	"time"
)

// This file chooses the attacks of the next run on real nodes.

const (
	// attacksPerRunMax bounds a run's length, because some violations show only when it is judged.
	attacksPerRunMax = 8
	// A cluster that needs slowStartTime to start is kept for the attacks of several stages, up to attacksPerSlowRunMax.
	// They form one run, because a history is checked from an empty store on.
	slowStartTime        = 10 * time.Second
	attacksPerSlowRunMax = 24
)

// nextAttacks returns the attacks of the next run: the one whose turn it is, and others that can share its run.
func (h *liveHunt) nextAttacks() []*Attack {
	candidates := h.owedAttacks()
	if len(candidates) == 0 {
		candidates = h.possibleAttacks()
	}
	if len(candidates) == 0 {
		return nil
	}

	slices.SortStableFunc(candidates, func(a, b *Attack) int {
		return cmp.Or(
			cmp.Compare(a.turn(), b.turn()),
			cmp.Compare(a.turnsUsed(), b.turnsUsed()),
			cmp.Compare(a.stage, b.stage),
		)
	})
	first := candidates[0]

	// No attack gets ahead of the first by joining its run.
	startsSlowly := h.startTime() >= slowStartTime
	next := slices.DeleteFunc(candidates, func(a *Attack) bool {
		return a.turnsUsed() > first.turnsUsed() || !a.sharesRunWith(first, startsSlowly)
	})
	if startsSlowly {
		return next[:min(len(next), attacksPerSlowRunMax)]
	}
	return next[:min(len(next), attacksPerRunMax)]
}

// owedAttacks returns attacks that go ahead of their turn, because their family is still missing after the opening.
// Each does so only for its first try, because it may be waiting for a moment that never comes.
func (h *liveHunt) owedAttacks() (owed []*Attack) {
	isOpeningDue := func(a *Attack) bool { return a.stage == opening && a.isUntried() && !a.isRuledOut() }
	if slices.ContainsFunc(h.attacks, isOpeningDue) {
		return nil
	}

	for _, f := range h.missingFamilies() {
		members := h.members(f)
		untried := slices.IndexFunc(members, (*Attack).isUntried)
		if untried >= 0 && !slices.ContainsFunc(members, (*Attack).isUnderWay) {
			owed = append(owed, members[untried])
		}
	}
	return owed
}

// sharesRunWith reports whether one run plays both attacks. If acrossStages is set, they may differ in their stages.
func (a *Attack) sharesRunWith(b *Attack, acrossStages bool) bool {
	switch {
	case a.Workload != b.Workload || a.Nodes != b.Nodes:
		return false
	case (a.kind == "") != (b.kind == ""): // the description's own faults are drawn, and scenes are scripted
		return false
	case a.call != nil && b.call != nil && !slices.Equal(a.call.chosen, b.call.chosen):
		return false
	case a.killsForGood || b.killsForGood:
		return a == b // the other attack would lack that node
	case a.swapsAddresses || b.swapsAddresses:
		return a == b // a later restart or swap could cure a stale address
	case a.testsAvailability() || b.testsAvailability():
		return a == b // its run has a time limit of its own
	case a.isUndecidedOpening() || b.isUndecidedOpening():
		return a == b // one fault that always fails must not keep the other families from being played
	}
	return acrossStages || (a.stage == b.stage && a.request == b.request)
}

func (a *Attack) isUndecidedOpening() bool { return a.stage == opening && a.Status == Undecided }
