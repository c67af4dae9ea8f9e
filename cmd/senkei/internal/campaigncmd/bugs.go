package campaigncmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/usage"
	"senkei/internal/sim/catalogue"
	"senkei/internal/sim/simulation"
	"senkei/node/bugs"
)

// This file implements "senkei bugs" and "senkei bugs show", which print the catalogue of bugs that can be
// injected into the reference node. The bugs themselves are patches in node/bugs.

// Bugs returns the command "senkei bugs".
func Bugs() *cobra.Command {
	const short = "List the built-in bugs of the reference store"
	cmd := cli.ListCommand("bugs", short, func(_ context.Context, w io.Writer) error {
		all, err := bugs.All()
		if err != nil {
			return err
		}
		for _, layer := range bugs.Layers() {
			fmt.Fprintf(w, "%s\n", layer)
			for _, bug := range all {
				if bug.Layer == layer {
					fmt.Fprintf(w, "  %s\t%s\n", bug.Name, bug.Wrong)
				}
			}
		}
		return nil
	})
	cmd.AddCommand(bugsShowCommand(), bugsFindCommand())
	return cmd
}

func bugsShowCommand() *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Describe a bug: what is wrong, who had it, the diff, and how it is found",
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			bug, err := bugs.Get(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "%s (%s)\n\n", bug.Name, bug.Layer)
			for _, part := range [][2]string{
				{"Wrong", bug.Wrong}, {"Rule", bug.Rule}, {"Seen in", bug.SeenIn},
				{"Symptom", bug.Symptom}, {"Shown by", bug.Schedule}, {"Found by", bug.FoundBy},
			} {
				fmt.Fprintf(out, "%-9s %s\n", part[0]+":", part[1])
			}
			fmt.Fprintf(terminal.AsCode(out), "\n%s\n", strings.TrimSpace(bug.Diff))
			plan, err := catalogue.Directed(bug)
			if err != nil || plan == nil {
				return err
			}
			fmt.Fprintf(out, "\nHow to trigger it:\n")
			for _, sentence := range simulation.Story(plan.Plan) {
				fmt.Fprintf(out, "  %s\n", sentence)
			}
			fmt.Fprintf(out, "\nReproduce: %s\n", cmdline.Senkei("replay", bug.Name))
			return nil
		},
	}
}
