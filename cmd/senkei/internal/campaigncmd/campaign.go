// Package campaigncmd implements the commands that run batches of tests and show their results: campaign, matrix,
// bugs and serve.
package campaigncmd

import (
	"cmp"
	"runtime"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
)

// Campaign returns "senkei campaign". A campaign is a YAML file that describes many tests. It is split
// into shards, each of which has its own result, so that several machines can share the work and an
// interrupted campaign can continue. Package campaign defines the shards and merges their results.
//
// This file holds the subcommand run. The others are in the files campaign_*.go.
func Campaign() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "campaign",
		Short: "Run many tests from a file in shards, on one or more machines, and combine the results",
		Args:  cli.UsageArgs(cobra.NoArgs),
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		cli.WithJUnit(campaignRunCommand()), campaignManifestCommand(), campaignAttachCommand(), campaignShardCommand(),
		cli.WithJUnit(campaignMergeCommand()), campaignShowCommand(), campaignWallCommand(), campaignPrepareCommand(),
	)
	return cmd
}

// campaignFlags are the flags of "senkei campaign run".
type campaignFlags struct {
	podFlags
	share, dir, on string
	jobs           int
}

func campaignRunCommand() *cobra.Command {
	var f campaignFlags
	cmd := &cobra.Command{
		Use:   "run FILE",
		Short: "Run a campaign, or a share of it",
		Long: `Run the shards of a campaign one after the other. Their results are kept in a folder, so the same
command continues after an interruption. With --shard 3/8 only every eighth shard runs, starting
with the third: eight machines can share a campaign this way, and senkei campaign merge combines
their results. The exit code is 1 if something was found, 2 if something
is unknown or the canary was not found.

With --on kubernetes the pods of a Job run the shards, in the cluster and the namespace that kubectl
uses. If you interrupt the command, the Job continues, and the same command finds it again.`,
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.CheckRange("--jobs", f.jobs, 1, 256); err != nil {
				return err
			}
			if f.on != "" && f.on != cli.OnKubernetes {
				return usage.Errorf("--on %q: choose %s, or leave it out to run the campaign here", f.on, cli.OnKubernetes)
			}
			if f.on == cli.OnKubernetes && !HasKubernetes {
				return rerunWithKubernetes(cmd, args[0])
			}
			c, err := campaignrunner.ReadCampaign(args[0])
			if err != nil {
				return err
			}
			return f.run(cmd, c)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.share, "shard", "1/1", "which share of the shards to run, such as 3/8")
	flags.StringVar(&f.dir, "results", "",
		"the folder to keep the results in (default store/campaigns/NAME; after the file was edited, an ID is added)")
	flags.IntVar(&f.jobs, "jobs", runtime.NumCPU(), "how many processes of this machine share a shard")
	flags.StringVar(&f.on, "on", "", "where to run the shards: kubernetes, or here")
	f.add(flags)
	return cmd
}

// run runs the shards that --shard selects, on this machine or on Kubernetes, and prints the verdict on them.
func (f *campaignFlags) run(cmd *cobra.Command, c campaign.Campaign) error {
	share, ok := campaign.ParseShare(f.share)
	if !ok {
		return usage.Errorf("--shard %q: write two numbers such as 3/8, the first 1 to the second", f.share)
	}
	session, err := campaignrunner.NewSession(c, cli.CampaignVersion, campaignrunner.Dir(f.dir), share)
	if err != nil {
		return err
	}

	progress := newCampaignProgress(cmd.ErrOrStderr(), len(session.Shards))
	work := f.runLocally
	if f.on == cli.OnKubernetes {
		work = f.runOnPods
	}
	results, failure := work(cmd, session, progress)
	progress.stop()
	if failure != nil && cmd.Context().Err() != nil && f.on == cli.OnKubernetes {
		terminal.PrintLine(cmd.OutOrStdout(), "The Job continues. To end it: kubectl delete job %s", campaign.JobName(c))
	}

	conclusion, err := session.Conclude(cmd.Context(), results, failure, cli.KnownFailures(cmd))
	if conclusion == nil {
		return err
	}
	return cmp.Or(err, reportCampaign(cmd, conclusion.Result, conclusion.Tally, conclusion.SavedAs))
}

// runLocally runs the session's shards on this machine, and returns the result of each.
func (f *campaignFlags) runLocally(
	cmd *cobra.Command, s campaignrunner.Session, progress *campaignProgress,
) ([]campaign.Result, error) {
	limits := cli.DefaultLimits()
	plans := simulation.Options{Limits: limits.Checker(), CheckTime: limits.Time}
	runner, err := campaignrunner.NewRunner(s.Campaign, s.Dir, s.Version, f.jobs, plans)
	if err != nil {
		return nil, err
	}

	runner.OnSweep, runner.OnResult = progress.followSweep, progress.addResult
	return runner.Run(cmd.Context(), s.Shards)
}
