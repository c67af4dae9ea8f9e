package main

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/record"
	"senkei/internal/run/binaries"
)

// demoCommand returns "senkei demo", which is "senkei run" with other defaults.
func demoCommand() *cobra.Command {
	cmd := runCommand()
	cmd.Use = "demo"
	cmd.Short = "Run the reference store with a built-in bug, and see it found"
	cmd.Long = `The bug lets a leader answer reads without asking whether it still leads. The demo cuts the
leader off until a client reads a stale value, and exits with 1 like every run that finds a
violation. It needs Go 1.26, which builds the faulty node.`
	cmd.Args = cli.UsageArgs(cobra.NoArgs)
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		flag.Hidden = !slices.Contains([]string{"runtime", "seed", "results", "verbose", "json"}, flag.Name)
	})
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := setDemoDefaults(cmd.Flags()); err != nil {
			return err
		}
		return run(cmd, args)
	}
	return cmd
}

func setDemoDefaults(flags *pflag.FlagSet) error {
	root, err := binaries.SourceRoot()
	if err != nil {
		return err
	}
	defaults := map[string]string{
		"bug":        "read-without-round",
		"schedule":   filepath.Join(root, "docs", "demo.yaml"),
		"time":       "1m",
		"fail-fast":  "true",
		"discard":    "true",
		"reads":      "0.8",
		"clients":    "20",
		"op-timeout": "500ms",
	}
	if flags.Lookup("runtime").Value.String() == record.MachineSim {
		delete(defaults, "fail-fast") // a simulation cannot stop early
		delete(defaults, "discard")
	}
	for name, value := range defaults {
		if flags.Changed(name) {
			continue
		}
		if err := flags.Set(name, value); err != nil {
			return err
		}
	}
	return nil
}
