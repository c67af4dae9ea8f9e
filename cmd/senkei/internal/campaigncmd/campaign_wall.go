package campaigncmd

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/report"
	"senkei/internal/base/output"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/campaign/wall"
	"senkei/internal/course/player"
	"senkei/internal/run/usage"
)

// This file implements "senkei campaign wall", which writes one HTML page (the wall) with the findings of
// many campaign results. Package wall renders the page.

func campaignWallCommand() *cobra.Command {
	var out, address string
	cmd := &cobra.Command{
		Use:   "wall RESULT...",
		Short: "Write a page that shows the failures of any number of results over time",
		Long: `Write the results of any campaigns as one self-contained page. It shows new and known failures with
their shrunk plans, whether the canary was found, runs and processor time by week, how soon built-in
bugs were found, and which coverage marks were never reached. If a RESULT is a folder, all its .json
files are read.`,
		Args: cli.UsageArgs(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			output := output.File{Flag: "-o", Path: out, Mark: report.Mark}
			if err := output.Validate(); err != nil {
				return usage.Wrap(err)
			}
			all, err := campaignrunner.ReadResults(args)
			if err != nil {
				return err
			}
			links := func(g campaign.Group) []wall.Link { return player.FindingLinks(g, filepath.Dir(out), address) }
			if err := output.Write(cmd.Context(), wall.Wall{Results: all, Links: links}.Write); err != nil {
				return err
			}
			terminal.PrintLine(cmd.OutOrStdout(), "%s", out)
			return nil
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "wall.html", "write the page to this file")
	cmd.Flags().StringVar(&address, "player", player.PageFile,
		"the `ADDRESS` of the player, as make play writes it, relative to the page")
	return cmd
}
