package hunt

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/tally"
	"senkei/internal/sweep/seedsearch"
	"senkei/nemesis/scenes"
)

// This file hunts on virtual time. A run is cheap there, so after one attack of each family, the hunt runs seeds of the
// profile "mixed" on all cores, and only notes which attacks they have played.

// playSeeds runs seeds until one is invalid or the time is over. It plays the openings in any case.
func (h *Hunt) playSeeds(ctx context.Context) error {
	w, err := h.planSweep(ctx)
	if err != nil {
		return err
	}

	used, err := h.sweep(ctx, w)
	if err != nil || h.isOver() || h.phase != searchingOnJournal {
		return err
	}

	// A violation was set aside. Begin again with the openings, on the other disks.
	w.Setup.Disk = h.disk
	w.First += used
	w.Last = w.First - 1
	_, err = h.sweep(ctx, w)
	return err
}

// planSweep returns a sweep over all seeds, from the hunt's own on.
func (h *Hunt) planSweep(ctx context.Context) (seedsearch.Sweep, error) {
	w := seedsearch.Sweep{Setup: h.Setup, RateMax: h.RateMax, Command: h.Command, Resizable: h.isResizable(), First: h.Setup.Seed}
	if w.Setup.Keys != runsetup.DefaultKeys {
		w.Command = w.Command.Flag("keys", w.Setup.Keys)
	}
	w.Last = w.First - 1 // after the largest seed comes 0
	w.Setup.Profile = scenes.MixedProfile
	w.Setup.Time, w.Setup.Rate = 0, 0 // each seed draws its own

	supported, err := h.supportedWorkloads()
	if err != nil {
		return w, err
	}
	w.Setup.Workload = supported[0].Name
	for _, other := range supported[1:] {
		w.OtherWorkloads = append(w.OtherWorkloads, other.Name)
	}

	for _, f := range h.missingFamilies() {
		w.Openings = append(w.Openings, h.members(f)[0].Name)
	}
	if slices.ContainsFunc(h.possibleAttacks(), (*Attack).testsAvailability) {
		w.Openings = append(w.Openings, scenes.Availability)
	}
	_, err = w.Validate(ctx, h.System) // a hunt has no schedule, and so no notes
	return w, err
}

// sweep runs the seeds of w until the hunt ends or changes its disks. It returns how far beyond w.First it has come.
func (h *Hunt) sweep(ctx context.Context, w seedsearch.Sweep) (used uint64, _ error) {
	err := w.Run(ctx, &h.loop, h.System, func(r *seedsearch.SeedRun) error {
		used = max(used, r.Seed-w.First+1)
		if err := h.recordSeed(ctx, r); err != nil {
			return err
		}

		h.noteAnswers(r.Result.Checks)

		hasChangedDisks := h.disk != w.Setup.Disk
		if h.isOver() || hasChangedDisks {
			return experiment.ErrStop
		}
		return nil
	})
	return used, err
}

// recordSeed counts a run, and keeps it if it is the first of its group. It counts even if it cannot be kept.
func (h *Hunt) recordSeed(ctx context.Context, r *seedsearch.SeedRun) error {
	planned := r.Spec.Test
	h.Progress(fmt.Sprintf("seed %d, %s on %s: %s, %s", r.Seed, planned.Workload, textfmt.Count(len(planned.Nodes), "node"),
		r.Result.Checks.Status, describeLoad(r.Result)))
	took := time.Since(planned.Started)
	h.longestRun = max(h.longestRun, took)
	for _, text := range r.Untested {
		h.tally.AddWarning(tally.WarningOfNote(text, 0))
	}

	recorded, err := r.Dir.ReadTest()
	if r.TimedOut() { // it was ended by force, and may lack files
		err = nil
	}

	// A run whose disk faults hit nothing says nothing about the store, and is not counted.
	outcome := tally.OutcomeOf(r.Result.Checks)
	if outcome == tally.Inconclusive && hasUnusedDisks(recorded) {
		h.ruleOut((*Attack).needsDisks, unusedDisksReason)
		return nil
	}
	h.recordScenes(recorded, r.Result)

	isExample := h.admitExample(outcome, r.Result) || r.IsKept()
	if err == nil && isExample {
		err = h.loop.Runner.Keep(ctx, r.Run)
		outcome = tally.OutcomeOf(r.Result.Checks) // its cross-check may have found a violation
	}

	// The files of any other run are temporary, so nothing may point to them.
	e := example{dir: r.Dir, result: r.Result, took: took, disk: planned.Disk}
	if err != nil || !isExample {
		e.dir = ""
		e.result.Report = ""
		e.result.Replay = planned.Replay
	}

	h.subjects.Add("the workload "+planned.Workload, outcome)
	if h.count(tally.Run{Outcome: outcome, Seed: r.Seed, Doubts: r.Doubts}, e, isExample) == tally.Violated {
		h.noteViolation(r.Result.Failures)
	}
	return err
}

// recordScenes updates the status of the attacks that a simulated run happened to play.
func (h *Hunt) recordScenes(recorded record.Record, result harness.Result) {
	outcome := tally.OutcomeOf(result.Checks).Given(h.Known, result.Failures)
	for _, a := range h.attacks {
		// An opening that breaks the store cannot be played to its end.
		brokeStore := a.Name == scenes.Name(recorded.Profile) && !result.Signature.IsZero() && len(result.Faults) > 0
		completed := slices.Contains(recorded.Played, a.Name) || brokeStore
		lacksKill := a.killsForGood && len(recorded.Crashed) == 0 // a pause took its place
		if completed && !lacksKill && a.Nodes == len(recorded.Nodes) {
			a.record(outcome, true, result.Checks)
		}
	}
}
