// Package coursecmd implements the commands of the Raft course: play, lab and explore.
package coursecmd

import (
	"cmp"
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/course/play"
	"senkei/internal/course/player"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
	"senkei/machine/program"
)

// This file implements "senkei play". The "player" is a single HTML page that simulates a Raft cluster in the
// browser, using the reference node's own code. Package player provides that page, and this file serves it on a
// loopback address.

// Play returns the command "senkei play".
func Play() *cobra.Command {
	var bug, listen, node string
	cmd := &cobra.Command{
		Use:   "play [FAILURE]",
		Short: "Play with Raft in a browser: watch the node's own code, and break it",
		Long: `Serve the player: five servers that run the node's own code on virtual time, in the browser.
You can watch messages, logs and terms, kill servers, cut links and go back in time, and you see which
rule was violated. With a failure.json it opens that run. Nothing leaves this machine.

With --node the servers run a program of yours, as in senkei sim. A failure.json from one does the same.

An installed senkei includes the page. Otherwise it is the senkei-play.html next to this senkei, which ` + "`make play`" + `
writes. If there is none, or it lacks the bug that you ask for, one is built from the source tree.`,
		Args: cli.UsageArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			saved, command, err := readSavedRun(args)
			if err != nil {
				return err
			}
			if saved != nil {
				bug = cmp.Or(bug, saved.Bug)
			}
			node = cmp.Or(node, command)
			if node != "" {
				if bug != "" {
					return usage.Errorf("--bug is for the reference store: leave out --node")
				}
				return playUserNode(cmd, listen, node, saved)
			}
			text, err := player.FindPage(cmd.Context(), bug, embeddedPage)
			if err != nil {
				return err
			}
			return servePlayer(cmd, listen, bug, saved, player.PageHandler(text))
		},
	}
	cmd.Flags().StringVar(&bug, "bug", "", "give the nodes the built-in bug `NAME`; senkei bugs lists them")
	cmd.Flags().StringVar(&node, "node", "",
		"run nodes of your own: `COMMAND` starts a program that reads events and answers them")
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0",
		"`ADDRESS` of this machine to serve on; port 0 picks a free port")
	return cmd
}

// readSavedRun returns the failed simulation that is recorded in the failure.json at args[0], or nil if args
// is empty. command is the command line of the user's node program, if the simulation ran one.
func readSavedRun(args []string) (saved *play.Saved, command string, err error) {
	if len(args) == 0 {
		return nil, "", nil
	}
	f, err := usage.ReadFile(args[0], "a failure.json", simulation.ReadFailure)
	if err != nil {
		return nil, "", err
	}
	return &play.Saved{Bug: f.Bug, Plan: f.Plan}, f.Node, nil
}

// servePlayer serves the player until the context ends. It prints an address that opens the player with the given bug
// and saved run.
func servePlayer(cmd *cobra.Command, address, bug string, saved *play.Saved, pages http.Handler) error {
	fragment, err := player.Fragment(bug, saved)
	if err != nil {
		return err
	}
	return cli.ServeOnLoopback(cmd, address, fragment, pages)
}

// playUserNode implements "senkei play --node".
func playUserNode(cmd *cobra.Command, address, command string, saved *play.Saved) error {
	command, err := program.ExportCredentials(command) // a saved session has the command
	if err != nil {
		return usage.Errorf("--node: %w", err)
	}
	host, err := program.New(command)
	if err != nil {
		return usage.Errorf("--node: %w", err)
	}
	defer host.Close()
	defer context.AfterFunc(cmd.Context(), host.Interrupt)() // kill the program on Ctrl-C, in case it hangs
	host.Said = cmd.ErrOrStderr()
	if err := host.Try(); err != nil {
		return usage.Errorf("--node: %w", err)
	}

	pages, err := player.UserNodeHandler(play.Node{New: host.Node, Command: command}, cli.Version)
	if err != nil {
		return err
	}
	return servePlayer(cmd, address, "", saved, pages)
}
