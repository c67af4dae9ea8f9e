package sweep

import (
	"cmp"
	"context"
	"strconv"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep/seedsearch"
)

// RunGoStore runs the seeds of a Go store, and passes each result to add. It saves the first c.KeepMax failures of
// each signature.
func (c Config) RunGoStore(
	ctx context.Context, loop *experiment.Loop, sys systems.System, w seedsearch.Sweep, add func(SeedResult) error,
) error {
	var examples tally.Examples
	return w.Run(ctx, loop, sys, func(r *seedsearch.SeedRun) error {
		result := goStoreResult(r)
		var saveErr error
		if result.Class != "" && result.Class != ClassInconclusive && examples.Admit(c.Known, result.Failures, c.KeepMax) {
			err := loop.Runner.Keep(ctx, r.Run)
			result = goStoreResult(r) // keeping a run reviews it, which may change its result
			saveErr = result.noteSaveError(err)
		}
		if w.Setup.ScheduleFile != "" { // a profile draws more faults than a run can take
			for _, step := range r.Result.Missed {
				result.Notes = append(result.Notes, "Skipped "+step)
			}
		}

		// The run counts even if it could not be saved.
		if err := cmp.Or(add(result), saveErr); err != nil {
			return err
		}
		if c.stopsAt(result) {
			return experiment.ErrStop
		}
		return nil
	})
}

// goStoreResult summarizes the run of a seed.
func goStoreResult(r *seedsearch.SeedRun) SeedResult {
	result := SeedResult{Seed: r.Seed, Doubts: r.Doubts, Untested: r.Untested, Counts: simulation.Counts{
		Operations: r.Result.Counts.Total(), OK: r.Result.Counts.OK, Leaders: r.Result.Leaders, Faults: r.Result.Faults,
	}}
	if r.IsKept() {
		result.Dir = string(r.Dir)
	}
	result.Notes = tally.Notes(r.Result.Checks, r.Result.SearchWarnings())
	result.Hash, _ = strconv.ParseUint(r.Digest, 16, 64) // a finished run has a digest
	switch tally.OutcomeOf(r.Result.Checks) {
	case tally.Passed:
		return result
	case tally.Violated:
		result.Class = tally.ViolatedProperty(r.Result.Checks)
	case tally.Inconclusive:
		result.Class = ClassInconclusive
	default:
		result.Class = simulation.ClassUnknown
	}
	result.Failures = r.Result.Failures
	result.Text = textfmt.Sentence(tally.Reason(r.Result.Checks))
	return result
}
