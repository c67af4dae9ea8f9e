package campaignrunner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
	"senkei/internal/sim/catalogue"
	"senkei/internal/sweep"
	"senkei/node/bugs"
)

// This file runs catalogue.Measure for many bugs. A measurement injects one known bug into the simulated node, and
// checks whether the simulator finds it. Each bug gets a worker process of its own, because the injected bug
// is a global setting of a process.

// SelectBugs returns the named bugs, or all bugs if names is empty.
func SelectBugs(names []string) ([]bugs.Bug, error) {
	all, err := bugs.All()
	if err != nil || len(names) == 0 {
		return all, err
	}

	for _, name := range names {
		if err := binaries.CheckBug(name); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(all, func(b bugs.Bug) bool { return !slices.Contains(names, b.Name) }), nil
}

// CatalogueOptions configures RunCatalogue.
type CatalogueOptions struct {
	// Args is the command line of a worker. RunCatalogue appends the bug's name and --worker.
	Args []string
	// Jobs is the maximum number of workers that run at once.
	Jobs int
	// ResultsFile is the path of a file that stores the results as JSON Lines, or "" for no file. A bug that already
	// has a result in the file is skipped.
	ResultsFile string
	// OnResult is called each time that the simulator finishes looking for one bug, whether or not it found the
	// bug. finished is the number of bugs that have a result so far. The calls are never concurrent.
	OnResult func(finished int, bug bugs.Bug, r catalogue.Result)
}

// RunCatalogue injects each bug into a simulated node, and checks whether the simulator finds it. The results are in
// the order of "all". If RunCatalogue fails, it still returns the finished results, and leaves the others zero.
func RunCatalogue(ctx context.Context, all []bugs.Bug, o CatalogueOptions) ([]catalogue.Result, error) {
	path, remove, err := binaries.SelfWithBug(ctx, bugs.Every)
	if err != nil {
		return nil, err
	}
	defer remove()
	results, file, err := openCatalogueResults(o.ResultsFile, all)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	var mu sync.Mutex // guards finished and file
	finished := FinishedBugs(results)
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(o.Jobs)
	for i, bug := range all {
		if results[i].Bug != "" {
			continue
		}
		workers.Go(func() error {
			var saveErr error
			args := append(slices.Clone(o.Args), bug.Name, "--worker")
			_, err := sweep.RunWorker(ctx, path, args, func(r catalogue.Result) {
				mu.Lock()
				defer mu.Unlock()
				finished++
				results[i] = r
				saveErr = json.NewEncoder(file).Encode(r)
				o.OnResult(finished, bug, r)
			})
			if err != nil {
				return fmt.Errorf("look for %s: %w", bug.Name, err)
			}
			return saveErr
		})
	}
	return results, workers.Wait()
}

// FinishedBugs counts the results of [RunCatalogue] that are not zero.
func FinishedBugs(results []catalogue.Result) (count int) {
	for _, r := range results {
		if r.Bug != "" {
			count++
		}
	}
	return count
}

// openCatalogueResults opens the results file for appending, and reads the results that it already holds. It returns
// one result for each bug in "all", which is the zero Result if none was saved. If path is empty, it opens
// the null device.
func openCatalogueResults(path string, all []bugs.Bug) ([]catalogue.Result, *os.File, error) {
	results := make([]catalogue.Result, len(all))
	file, err := os.OpenFile(cmp.Or(path, os.DevNull), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	for lines := json.NewDecoder(file); lines.More(); {
		var r catalogue.Result
		if err := lines.Decode(&r); err != nil {
			return nil, nil, errors.Join(usage.Errorf("--results %s: %w", path, err), file.Close())
		}
		if r.Bug == "" {
			foreign := usage.Errorf("--results %s: this file holds something else than results; name another", path)
			return nil, nil, errors.Join(foreign, file.Close())
		}
		if i := slices.IndexFunc(all, func(b bugs.Bug) bool { return b.Name == r.Bug }); i >= 0 {
			results[i] = r
		}
	}
	return results, file, nil
}
