package sweep

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"senkei/internal/base/processes"
	"senkei/internal/run/binaries"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/node/marks"
)

// WorkerTotals is the last report of a worker.
type WorkerTotals struct {
	Marks *marks.Counts `json:"marks"`
	CPU   time.Duration `json:"cpu"` // processor time that the process used, in nanoseconds
	// Skipped is the first of its seeds that the budget kept the worker from running, or 0. It runs its first seed in any case.
	Skipped uint64 `json:"skipped,omitempty"`
}

// Work is the main function of a worker process. It runs this worker's share of the sweep's seeds, and writes
// a SeedResult for each seed to out. There are jobs workers in total, and index identifies this one,
// counting from 0.
//
// Work tunes the Go runtime, so the process should do nothing else.
func (c Config) Work(ctx context.Context, out io.Writer, all Range, index, jobs int) error {
	TuneRuntime()
	if !binaries.ActivateBug(c.Bug) {
		return usage.Errorf("--bug %s: this senkei has no bugs", c.Bug)
	}
	_, source, err := c.source()
	if err != nil {
		return err
	}
	encoder := json.NewEncoder(out)
	var coverage marks.Counts
	var examples tally.Examples
	saved := 0
	began := time.Now()
	var skipped uint64
	report := func(run *seedloop.Run) error {
		result := NewSeedResult(run.Seed, run.Outcome)
		if result.Class == "" {
			result.Reached = run.Options.Reached
		} else if examples.Admit(c.Known, result.Failures, min(c.KeepMax, 1)) || saved < c.KeepMax {
			saved++
			dir, err := c.Save(ctx, c.RunName(run.Seed), run.Plan, run.Workload)
			result.Dir = string(dir)
			if err := result.noteSaveError(err); err != nil {
				return err
			}
		}
		if err := encoder.Encode(result); err != nil {
			return err
		}
		// The parent ends all workers at the first failure, but by then this one could have saved another run.
		if c.stopsAt(result) {
			return seedloop.ErrStop
		}
		if hasMore := all.Last-run.Seed >= uint64(jobs); hasMore && c.Budget > 0 && time.Since(began) >= c.Budget {
			skipped = run.Seed + uint64(jobs)
			return seedloop.ErrStop
		}
		return nil
	}
	runner := seedloop.Runner{
		First: all.First + uint64(index), Last: all.Last, Stride: uint64(jobs),
		Source: source, Options: c.Options, After: report,
		Before: func(run *seedloop.Run) {
			run.Options.Marks = &coverage
			if c.Learns() {
				run.Options.Reached = simulation.Reached{}
			}
		},
	}
	// The worker does not stop through ctx. On an interrupt, its signal handler ends the process, and the
	// parent reports the interruption.
	if err := runner.Run(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	return encoder.Encode(SeedResult{Ended: &WorkerTotals{Marks: &coverage, CPU: processes.Used(), Skipped: skipped}})
}
