package campaigncmd

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/run/usage"
	"senkei/internal/sim/catalogue"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/node/bugs"
)

// This file implements "senkei bugs find", which measures how soon the simulator finds each injected bug. For
// each bug, the command first runs the "directed plan", a stored simulation that is known to trigger the bug.
// It then tries random seeds.
//
// The choice of bug applies to a whole process. The command therefore starts one worker process for each bug,
// by rerunning itself with the hidden --worker flag.

// findFlags are the flags of "senkei bugs find".
type findFlags struct {
	seeds, write, plans string
	results, corpus     string
	jobs, enough        int
	directed, worker    bool
	shrink              time.Duration
}

func bugsFindCommand() *cobra.Command {
	f := findFlags{}
	cmd := &cobra.Command{
		Use:   "find [NAME…]",
		Short: "Inject each bug into simulated nodes, and show how soon and by which check it is found",
		Long: `Put each bug, or only the named ones, into simulated nodes. First its directed plan must show it. Then
seeds of the default mix of profiles and workloads look for it. The exit code is 1 if a directed plan
is not found by the check that the catalogue names.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := campaignrunner.SelectBugs(args)
			if err != nil {
				return err
			}
			seeds, err := simcmd.ParseSeeds(f.seeds)
			if err != nil {
				return err
			}
			if err := usage.CheckRange("--jobs", f.jobs, 1, 256); err != nil {
				return err
			}
			if f.corpus != "" {
				if _, err := simulation.ReadCorpus(f.corpus); err != nil {
					return usage.Errorf("--corpus: %w", err)
				}
			}
			if f.worker {
				return f.search(seeds).Work(cmd.OutOrStdout(), all[0].Name)
			}
			return f.run(cmd, all)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.seeds, "seeds", "1-1000", "which seeds to try for each bug")
	flags.IntVar(&f.enough, "enough", 3, "go on to the next bug after this many finds")
	flags.IntVar(&f.jobs, "jobs", runtime.NumCPU(), "how many processes share the work")
	flags.BoolVar(&f.directed, "directed", false, "try the directed plans alone")
	flags.StringVar(&f.write, "report", "",
		"write the results as a Markdown page to this `FILE`, with its pictures in a folder beside it")
	flags.StringVar(&f.plans, "plans", "",
		"if a directed plan does not show its bug, search for a new one and write it to this `FOLDER`")
	flags.StringVar(&f.corpus, "corpus", "",
		"choose half of the plans from those in this `FOLDER`, which senkei sim --corpus fills")
	flags.StringVar(&f.results, "results", "", "keep the results in this `FILE`, and skip the bugs that it already has")
	flags.DurationVar(&f.shrink, "shrink", time.Minute, "how long to look for each such plan")
	flags.BoolVar(&f.worker, "worker", false, "look for one bug in this process, and print the result as JSON")
	_ = flags.MarkHidden("worker") // fails only for an undefined flag
	return cmd
}

// search returns the search that the flags describe.
func (f *findFlags) search(seeds sweep.Range) campaignrunner.BugSearch {
	s := campaignrunner.BugSearch{
		First: seeds.First, Last: seeds.Last, DirectedOnly: f.directed, Enough: f.enough, Corpus: f.corpus,
	}
	if f.plans != "" {
		s.PlanTime = f.shrink
	}
	return s
}

// run starts a worker process for each bug, prints a line as each worker finishes, and then the summary.
func (f *findFlags) run(cmd *cobra.Command, all []bugs.Bug) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	outputs := campaignrunner.CatalogueOutputs{Report: f.write, Plans: f.plans}
	if err := outputs.Prepare(); err != nil {
		return err
	}

	pace := terminal.Pace{Began: time.Now()}
	results, err := campaignrunner.RunCatalogue(ctx, all, campaignrunner.CatalogueOptions{
		Args: cli.CommandLine(cmd), Jobs: f.jobs, ResultsFile: f.results,
		OnResult: func(finished int, bug bugs.Bug, r catalogue.Result) {
			fmt.Fprintf(cmd.ErrOrStderr(), "%d of %d%s: %s\n", finished, len(all), pace.Advance(len(all)-finished), r.Line(bug))
		},
	})
	if ctx.Err() != nil {
		fmt.Fprintf(out, "Interrupted after %d of %d bugs. With --results FILE, the same command continues from there.\n",
			campaignrunner.FinishedBugs(results), len(all))
		return cli.ExitStatus(cli.ExitUnknown)
	}
	if err != nil {
		return err
	}

	summary, status, err := outputs.Write(context.WithoutCancel(ctx), results)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, summary)
	return cli.ExitWith(status.ExitCode())
}
