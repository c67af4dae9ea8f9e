package hunt

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
)

// This file records what a judged run on real nodes has shown about each of its attacks.

// record counts r, settles its tries, and learns crash points from it.
func (h *liveHunt) record(r *run) {
	outcome := r.outcome()
	h.bypass = cmp.Or(h.bypass, r.test.Bypass)

	// Two kinds of inconclusive run say nothing about the store, and are not counted: one that the hunt cut short, and one
	// whose disk faults hit nothing.
	if outcome == tally.Inconclusive && r.stopped {
		r.countTries()
		return
	}
	if outcome == tally.Inconclusive && hasUnusedDisks(r.test) {
		h.giveUpDisks(unusedDisksReason)
		r.returnTries()
		return
	}

	e := example{dir: r.dir, result: r.result, took: time.Since(r.service.began), disk: r.test.Disk}
	counted := tally.Run{Outcome: outcome, Name: fmt.Sprint("run ", r.number), Seed: r.spec.Test.Seed}
	outcome = h.count(counted, e, h.admitExample(outcome, r.result))
	if outcome == tally.Violated {
		if isSetAside := h.noteViolation(r.result.Failures); isSetAside {
			r.returnTries() // they come again on disks with a journal
			return
		}
	}

	for i := range r.attacks {
		h.recordAttack(r, i, outcome)
	}

	applied, _ := r.dir.Schedule(systems.FaultKinds(h.System)) // recordReplay has reported any error
	if outcome == tally.Passed && r.variant.nodes == h.Setup.NodeCount {
		h.noteSurvivedFamilies(applied, len(r.test.Nodes))
	}
	if h.phase != found && len(r.test.DiskCalls) > 0 {
		h.learnCrashPoints(r.attacks[0], r.test, applied)
	}
}

// outcome classifies the run, without regard to known failures.
func (r *run) outcome() tally.Outcome {
	// Other runs can make up for an inconclusive one, but not if its checks noticed a violation while it was running.
	o := tally.OutcomeOf(r.result.Checks)
	if o == tally.Inconclusive && r.service.read().violated {
		return tally.Undecided
	}
	return o
}

// recordAttack updates the status of the i-th attack of r, and settles its try.
func (h *liveHunt) recordAttack(r *run, i int, outcome tally.Outcome) {
	a, try := r.attacks[i], r.tries[i]
	h.subjects.Add(a.subject(), outcome)

	// A scene that breaks the store cannot be played to its end. The description's own faults are no scenes, so only
	// the verdict says whether they came into force.
	brokeStore := hasFailed(outcome) && i == 0 && len(r.result.Faults) > 0
	completed := r.hasCompleted(a) || brokeStore || a.kind != ""
	a.record(outcome, completed, r.result.Checks)

	// The first attack has always had its chance. Otherwise it could hold up the hunt for ever.
	wasCutShort := hasFailed(outcome) || (outcome == tally.Passed && r.ranOutOfTimeBefore(i))
	wasNotReached := wasCutShort && !completed && i > 0

	// A store that stumbles once must not make an attack wait for its next turn, least of all one of the first stages.
	deservesRetry := a.Status == Undecided || (!a.wasPlayed() && a.stage <= lockWorkload)

	switch {
	case wasNotReached:
		try.becomeReturned()
	case deservesRetry && !a.wasForgiven():
		try.becomeForgiven()
	default:
		try.becomeCounted()
	}
}

// hasCompleted reports whether the run played the scene of a to its end.
func (r *run) hasCompleted(a *Attack) bool { return slices.Contains(r.test.Played, a.Name) }

// ranOutOfTimeBefore reports whether the run met its time limit, and completed no attack from the i-th on.
func (r *run) ranOutOfTimeBefore(i int) bool {
	metLimit := r.test.Time-r.test.StartUp >= r.spec.Test.Time
	return metLimit && !slices.ContainsFunc(r.attacks[i:], r.hasCompleted)
}
