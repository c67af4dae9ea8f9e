package campaigncmd

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/output"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
	"senkei/node/bugs"
)

// This file implements three subcommands of "senkei campaign". "merge" combines result files, show prints
// them, and "prepare" builds the binary for a campaign with injected bugs.

func campaignMergeCommand() *cobra.Command {
	var out, corpus string
	cmd := &cobra.Command{
		Use:   "merge RESULT...",
		Short: "Combine results of one campaign",
		Long: `Combine results of one campaign, in any order. A shard counts once, even if several results have it. If
a RESULT is a folder, all its .json files are read. The exit code is 1 if something was found, and 2 if
something is unknown or missing, or the canary was not found.`,
		Args: cli.UsageArgs(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			output := output.File{Flag: "-o", Path: out, Mark: campaignrunner.ResultMark}
			if err := output.Validate(); err != nil {
				return usage.Wrap(err)
			}
			all, err := campaignrunner.ReadResults(args)
			if err != nil {
				return err
			}
			whole, err := campaign.Merge(all...)
			if err != nil {
				return usage.Wrap(err)
			}
			if err := output.Write(cmd.Context(), whole.Write); err != nil {
				return err
			}
			if err := campaignrunner.WriteCorpus(corpus, whole); err != nil {
				return err
			}
			return reportCampaign(cmd, whole, campaignrunner.TallyAll(whole, cli.KnownFailures(cmd)), "")
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "", "write the combined result to this file")
	cmd.Flags().StringVar(&corpus, "corpus", "",
		"also write the shrunk plans that were found without a bug to this `FOLDER`, "+
			"for the corpus of the next campaign")
	return cmd
}

func campaignShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show RESULT [EARLIER...]",
		Short: "Summarize a result, and list the failures that are new, known, gone or back since EARLIER ones",
		Args:  cli.UsageArgs(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			now, err := campaignrunner.ReadResult(args[0])
			if err != nil {
				return err
			}
			var earlier []campaign.Summary
			for _, path := range args[1:] {
				r, err := campaignrunner.ReadResult(path)
				if err != nil {
					return err
				}
				earlier = append(earlier, r.Summary())
			}
			campaign.ByTime(earlier)
			return reportCampaign(cmd, now, campaignrunner.TallyAll(now, cli.KnownFailures(cmd)), "", earlier...)
		},
	}
}

func campaignPrepareCommand() *cobra.Command {
	dir, linux := "bin", false
	cmd := &cobra.Command{
		Use:   "prepare FILE",
		Short: "Build a senkei with the bugs of a campaign, for machines without Go",
		Args:  cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := campaignrunner.ReadCampaign(args[0])
			if err != nil || len(c.Bugs()) == 0 {
				return err
			}
			path := filepath.Join(dir, binaries.Host.FileName(binaries.PreparedName))
			on := binaries.Host
			if linux {
				on.OS, path = "linux", filepath.Join(dir, binaries.PreparedName)
			}
			if err := binaries.Build(cmd.Context(), bugs.Every, "senkei", path, on); err != nil {
				return err
			}
			terminal.PrintLine(cmd.OutOrStdout(), "%s", path)
			return nil
		},
	}
	cmd.Flags().StringVarP(&dir, "output", "o", dir, "the `FOLDER` to write it to, next to senkei")
	cmd.Flags().BoolVar(&linux, "linux", false, "build it for Linux, to put it into an image")
	return cmd
}
