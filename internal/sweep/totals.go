package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
	"senkei/internal/sim"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/node/marks"
)

// Totals accumulates the results of a sweep. Add, Fail and Progress may be called concurrently. The fields and the other
// methods may be used only before and after the sweep.
type Totals struct {
	Began       time.Time
	Planned     int    // number of seeds
	OnViolation func() // called for each run that found one; may be nil

	IsOpen    bool     // see [Range.IsOpen]
	Scheduled []string // the kinds of fault in the schedule of state machines, if there is one
	// Skipped is the lowest seed that the budget kept from running, or 0 if there is none.
	Skipped uint64

	mu        sync.Mutex
	Tally     tally.Tally // of a single series, with the name ""
	notPassed []SeedResult
	Digest    uint64 // order-independent digest of all run hashes
	Counts    simulation.Counts
	Marks     marks.Counts
	Survey    simulation.Survey
	CPU       time.Duration // processor time used by the workers that have ended
}

// NewTotals returns the totals of a sweep over the given seeds that begins now.
func (c Config) NewTotals(all Range) *Totals {
	t := &Totals{Began: time.Now(), Planned: all.Count(), IsOpen: all.IsOpen}
	t.Tally.Known = c.Known
	return t
}

// RunWorkers is [Totals.RunWorkers], but heeds c.StopAtFirst. Being stopped, by that or by ctx, is no error.
func (c Config) RunWorkers(ctx context.Context, t *Totals, path string, args []string, jobs int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if c.StopAtFirst {
		t.OnViolation = cancel
	}

	err := t.RunWorkers(ctx, path, args, jobs)
	if ctx.Err() != nil {
		return nil // the workers failed only because they were stopped
	}
	return err
}

// RunWorkers starts the given number of worker processes, and adds their results to t. Each worker runs the senkei
// binary at path with args, followed by the --jobs and --worker flags. RunWorkers returns when all workers have ended.
// If a worker fails, the others are stopped.
func (t *Totals) RunWorkers(ctx context.Context, path string, args []string, jobs int) error {
	workers, ctx := errgroup.WithContext(ctx)
	for index := range jobs {
		workerArgs := append(slices.Clone(args), "--jobs", fmt.Sprint(jobs), "--worker", fmt.Sprint(index))
		workers.Go(func() error {
			code, err := RunWorker(ctx, path, workerArgs, t.Add)
			if err == nil && code != 0 {
				err = errors.New("it ended before its time")
			}
			if err != nil {
				return fmt.Errorf("worker %d: %w", index, err)
			}
			return nil
		})
	}
	return workers.Wait()
}

// Add records one line of a worker's output, which is either the result of a seed or the worker's final totals.
func (t *Totals) Add(result SeedResult) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if result.Ended != nil {
		t.CPU += result.Ended.CPU
		t.Marks.Add(result.Ended.Marks)
		if seed := result.Ended.Skipped; seed != 0 {
			t.Skipped = min(cmp.Or(t.Skipped, seed), seed)
		}
		return
	}
	outcome := t.Tally.AddRun(result.run(), result.Notes...)
	for _, text := range result.Untested {
		t.Tally.AddWarning(tally.WarningOfNote(text, 0))
	}
	t.Digest += seedloop.Digest(result.Seed, result.Hash)
	t.Counts.Add(result.Counts)
	if result.Reached != nil {
		t.Survey.Take(result.Seed, result.Reached)
	}
	if outcome != tally.Passed {
		t.notPassed = append(t.notPassed, result)
	}
	if outcome == tally.Violated && t.OnViolation != nil {
		t.OnViolation()
	}
}

// Fail records the failure of a run that was added as if it had passed.
func (t *Totals) Fail(result SeedResult) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Tally.AddCounts("", tally.Counts{Runs: -1})
	t.Tally.AddRun(result.run())
}

// Progress returns the totals so far.
func (t *Totals) Progress() (runs, violations int, cpu time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	total := t.Tally.Total()
	return total.Runs, total.Violated + total.Known, t.CPU
}

// IsComplete reports whether every planned seed has run.
func (t *Totals) IsComplete() bool { return t.Tally.Total().Runs == t.Planned }

// NoteDeadline sets t.Skipped for a sweep whose budget is used up, and which has begun the seeds from first on in order.
func (t *Totals) NoteDeadline(first uint64) {
	if runs := t.Tally.Total().Runs; runs < t.Planned {
		t.Skipped = first + uint64(runs)
	}
}

// Finish records how the sweep ended: by an interrupt of ctx, with err, or normally. It returns the error that the
// command should fail with; see [tally.Tally.Abort].
func (t *Totals) Finish(ctx context.Context, err error) error {
	switch runs := t.Tally.Total().Runs; {
	case ctx.Err() != nil && t.IsOpen:
		t.Tally.AddGap("interrupted after %s", textfmt.Count(runs, "run"))
	case ctx.Err() != nil && runs < t.Planned:
		t.Tally.AddGap("interrupted after %d of %d runs", runs, t.Planned)
	}
	t.noteMissedFaults()
	if t.Counts.Operations > 0 && t.Counts.OK == 0 {
		t.Tally.AddGap("no operation was ever carried out. Does the node reply to requests?")
	}
	if ctx.Err() != nil {
		return nil // the runs failed only because they were stopped
	}
	return t.Tally.Abort(err)
}

// Failures returns the runs that keep the sweep from being valid, in the order of their seeds.
func (t *Totals) Failures() []SeedResult {
	failures := slices.DeleteFunc(slices.Clone(t.notPassed), func(r SeedResult) bool {
		return t.Tally.Tolerates("", r.Outcome())
	})
	slices.SortFunc(failures, func(a, b SeedResult) int { return cmp.Compare(a.Seed, b.Seed) })
	return failures
}

// Groups returns the groups of the tally. Those that broke only a design rule follow the other violations, and
// designRuns counts their runs. They show that the reference node differs from its design, but not that any harm was done.
func (t *Totals) Groups() (groups []tally.Group, designRuns int) {
	isDesign := map[signature.Signature]bool{}
	for _, r := range t.notPassed {
		isDesign[r.Failures.First()] = sim.Finding{Class: r.Class}.IsDesign()
	}
	var harmful, design, others []tally.Group
	for _, g := range t.Tally.Groups() {
		switch {
		case g.Outcome != tally.Violated:
			others = append(others, g)
		case isDesign[g.Signature]:
			design = append(design, g)
			designRuns += g.Runs
		default:
			harmful = append(harmful, g)
		}
	}
	return slices.Concat(harmful, design, others), designRuns
}
