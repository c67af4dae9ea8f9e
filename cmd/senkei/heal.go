package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
)

// healCommand returns "senkei heal", which removes the containers, processes and mounts that earlier runs left behind.
// Package runcommand does the work.
func healCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "heal [RUN...]",
		Short: "Remove what crashed runs left behind: containers, networks, volumes, processes, mounts",
		Long: `Remove the containers, networks, volumes, processes, mounts and temporary files that runs left
behind when their senkei ended. Runs that are still going are left alone, and so are runs that were started
on another machine or in another container, unless you name them. Faults that a description defines are
healed first, with the commands that their run recorded.

RUN is a run's folder, or the name that its containers and temporary folders have.`,
		Args: cli.UsageArgs(cobra.ArbitraryArgs),
		RunE: func(cmd *cobra.Command, runs []string) error {
			out := cmd.OutOrStdout()
			judge, err := runcommand.HealScope(runs)
			if err != nil {
				return err
			}

			removed, err := runcommand.Heal(cmd.Context(), out, judge)
			fmt.Fprintf(out, "%s removed\n", textfmt.Count(removed, "thing"))
			printSparedRuns(out, judge.Spared())
			if err == nil && len(runs) > 0 && removed+len(judge.Spared()) == 0 {
				terminal.PrintLine(out, "Found nothing that %s left behind. To remove what all ended runs left: senkei heal",
					strings.Join(runs, " or "))
			}
			return err
		},
	}
}

// printSparedRuns lists the runs that "senkei heal" left alone, with the reasons. It also prints a command to
// remove the doubtful ones, which are not known to be still running.
func printSparedRuns(out io.Writer, spared []owner.Spared) {
	var doubtful []string
	for _, s := range spared {
		terminal.PrintLine(out, "Left alone: run %s: %v", s.Run, s.Why)
		if !errors.Is(s.Why, owner.ErrRuns) {
			doubtful = append(doubtful, s.Run)
		}
	}
	if len(doubtful) > 0 {
		terminal.PrintLine(out, "To remove them anyway, if you no longer need them: %s", cmdline.Senkei("heal").Args(doubtful...))
	}
}
