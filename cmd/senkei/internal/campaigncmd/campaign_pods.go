package campaigncmd

import (
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/run/usage"
)

// This file holds the subcommands that run a campaign on Kubernetes. manifest prints the Job, attach
// follows a running Job, and each pod runs "shard". Code that needs the Kubernetes libraries belongs in
// kubernetes.go, which is built only with the tag kubernetes.

// podFlags configure the pods of a campaign.
type podFlags struct {
	image, claim, cpu, memory string
	pods                      int
}

func (f *podFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.image, "image", campaign.PodImage,
		"what the pods run; in a checkout of Senkei, make image-farm builds it")
	flags.IntVar(&f.pods, "pods", 10, "how many pods run at the same time")
	flags.StringVar(&f.cpu, "pod-cpu", "1", "how many processors a pod gets")
	flags.StringVar(&f.memory, "pod-memory", "1Gi", "how much memory a pod gets")
	flags.StringVar(&f.claim, "claim", "",
		"a volume claim that keeps failed runs and their reports; without one they are deleted with their pods")
}

func campaignManifestCommand() *cobra.Command {
	var f podFlags
	cmd := &cobra.Command{
		Use:   "manifest FILE",
		Short: "Print a campaign as a Job of Kubernetes, for kubectl apply -f -",
		Args:  cli.UsageArgs(cobra.ExactArgs(1)),
		RunE:  func(cmd *cobra.Command, args []string) error { return f.manifest(cmd, args[0]) },
	}
	f.add(cmd.Flags())
	return cmd
}

func campaignAttachCommand() *cobra.Command {
	f := campaignFlags{on: cli.OnKubernetes, share: "1/1"}
	cmd := &cobra.Command{
		Use:   "attach JOB",
		Short: "Follow a campaign that runs on Kubernetes, from any machine",
		Args:  cli.UsageArgs(cobra.ExactArgs(1)),
		RunE:  func(cmd *cobra.Command, args []string) error { return f.attach(cmd, args[0]) },
	}
	f.add(cmd.Flags())
	cmd.Flags().StringVar(&f.dir, "results", "", "the folder to keep the results in (default store/campaigns/NAME)")
	return cmd
}

// campaignShardCommand returns the hidden command "senkei campaign shard". Each pod of a campaign's
// Kubernetes Job runs it, to test one shard of the campaign.
func campaignShardCommand() *cobra.Command {
	var f campaignFlags
	cmd := &cobra.Command{
		Use:    "shard NUMBERS",
		Hidden: true,
		Short:  "Run the shard of this pod, and print its result to the log",
		Args:   cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			numbers, err := campaign.ParseNumbers(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			i, err := strconv.Atoi(os.Getenv(campaign.IndexVariable))
			if err != nil || i < 0 || i >= len(numbers) {
				return usage.Errorf("%s=%q: it is 0 to %d",
					campaign.IndexVariable, os.Getenv(campaign.IndexVariable), len(numbers)-1)
			}
			c, err := campaign.Read(strings.NewReader(os.Getenv(campaign.CampaignVariable)))
			if err != nil {
				return usage.Errorf("%s: %w", campaign.CampaignVariable, err)
			}
			err = f.runShard(cmd, c, numbers[i])
			if cmd.Context().Err() != nil {
				return cli.ExitStatus(cli.ExitFailed) // not a verdict, so that the shard is retried
			}
			return err
		},
	}
	cmd.Flags().StringVar(&f.dir, "out", campaign.PodFolder, "the folder to keep the result in")
	cmd.Flags().IntVar(&f.jobs, "jobs", runtime.NumCPU(), "how many processes share the shard")
	return cmd
}

func (f *campaignFlags) runShard(cmd *cobra.Command, c campaign.Campaign, number int) error {
	all, dir := c.Shards(), campaignrunner.Dir(f.dir)
	if number > len(all) {
		return usage.Errorf("the campaign has %d shards, and none is number %d", len(all), number)
	}
	if err := dir.Create(c); err != nil {
		return err
	}
	session := campaignrunner.Session{Campaign: c, Version: cli.CampaignVersion, Dir: dir, Shards: all[number-1 : number]}
	done, err := f.runLocally(cmd, session, &campaignProgress{}) // a pod shows no progress
	if err != nil {
		return err
	}
	if err := campaign.WriteFrame(terminal.WithoutEscaping(cmd.OutOrStdout()), done[0]); err != nil {
		return err
	}
	return cli.ExitWith(done[0].Tally(nil, 0).ExitCode())
}
