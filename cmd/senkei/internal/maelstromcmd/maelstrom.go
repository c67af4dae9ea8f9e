// Package maelstromcmd implements the commands that run a node program which speaks JSON on its standard input and
// output: maelstrom and host.
package maelstromcmd

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/campaigncmd"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/help"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom"
	"senkei/internal/maelstrom/protocol"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
)

// This file implements "senkei maelstrom", which tests programs that were written for Jepsen's Maelstrom.
// Package maelstrom runs and checks the test. The flags, which follow Maelstrom's own, are in
// flags.go.

// Maelstrom returns the command "senkei maelstrom".
func Maelstrom() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "maelstrom",
		Short: "Test a program that was written for Maelstrom, with Maelstrom's flags",
		Long: `Test a program that speaks Maelstrom's protocol on its standard input and output, such as a solution to
a Gossip Glomers challenge. A link named maelstrom to this binary runs this command.`,
		Args: help.RejectUnknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(maelstromTestCommand(), maelstromServeCommand())
	return cmd
}

// maelstromServeCommand returns "senkei maelstrom serve". It is "senkei serve", but also accepts Maelstrom's
// --host and --port.
func maelstromServeCommand() *cobra.Command {
	cmd := campaigncmd.Serve()
	host := cmd.Flags().StringP("host", "b", "127.0.0.1", "the `ADDRESS` of this machine to serve on")
	port := cmd.Flags().IntP("port", "p", 8080, "the port to serve on; 0 picks a free one")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("listen") {
			return nil
		}
		if *host == "localhost" {
			*host = "127.0.0.1"
		}
		return cmd.Flags().Set("listen", net.JoinHostPort(*host, strconv.Itoa(*port)))
	}
	return cmd
}

func maelstromTestCommand() *cobra.Command {
	var f maelstromFlags
	cmd := &cobra.Command{
		Use:   "test -w WORKLOAD --bin PROGRAM [-- ARGUMENT...]",
		Short: "Start some copies of a program, send them requests, and check their answers",
		RunE: func(cmd *cobra.Command, args []string) error {
			t, settings, err := f.resolve(args)
			if err != nil {
				return err
			}
			warnOfPastedDashes(cmd, args)
			if !cmd.Flags().Changed("seed") {
				if f.seed, err = runsetup.DefaultSeed(); err != nil {
					return err
				}
			}
			for range f.testCount {
				if err := f.run(cmd, t, settings); err != nil {
					return err
				}
				f.seed++
			}
			return nil
		},
	}
	f.add(cmd)
	return cmd
}

// warnOfPastedDashes warns of each argument that would be a flag if it began with hyphens. Web pages and word
// processors turn those into other dashes. Arguments after "--" are meant for the node, and get no warning.
func warnOfPastedDashes(cmd *cobra.Command, args []string) {
	if end := cmd.ArgsLenAtDash(); end >= 0 {
		args = args[:end]
	}
	isDash := func(r rune) bool { return unicode.Is(unicode.Dash, r) }
	for _, arg := range args {
		if name := strings.TrimLeftFunc(arg, isDash); name != arg && name != "" {
			terminal.PrintLine(cmd.ErrOrStderr(), "Warning: %q looks like a flag, but begins with a dash that is no hyphen. "+
				"It has no effect on the test, and is given to the node. Type the flag again.", arg)
		}
	}
}

// run executes one test, from starting the nodes to printing the verdict.
func (f *maelstromFlags) run(cmd *cobra.Command, t harness.Test, settings maelstrom.Settings) error {
	ctx, out := cmd.Context(), cli.TextOutput(cmd)
	t.Seed, t.Version, t.Replay = f.seed, cli.Version, f.commandLine(cmd, settings.Args)

	run := runcommand.Maelstrom{Test: t, Settings: settings, ScheduleFile: f.schedule}
	schedule, dir, err := run.Prepare(ctx, f.store, out)
	if err != nil {
		return err
	}
	t = run.Test
	terminal.PrintLine(out, "Senkei: %d × %s, workload %s with %s for %v, %s, seed %d", len(t.Nodes), t.System, t.Workload,
		textfmt.Count(t.Clients, "client"), time.Duration(t.Time), cmp.Or(strings.Join(t.Nemesis, ", "), "no faults"), t.Seed)
	terminal.PrintLine(out, "Recording to %s", dir)

	meter := terminal.NewRunProgress(out, t)
	err = maelstrom.Run(ctx, t, settings, schedule, dir, f.hooks(meter))
	meter.Erase()

	// If a node failed, that is the outcome. The history so far is checked only so that the run has a report.
	if errors.As(err, new(maelstrom.NodeError)) {
		_, _ = cli.CheckAfterRun(cmd, dir, f.limits)
		return fmt.Errorf("%w\nThe logs of all nodes are in %s", err, dir.NodeLogs())
	}
	if err != nil {
		return err
	}

	result, err := cli.CheckAfterRun(cmd, dir, f.limits)
	if err != nil {
		return err
	}
	return cli.PrintResult(cmd, result, f.json)
}

// hooks returns callbacks that show the run's progress on meter. They also print the nodes' log lines and
// messages, if the --log-* flags ask for them.
func (f *maelstromFlags) hooks(meter *terminal.RunProgress) maelstrom.Hooks {
	var mu sync.Mutex
	show := func(format string, args ...any) {
		mu.Lock()
		defer mu.Unlock()
		meter.PrintPermanent(textfmt.Escape(fmt.Sprintf(format, args...)))
	}
	hooks := maelstrom.Hooks{Progress: func(s runner.Snapshot) {
		mu.Lock()
		defer mu.Unlock()
		meter.Show(s)
	}}
	if f.logStderr {
		hooks.OnLog = func(n history.NodeID, line string) { show("%s: %s", n, line) }
	}
	if f.logSend {
		hooks.OnSend = func(m protocol.Message) { show("send %s > %s %s", m.Src, m.Dest, m.Body) }
	}
	if f.logReceive {
		hooks.OnReceive = func(m protocol.Message) { show("recv %s > %s %s", m.Src, m.Dest, m.Body) }
	}
	return hooks
}
