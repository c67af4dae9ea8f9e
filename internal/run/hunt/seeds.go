package hunt

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/batch/tally"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/virtual/search"
	"senkei/nemesis"
)

// This file hunts on virtual time. A run is cheap there, so after one attack of each family, the hunt runs seeds of the
// profile "mixed" on all cores, and only notes which attacks they have played.

// playSeeds runs seeds until one is invalid or the time is over. It plays the openings in any case.
func (h *Hunt) playSeeds(ctx context.Context) error {
	w, err := h.planSweep(ctx)
	if err != nil {
		return err
	}
	options := experiment.Options{Store: h.Store, Version: h.Setup.Version, Judge: h.Judge, Progress: h.Progress}
	s, err := simrunner.New(ctx, h.System, h.Setup.Test, simrunner.Options{Options: options, ReviewsKeptRuns: true})
	if err != nil {
		return err
	}
	defer s.Close()
	h.began = time.Now()
	used, err := h.sweep(ctx, s, w)
	if err != nil || h.phase != searchingOnJournal {
		return err
	}

	// A violation was set aside. Begin again with the openings, on the other disks.
	w.Setup.Disk = h.disk
	w.First += used
	w.Last = w.First - 1
	_, err = h.sweep(ctx, s, w)
	return err
}

// sweep runs the seeds of w until the hunt ends or changes its disks. It returns how far beyond w.First it has come.
func (h *Hunt) sweep(ctx context.Context, s experiment.Runner, w search.Sweep) (used uint64, _ error) {
	loop := &experiment.Loop{Runner: s, Jobs: runtime.NumCPU(), Deadline: time.Now().Add(h.TimeLeft())}
	err := w.Run(ctx, loop, h.System, func(r *search.SeedRun) error {
		used = max(used, r.Seed-w.First+1)
		if err := h.recordSeed(ctx, s, r); err != nil {
			return err
		}
		if h.phase == found || h.disk != w.Setup.Disk || tally.IsMisunderstood(r.Result.Checks) {
			return experiment.ErrStop
		}
		return nil
	})
	return used, err
}

func (h *Hunt) planSweep(ctx context.Context) (search.Sweep, error) {
	w := search.Sweep{
		Setup: h.Setup, Command: h.Command, Resizable: h.isResizable(),
		First: h.Setup.Seed, Last: h.Setup.Seed - 1, // all seeds
	}
	w.Setup.Profile = nemesis.MixedProfile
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
	err = w.Validate(ctx, h.System)
	return w, err
}

// recordSeed counts a run, and keeps it if it is the first of its group. It counts even if it cannot be kept.
func (h *Hunt) recordSeed(ctx context.Context, s experiment.Runner, r *search.SeedRun) error {
	h.Progress(fmt.Sprintf("seed %d, %s on %s: %s, %s", r.Seed, r.Spec.Test.Workload,
		textfmt.Count(len(r.Spec.Test.Nodes), "node"), r.Result.Checks.Status, textfmt.Count(r.Result.Counts.Total(), "operation")))
	took := time.Since(r.Spec.Test.Started)
	h.longestRun = max(h.longestRun, took)
	for _, text := range r.Untested {
		h.tally.AddWarning(tally.Warning{Text: text})
	}

	outcome := tally.OutcomeOf(r.Result.Checks)
	recorded, err := r.Dir.ReadTest()
	if outcome == tally.Starved && hasUnusedDisks(recorded) {
		h.ruleOut((*Attack).needsDisks, unusedDisksReason)
		return nil
	}
	for _, a := range h.attacks {
		// An opening that breaks the store cannot be played to its end.
		brokeStore := a.Name == recorded.Profile && !r.Result.Signature.IsZero() && len(r.Result.Faults) > 0
		if a.Nodes == len(recorded.Nodes) && (slices.Contains(recorded.Played, a.Name) || brokeStore) {
			a.record(outcome.Given(h.Known, r.Result.Failures), true, r.Result.Checks)
		}
	}
	isExample := h.admitExample(outcome, r.Result) || r.IsKept()
	if err == nil && isExample {
		err = s.Keep(ctx, r.Run)
		outcome = tally.OutcomeOf(r.Result.Checks) // its cross-check may have found a violation
	}
	if err != nil || !isExample { // the files are temporary
		r.Dir = ""
		r.Result.Report = ""
		r.Result.Replay = r.Spec.Test.Replay
	}
	h.subjects.Add("the workload "+r.Spec.Test.Workload, outcome)
	e := example{dir: r.Dir, result: r.Result, took: took, disk: r.Spec.Test.Disk}
	if h.count(tally.Run{Outcome: outcome, Seed: r.Seed, Doubts: r.Doubts}, e, isExample) == tally.Violated {
		h.noteViolation(r.Result.Failures)
	}
	return err
}
