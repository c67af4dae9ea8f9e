package coursecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/course/explore"
	"senkei/internal/run/usage"
)

// This file implements "senkei explore", a bounded model check of the Raft implementation. Package explore
// does the search. This file only handles the flags and prints the result.

// Explore returns the command "senkei explore".
func Explore() *cobra.Command {
	o := explore.Options{Depth: 10, Nodes: 3, Terms: 2, Entries: 3}
	var limit time.Duration
	var memory int // MiB
	cmd := &cobra.Command{
		Use:   "explore",
		Short: "Check every state that a small Raft cluster can reach",
		Long: `Check every state that a small Raft cluster can reach within a number of actions. Messages may
arrive in any order, get lost or come twice, and any server may time out or crash. Each state must keep
the promises of the Raft paper. The exit code is 0 if all states up to the depth do, 1 if one does not,
and 2 if a limit was reached first.`,
		Args: cli.UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(
				usage.CheckRange("--budget", limit, 0, cli.CheckTimeMax),
				usage.CheckRange("--memory", memory, 1, cli.MemoryMax),
				usage.CheckRange("--states", o.States, 0, math.MaxInt),
			); err != nil {
				return err
			}
			o.MemoryBytes = memory << 20
			ctx := cmd.Context()
			if limit > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, limit)
				defer cancel()
			}
			out, start := cmd.OutOrStdout(), time.Now()
			o.Completed = func(p explore.Progress) { fmt.Fprintln(out, explorationProgressText(p, time.Since(start))) }
			r, err := explore.Run(ctx, o)
			if err != nil {
				return usage.Errorf("--%w", err)
			}
			return printExploration(out, r, o, time.Since(start))
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&o.Depth, "depth", o.Depth, "how many actions deep to explore")
	flags.IntVar(&o.Nodes, "nodes", o.Nodes, "how many servers")
	flags.IntVar(&o.Terms, "terms", o.Terms, "how many terms may follow the first")
	flags.IntVar(&o.Entries, "entries", o.Entries, "how many entries clients may propose")
	flags.IntVar(&o.States, "states", o.States, "maximum number of states; 0 is no limit")
	flags.IntVar(&memory, "memory", 4096, "memory limit in MiB")
	flags.DurationVar(&limit, "budget", 0, "time limit; 0 is no limit")
	flags.BoolVar(&o.PreVotes, "pre-votes", false, "explore pre-votes too; each election then takes two more actions")
	return cmd
}

func explorationProgressText(p explore.Progress, elapsed time.Duration) string {
	return fmt.Sprintf("depth %2d: %d states, %d transitions in %.1f s, %.0f states/s",
		p.Depth, p.States, p.Transitions, elapsed.Seconds(), float64(p.States)/elapsed.Seconds())
}

// printExploration prints the verdict of an exploration: BROKEN, UNKNOWN or HOLDS. It returns nil for HOLDS,
// and otherwise the exit code as an error.
func printExploration(out io.Writer, r explore.Result, o explore.Options, elapsed time.Duration) error {
	switch v := r.Violation; {
	case v != nil:
		fmt.Fprintf(out, "\nBROKEN: %s: %s\nThe shortest way to get there:\n", v.Invariant, v.Text)
		for i, line := range v.Trace {
			fmt.Fprintf(out, "%3d. %s\n", i+1, line)
		}
		fmt.Fprintln(out, "The servers after that:")
		for _, line := range v.State {
			fmt.Fprintf(out, "     %s\n", line)
		}
		return cli.ExitStatus(1)
	case r.Stopped != nil:
		fmt.Fprintf(out, "\nUNKNOWN: %s after %d states and %d transitions in %.1f s.\n",
			describeStop(r.Stopped, o), r.States, r.Transitions, elapsed.Seconds())
		fmt.Fprintf(out, "Every state up to depth %d holds. Of the %d states that are new there, "+
			"%d were explored further. You asked for depth %d.\n",
			r.Depth, r.Waiting, r.Followed, o.Depth)
		return cli.ExitStatus(2)
	case r.Exhausted:
		fmt.Fprintf(out, "\nHOLDS: all reachable states, at any depth\n")
	default:
		fmt.Fprintf(out, "\nHOLDS: all states within %d actions\n", r.Depth)
	}
	return nil
}

func describeStop(cause error, o explore.Options) string {
	switch {
	case errors.Is(cause, explore.ErrStates):
		return fmt.Sprintf("stopped by --states %d", o.States)
	case errors.Is(cause, explore.ErrMemory):
		return fmt.Sprintf("stopped by --memory %d", o.MemoryBytes>>20)
	case errors.Is(cause, context.DeadlineExceeded):
		return "stopped by --budget"
	default:
		return "interrupted"
	}
}
