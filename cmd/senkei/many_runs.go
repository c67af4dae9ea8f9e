package main

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/pflag"

	"senkei/harness"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/virtual/launch"
)

// This file holds what the commands share that make many runs.

// runnerOptions returns the options of a runner that keeps its runs in store, and prints its progress to out.
func runnerOptions(out io.Writer, store string, limits checkLimits) experiment.Options {
	progress := func(line string) { printLine(out, "%s", line) }
	return experiment.Options{Store: store, Version: version, Judge: limits.judgeQuietly, Progress: progress}
}

// judgeQuietly judges the run in dir as one of many, and shows no progress.
func (l *checkLimits) judgeQuietly(ctx context.Context, dir harness.Dir) (harness.Result, error) {
	f := checkFlags{checkLimits: *l}
	f.isSearch = true
	result, err := f.judgeRun(ctx, io.Discard, dir)
	return result.Result, errors.Join(err, result.WriteErr)
}

// printBuilding tells the user why nothing seems to happen before a simulation.
func printBuilding(out io.Writer, sys systems.System) {
	hint := ""
	if launch.IsFirstBuild(sys) {
		hint = " The first build takes a few minutes."
	}
	printLine(out, "Building %s for the simulation.%s", sys.Name, hint)
}

// printOverstayed names the runs that the budget has ended, for a command whose verdict does not count them.
func printOverstayed(out io.Writer, loop *experiment.Loop) {
	for _, r := range loop.Overstayed {
		printLine(out, "Warning: %s. The run is in %s", r.BriefReason(), r.Dir)
	}
}

// refuseFlags returns a usage error if the user has set one of the named flags. why completes its sentence.
func refuseFlags(flags *pflag.FlagSet, why string, names ...string) error {
	for _, name := range names {
		if flags.Changed(name) {
			return usage.Errorf("--%s %s", name, why)
		}
	}
	return nil
}
