package matrix

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"senkei/harness"
)

// Options configures Run.
type Options struct {
	// Dir is the matrix's directory. Outcomes are saved in Dir/cells, and runs in Dir/runs.
	Dir string
	// Execute tests one combination of the matrix's parameters, given as the arguments of "senkei run". It
	// saves the run inside the directory store. It must fill in the outcome's status, reason and counts.
	Execute func(ctx context.Context, args []string, store string) Outcome
	// Inputs returns a fingerprint of the files and binaries that a run with these arguments tests. An earlier outcome
	// is reused only if it has the same fingerprint. Inputs may be nil.
	Inputs func(ctx context.Context, args []string) string
	// Known lists the signatures of the failures that do not count against the matrix.
	Known []string
	// The cells to run. If Only is nil, all cells run.
	Only []Cell
	// Parallel is the maximum number of test runs in progress at the same time. 0 means 1.
	Parallel int
	// Tell reports progress. It is called once for each combination of parameters, with its outcome. The
	// combination is number number out of total, counting from 1. reused is true if the outcome was
	// saved by an earlier run. Calls are never concurrent.
	Tell func(number, total int, o Outcome, reused bool)
}

// Run runs the matrix's cells in order, and returns their outcomes.
//
// Run can resume an interrupted matrix. If an earlier call saved a verdict for a cell with the same arguments
// and inputs, Run returns that outcome without running the cell again.
//
// If ctx ends, Run discards the cells that are under way, unless they have found a violation, and returns
// ctx's error.
func Run(ctx context.Context, m Matrix, o Options) ([]Outcome, error) {
	cells := o.Only
	if cells == nil {
		cells = m.Cells()
	}
	all := make([]Outcome, len(cells)) // unfinished cells keep an empty status
	var mu sync.Mutex
	running, ctx := errgroup.WithContext(ctx)
	running.SetLimit(max(1, o.Parallel))
	for i, c := range cells {
		running.Go(func() error {
			outcome, reused, err := o.loadOrRun(ctx, c, m.Args(c))
			if outcome.Status == "" {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			outcome.known = o.Known
			all[i] = outcome
			o.Tell(i+1, len(cells), outcome, reused)
			return cmp.Or(err, ctx.Err()) // the outcome counts even if it was not saved
		})
	}
	err := running.Wait()
	return slices.DeleteFunc(all, func(o Outcome) bool { return o.Status == "" }), err
}

// loadOrRun returns the outcome of c, which is one combination of the matrix's parameters. It reuses a saved
// outcome if it can, and reports that in reused. Otherwise it runs the test and saves the outcome.
func (o Options) loadOrRun(ctx context.Context, c Cell, args []string) (outcome Outcome, reused bool, err error) {
	if err := ctx.Err(); err != nil {
		return Outcome{}, false, err
	}
	inputs := ""
	if o.Inputs != nil {
		inputs = o.Inputs(ctx, args)
	}
	outcome, reused, err = load(o.Dir, c, args)
	reusable := reused && outcome.Inputs == inputs
	if err != nil || reusable {
		return outcome, reused, err
	}
	outcome = o.execute(ctx, c, args)
	outcome.Inputs = inputs
	if err := ctx.Err(); err != nil && outcome.Status != Violation {
		return Outcome{}, false, err
	}
	return outcome, false, save(o.Dir, outcome)
}

func (o Options) execute(ctx context.Context, c Cell, args []string) Outcome {
	began, store := time.Now(), filepath.Join(o.Dir, "runs", c.id())
	outcome := o.Execute(ctx, args, store)
	outcome.Took = harness.Duration(time.Since(began).Round(time.Second))
	if latest, err := os.Readlink(filepath.Join(store, "latest")); err == nil {
		if !filepath.IsAbs(latest) { // the link is absolute on Windows
			latest = filepath.Join(store, latest)
		}
		outcome.Run = latest
	}
	outcome.Cell, outcome.Args = c, args
	return outcome
}
