package sweep

import (
	"errors"
	"fmt"
	"syscall"

	"senkei/harness/record/signature"
	"senkei/internal/run/tally"
	"senkei/internal/sim/simulation"
)

// SeedResult is the result of one seed. Every kind of sweep passes it to [Totals.Add]. A "senkei sim" worker prints it
// as a line of JSON, for the parent process to do so.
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

// ClassInconclusive is the class of a run whose outcome is [tally.Inconclusive].
const ClassInconclusive = "too little evidence"

// Outcome returns the run's contribution to the sweep's verdict.
func (r SeedResult) Outcome() tally.Outcome {
	switch r.Class {
	case "":
		return tally.Passed
	case ClassInconclusive:
		return tally.Inconclusive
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

// noteSaveError takes the error, if any, of saving the run of r, and returns the error that ends the sweep. A full disk
// does not end it, because the seed is enough to replay the run.
func (r *SeedResult) noteSaveError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC):
		r.DiskFull = true
		r.Dir = ""
	case err != nil:
		return fmt.Errorf("keep seed %d: %w", r.Seed, err)
	}
	return nil
}

// NewSeedResult summarizes the outcome of a seed.
func NewSeedResult(seed uint64, o simulation.Outcome) SeedResult {
	r := SeedResult{Seed: seed, Class: o.Class, Text: o.Text(), Hash: o.Hash, Counts: o.Counts, Failures: o.Failures()}
	if o.Counts.Unsettled > 0 {
		r.Notes = []string{"Liveness was not checked, because too many disks were lost while the members changed."}
	}
	return r
}
