package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/internal/base/junit"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/hunt"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/search"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file implements "senkei hunt" on virtual time. A run is cheap there, so the hunt has no list of attacks. It runs
// seeds of the profile "mixed" on all cores, until one finds a violation.

// planVirtualHunt returns the hunt's sweep.
func (f *huntFlags) planVirtualHunt(cmd *cobra.Command, sys systems.System) (search.Sweep, error) {
	w := search.Sweep{
		Setup: f.Options, Command: storeCommandLine(cmd, "run"), First: f.Seed, Last: math.MaxUint64 - 1,
		Resizable: !cmd.Flags().Changed("nodes") && len(sys.Roles().Nodes()) == 0,
	}
	w.Setup.Time, w.Setup.Profile, w.Setup.Rate = 0, nemesis.MixedProfile, 0
	if supported := sys.SupportedWorkloads(); f.Workload == "" && len(supported) > 0 {
		w.Setup.Workload = supported[0].Name
		for _, other := range supported[1:] {
			w.OtherWorkloads = append(w.OtherWorkloads, other.Name)
		}
	}
	w.Setup.Workload = cmp.Or(w.Setup.Workload, workloads.All()[0].Name)
	return w, w.Validate(cmd.Context(), sys)
}

// huntVirtual hunts until the first violation, and shrinks it in the time that is left. The build does not count
// towards the time.
func (f *huntFlags) huntVirtual(cmd *cobra.Command, out io.Writer, sys systems.System) error {
	ctx := cmd.Context()
	w, err := f.planVirtualHunt(cmd, sys)
	if err != nil {
		return err
	}
	printBuilding(out, sys)
	s, err := search.New(ctx, sys, f.Bug, searchOptions(f.store, f.limits))
	if err != nil {
		return err
	}
	defer s.Close()
	printLine(out, "Senkei: hunting in %s for at most %v, from seed %d on", sys.Name, time.Duration(f.Time), f.Seed)
	began := time.Now()
	end := began.Add(time.Duration(f.Time))
	outcome, found, err := sweepUntil(ctx, end, out, s, w)
	if err != nil {
		return err
	}
	if found == nil {
		printAttacks(out, outcome)
		verdict := checker.Verdict{Status: outcome.Status, Summary: outcome.Summary}
		recordJUnit(ctx, junit.FromVerdict(sys.Name, "hunt", verdict, 0))
		return f.finish(cmd, outcome)
	}
	f.printViolation(ctx, out, sys, outcome, began)
	shrinkFound(cmd, out, found.Dir, f.Options, f.store, f.limits, time.Until(end))
	return f.finish(cmd, outcome)
}

// sweepUntil runs the seeds of w until one finds a violation, which it returns, or until the time "end".
func sweepUntil(
	ctx context.Context, end time.Time, out io.Writer, s *search.Search, w search.Sweep,
) (o hunt.Outcome, found *search.Run, _ error) {
	limited, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	runs, undecided, starved := 0, 0, 0
	err := s.Sweep(limited, w, func(r *search.Run) error {
		runs++
		status := r.Result.Checks.Status
		printLine(out, "  seed %d, %s on %s: %s, %s", r.Test.Seed, r.Test.Workload, textfmt.Count(len(r.Test.Nodes), "node"),
			status, textfmt.Count(r.Result.Counts.Total(), "operation"))
		if status == checker.Unknown {
			undecided++
		}
		if r.Starved() {
			starved++
		}
		// Keep the first undecided run, and the first that is undecided for a better reason than starving.
		isFirst := undecided == 1 || undecided == starved+1 && !r.Starved()
		if status == checker.Valid || status == checker.Unknown && !isFirst {
			return nil
		}
		if err := s.Keep(ctx, r); err != nil {
			return err
		}
		o.Run, o.Result = r.Dir, &r.Result
		if status == checker.Invalid {
			found = r
			return errFirstFailure
		}
		return nil
	})
	switch {
	case found != nil:
		o.Status, o.Summary = checker.Invalid, found.Result.Checks.Summary
	case limited.Err() == nil && !errors.Is(err, errFirstFailure):
		return o, nil, err
	case ctx.Err() != nil:
		o.Summary = "the hunt was interrupted"
	case runs == 0:
		o.Summary = "no run came to its end; give the hunt more --time"
	case undecided > starved || search.TooManyStarved(starved, runs):
		o.Summary = fmt.Sprintf("no violation was found, but %d of %s were undecided: %s", undecided,
			textfmt.Count(runs, "run"), cmp.Or(o.Result.Checks.Reason, o.Result.Checks.Summary))
	default:
		o = hunt.Outcome{
			Status: checker.Valid, Summary: textfmt.Count(runs-starved, "simulated run") + " found no violation",
		}
	}
	return o, found, nil
}
