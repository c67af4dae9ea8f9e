// Command power measures how many bugs the main test finds. It builds each bug into senkei-node, and runs "senkei run" on
// Docker without telling it. Beside the default plan, it runs the usual nemesis of Jepsen tests.
//
// Usage, from the root of the repository:
//
//	power [flags] [BUG...]
//
// A BUG is the name of a bug or of a list in the folder "bugs" beside this file, the name of a known bug, or the path of
// a patch for the folder "node". The name "none" stands for the correct node. The default is the list "textbook".
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"
)

// home is the folder of this command, relative to the root of the repository.
const home = "internal/dev/power"

// planFlags holds the flags that each plan adds to the main test.
var planFlags = map[string][]string{"default": nil, "halves": {"--schedule", home + "/halves.yaml"}}

type options struct {
	plans      []string
	runs, jobs int
	seed       uint64
	bin, dir   string
}

func main() {
	var o options
	pflag.StringSliceVar(&o.plans, "plans", []string{"default", "halves"}, "plans to compare")
	pflag.IntVar(&o.runs, "runs", 3, "runs of each bug with each plan")
	pflag.IntVar(&o.jobs, "jobs", 1, "runs at a time")
	pflag.Uint64Var(&o.seed, "seed", 0, "seed of the first run; the others count up from it (default random)")
	pflag.StringVar(&o.bin, "bin", "bin", "folder with the senkei and senkei-agent to measure")
	pflag.StringVar(&o.dir, "dir", "bin/power", "folder for the broken nodes and their runs")
	pflag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.measure(ctx, pflag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "power:", err)
		os.Exit(1)
	}
}

func (o options) measure(ctx context.Context, args []string) error {
	for _, plan := range o.plans {
		if _, ok := planFlags[plan]; !ok {
			return fmt.Errorf("unknown plan %q; choose default or halves", plan)
		}
	}
	if o.runs < 1 || o.jobs < 1 {
		return fmt.Errorf("--runs %d --jobs %d: both must be positive", o.runs, o.jobs)
	}
	if len(args) == 0 {
		args = []string{"textbook"}
	}
	if o.seed == 0 {
		o.seed = 1 + rand.Uint64N(1e6)
	}

	// All builds come first, so that they slow down no run.
	bugs, err := findBugs(args)
	if err != nil {
		return err
	}
	var trials []trial
	for i, b := range bugs {
		fmt.Fprintln(os.Stderr, "building", b.name)
		if err := o.install(ctx, b); err != nil {
			return fmt.Errorf("build %s: %w", b.name, err)
		}
		for _, plan := range o.plans {
			for run := range o.runs {
				trials = append(trials, trial{bug: b.name, plan: plan, seed: o.seed + uint64(i*o.runs+run)})
			}
		}
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(o.jobs)
	for i := range trials {
		group.Go(func() error { return o.run(ctx, &trials[i]) })
	}
	err = group.Wait()

	// An hour of runs is worth its table, even if the last one failed.
	printTable(os.Stdout, o.plans, slices.DeleteFunc(trials, func(t trial) bool { return t.outcome == "" }))
	return err
}
