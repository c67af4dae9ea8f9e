package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/help"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/cluster/live"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/setupcheck"
)

// systemCommand returns "senkei system", whose subcommands work with store descriptions.
func systemCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "system", Short: "Write and check the description of a store", Args: help.RejectUnknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(systemNewCommand(), systemCheckCommand(),
		&cobra.Command{
			Use: "show NAME", Short: "Print the built-in description of a store, as a starting point",
			Args: cli.UsageArgs(cobra.ExactArgs(1)),
			RunE: func(cmd *cobra.Command, args []string) error {
				text, err := known.Source(filepath.Base(args[0]))
				if err != nil {
					return usage.Errorf("unknown store %q; senkei systems lists the known ones, "+
						"and all but node have a description", args[0])
				}
				_, err = terminal.AsCode(cmd.OutOrStdout()).Write(text)
				return err
			},
		},
		&cobra.Command{
			Use: "schema", Short: "Print the JSON schema of descriptions, for editors", Args: cli.UsageArgs(cobra.NoArgs),
			RunE: func(cmd *cobra.Command, _ []string) error {
				_, err := terminal.AsCode(cmd.OutOrStdout()).Write(description.Schema())
				return err
			},
		})
	return cmd
}

func systemCheckCommand() *cobra.Command {
	var o runsetup.Options
	cmd := &cobra.Command{
		Use: "check FILE", Short: "Start a described store, and check that each of its answers is understood",
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return checkSystem(cmd, o, args[0]) },
	}
	runcommand.AddRuntimeFlag(cmd.Flags(), &o.Runtime, runtimes.Auto, "where the node runs: "+runtimes.Choices())
	cmd.Flags().StringArrayVar(&o.Set, "set", nil, runcommand.SetUsage)
	cmd.Flags().StringArrayVar(&o.Binaries, "binary", nil,
		"start a process from a local executable, as `NAME=PATH`; may be given several times")
	cmd.Flags().Bool("verbose", false, "print every request and answer")
	runcommand.AddComposeFlags(cmd.Flags(), &o)
	return cmd
}

// checkSystem implements "senkei system check". It starts a small cluster from the named description, sends
// it requests, and checks that the description interprets the store's replies correctly. The exit code is
// cli.ExitInvalid if the description has mistakes, or the store seems to have a bug.
func checkSystem(cmd *cobra.Command, o runsetup.Options, name string) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	o.System = name
	sys, err := o.ResolveSystem(ctx)
	if err != nil {
		return err
	}
	if sys.IsReference() {
		return usage.Errorf("%s has no description that could be checked", name)
	}
	rt, why, err := runtimes.Choose(ctx, sys, o.Runtime)
	if err != nil {
		return err
	}
	if err := cmp.Or(rt.CheckSupports(sys), rt.CheckReady(ctx, sys)); err != nil {
		return err
	}

	isBuilt := false
	starting := func() {
		isBuilt = true
		fmt.Fprintf(out, "%s on %s (%s)\n", sys.Name, cmdline.RuntimeName(rt.Name), why)
		cli.PrintServices(out, sys)
	}
	var found systems.ValidationFindings
	if rt.Name == record.GoSim {
		cli.PrintBuilding(cmd.ErrOrStderr(), sys)
		found, err = setupcheck.CheckSimulatedDescription(ctx, sys, name, o.Set, out, cli.IsVerbose(cmd), starting)
	} else {
		found, err = setupcheck.CheckDescription(ctx, sys, rt, out, cli.IsVerbose(cmd), starting)
	}

	// A description may pass on real nodes and fail in a simulation, or the other way round, as with fixed ports.
	suggestsSimulation := rt.Name != record.GoSim && len(o.Binaries) == 0 && runtimes.CanSimulate(ctx, sys)
	simulatedCheck := simulatedCheckCommand(name, o.Set)
	if err != nil {
		if suggestsSimulation && isBuilt && ctx.Err() == nil && !live.HasAdvice(err) {
			err = fmt.Errorf("%w\nIf its ports are fixed, give each node a simulated host: %s", err, simulatedCheck)
		}
		return err
	}

	if !found.IsEmpty() {
		printFindings(out, name, found)
		return cli.ExitStatus(cli.ExitInvalid)
	}
	fmt.Fprintf(out, "OK: %s fits the answers of the store\n", name)
	if suggestsSimulation {
		fmt.Fprintf(terminal.AsCode(out), "Before you simulate it, check that too: %s\n", simulatedCheck)
	}
	return nil
}

// simulatedCheckCommand returns the command line that checks a description in a simulation, with the values of --set.
func simulatedCheckCommand(name string, set []string) cmdline.Command {
	command := cmdline.Senkei("system check", name)
	for _, variable := range set {
		command = command.Flag("set", variable)
	}
	return command.Flag("runtime", cmdline.RuntimeName(record.GoSim))
}

// printFindings sums up the problems of the description with the given name.
func printFindings(out io.Writer, name string, found systems.ValidationFindings) {
	if len(found.Mistakes) > 0 {
		fmt.Fprintf(out, "WRONG: %s has %s\n", name, textfmt.Count(len(found.Mistakes), "mistake"))
		for _, one := range found.Mistakes {
			fmt.Fprintf(out, "  %s\n", one)
		}
	}
	if len(found.Suspicions) > 0 {
		fmt.Fprintf(out, "SUSPECT: the store may have a bug; each line names the other cause to rule out\n")
		for _, one := range found.Suspicions {
			fmt.Fprintf(out, "  %s\n", one)
		}
	}
}
