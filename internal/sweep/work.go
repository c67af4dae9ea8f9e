package sweep

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"senkei/harness/record/signature"
	"senkei/internal/base/processes"
	"senkei/internal/run/binaries"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/node/marks"
)

// SeedResult is the result of one seed. A "senkei sim" worker prints it as a line of JSON, and the parent process
// passes it to Totals.Add.
type SeedResult struct {
	Seed     uint64             `json:"seed"`
	Class    string             `json:"class,omitempty"`
	Text     string             `json:"text,omitempty"` // one-sentence description of the failure
	Dir      string             `json:"dir,omitempty"`  // where the run is saved
	Hash     uint64             `json:"hash"`
	Counts   simulation.Counts  `json:"counts"`
	Notes    []string           `json:"notes,omitempty"` // see harness.Result.Notes
	Failures signature.Failures `json:"failures,omitempty"`
	Doubts   []string           `json:"doubts,omitempty"`   // see experiment.Run.Doubts
	Untested []string           `json:"untested,omitempty"` // see seedsearch.SeedRun.Untested
	// DiskFull is set if the run could not be saved because the disk was full.
	DiskFull bool `json:"disk_full,omitempty"`
	// Reached is the run's code coverage: the branches of the node's code that it executed. The parent
	// process uses it to decide whether the run's plan is worth keeping as a starting point for new plans. It
	// is set only if the run passed and Config.Learns is true.
	Reached simulation.Reached `json:"reached,omitempty"`
	// Ended is set only in a worker's last line. That line holds the worker's totals, and belongs to no seed.
	Ended *WorkerTotals `json:"ended,omitempty"`
}

// ClassStarved is the class of a run whose outcome is [tally.Starved].
const ClassStarved = "too little evidence"

// Outcome returns the run's contribution to the sweep's verdict.
func (r SeedResult) Outcome() tally.Outcome {
	switch r.Class {
	case "":
		return tally.Passed
	case ClassStarved:
		return tally.Starved
	case simulation.ClassUnknown:
		return tally.Undecided
	default:
		return tally.Violated
	}
}

func (c Config) stopsAt(r SeedResult) bool {
	return c.StopAtFirst && r.Outcome().Given(c.Known, r.Failures) == tally.Violated
}

// run describes r for a tally.
func (r SeedResult) run() tally.Run {
	run := tally.Run{Outcome: r.Outcome(), Failures: r.Failures, Seed: r.Seed, Reason: r.Text, Doubts: r.Doubts, Dir: r.Dir}
	if r.DiskFull {
		run.Doubts = append(run.Doubts, "The disk is full, so this run was not kept.")
	}
	return run
}

// NewSeedResult summarizes the outcome of a seed.
func NewSeedResult(seed uint64, o simulation.Outcome) SeedResult {
	r := SeedResult{Seed: seed, Class: o.Class, Text: o.Text(), Hash: o.Hash, Counts: o.Counts, Failures: o.Failures()}
	if o.Counts.Unsettled > 0 {
		r.Notes = []string{"Liveness was not checked, because too many disks were lost while the members changed."}
	}
	return r
}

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
		if run.Err != nil {
			return run.Err
		}
		result := NewSeedResult(run.Seed, run.Outcome)
		if result.Class == "" {
			result.Reached = run.Options.Reached
		} else if examples.Admit(c.Known, result.Failures, min(c.KeepMax, 1)) || saved < c.KeepMax {
			saved++
			dir, err := c.Save(ctx, c.RunName(run.Seed), run.Plan, run.Workload)
			switch {
			case errors.Is(err, syscall.ENOSPC): // not fatal, because the seed is enough to replay the run
				result.DiskFull = true
			case err != nil:
				return fmt.Errorf("keep seed %d: %w", run.Seed, err)
			default:
				result.Dir = string(dir)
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
