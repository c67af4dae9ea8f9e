package main

import (
	"cmp"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"senkei/harness/campaign"
	"senkei/harness/simulation"
	"senkei/internal/base/usage"
	"senkei/internal/batch/campaignrunner"
	"senkei/internal/run/fingerprint"
)

// campaignCommand returns "senkei campaign". A campaign is a YAML file that describes many tests. It is split
// into shards, each of which has its own result, so that several machines can share the work and an
// interrupted campaign can continue. Package campaign defines the shards and merges their results.
//
// This file holds the subcommand run. The others are in the files campaign_*.go.
func campaignCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "campaign",
		Short: "Run many tests from a file in shards, on one or more machines, and combine the results",
		Args:  usageArgs(cobra.NoArgs),
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		withJUnit(campaignRunCommand()), campaignManifestCommand(), campaignAttachCommand(), campaignShardCommand(),
		withJUnit(campaignMergeCommand()), campaignShowCommand(), campaignWallCommand(), campaignPrepareCommand(),
	)
	return cmd
}

// campaignFlags are the flags of "senkei campaign run".
type campaignFlags struct {
	podFlags
	share, dir, on string
	jobs           int
}

// onKubernetes is the only value that the --on flag accepts. Without the flag, the campaign runs on this machine.
const onKubernetes = "kubernetes"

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
		Args: usageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.CheckRange("--jobs", f.jobs, 1, 256); err != nil {
				return err
			}
			if f.on != "" && f.on != onKubernetes {
				return usage.Errorf("--on %q: choose %s, or leave it out to run the campaign here", f.on, onKubernetes)
			}
			if f.on == onKubernetes && !hasKubernetes {
				return rerunWithKubernetes(cmd, args[0])
			}
			c, err := readCampaign(args[0])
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

// run runs the shards that --shard selects, on this machine or on Kubernetes. It then merges the results into
// result.json and prints a summary.
//
// A shard is skipped if it has a saved result from the same campaign and the same Senkei version. On this machine,
// the shard's inputs, such as the binaries, must be unchanged too (see fingerprint.OfShard).
func (f *campaignFlags) run(cmd *cobra.Command, c campaign.Campaign) error {
	share, ok := campaign.ParseShare(f.share)
	if !ok {
		return usage.Errorf("--shard %q: write two numbers such as 3/8, the first 1 to the second", f.share)
	}
	dir := campaignrunner.Dir(f.dir)
	if dir == "" {
		dir = campaignrunner.DefaultDir(c)
	}
	if err := dir.Create(c); err != nil {
		return err
	}
	selected := slices.DeleteFunc(c.Shards(), func(s campaign.Shard) bool { return !share.Has(s.Number) })
	progress := newCampaignProgress(cmd.ErrOrStderr(), len(selected))
	work := f.runLocally
	if f.on == onKubernetes {
		work = f.runOnPods
	}
	all, failure := work(cmd, c, dir, selected, progress)
	progress.stop()
	out := cmd.OutOrStdout()
	interrupted := failure != nil && cmd.Context().Err() != nil
	if interrupted && f.on == onKubernetes {
		printLine(out, "The Job continues. To end it: kubectl delete job %s", campaign.JobName(c))
	}
	if failure != nil && !interrupted && len(all) == 0 {
		return failure
	}
	merged, err := campaign.Merge(append(all, campaign.NewResult(c, version))...)
	if err != nil {
		return err
	}
	t := merged.TallyGiven(knownFailures(cmd), len(selected)-len(merged.Done))
	if failure == nil {
		failure = dir.Write(campaignrunner.ResultFile, merged)
	}
	savedAs := ""
	if failure == nil {
		savedAs = filepath.Join(string(dir), campaignrunner.ResultFile)
	}
	if interrupted {
		t.AddGap("the campaign was interrupted. To continue, repeat the command.")
		failure = nil
	}
	return cmp.Or(t.Abort(failure), reportCampaign(cmd, merged, t, savedAs))
}

// runLocally runs the shards on this machine, and returns the result of each.
func (f *campaignFlags) runLocally(
	cmd *cobra.Command, c campaign.Campaign, dir campaignrunner.Dir, selected []campaign.Shard, progress *campaignProgress,
) (all []campaign.Result, err error) {
	limits := defaultLimits()
	runner := &campaignrunner.Runner{
		Campaign: c, Dir: dir, Jobs: f.jobs, Version: version,
		PlanOptions:  simulation.Options{Limits: limits.checker(), CheckTime: limits.time},
		FindWorkload: usage.FindWorkload,
		Fingerprint:  fingerprint.OfShard,
		OnSweep:      progress.followSweep,
		OnResult:     progress.addResult,
	}
	if c.Runs != nil {
		runner.MatrixOptions, err = campaignrunner.MatrixOptions(c.Runs.Matrix)
		if err != nil {
			return nil, err
		}
	}
	return runner.Run(cmd.Context(), selected)
}
