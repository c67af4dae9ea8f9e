package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/harness/catalogue"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/node/bugs"
)

// This file defines the flags that "senkei run" shares with other commands, and fills in the flags that the user did
// not set.

// addSystemFlags adds the flags that select the system under test and its binaries.
func addSystemFlags(flags *pflag.FlagSet, o *runsetup.Options) {
	flags.StringVar(&o.System, "system", systems.Reference, "the store under test: "+systems.Choices())
	flags.StringArrayVar(&o.Set, "set", nil, setUsage)
	flags.StringArrayVar(&o.Binaries, "binary", nil,
		"start a process of the store from a local executable, as `NAME=PATH`; may be given several times")
	flags.StringArrayVar(&o.Upgrades, "upgrade", nil,
		"a second version of an executable, as `NAME=PATH`, for restart faults with version: new; "+
			"may be given several times")
	flags.BoolVar(&o.Pack, "pack", false,
		"run the store's binaries of this machine, with their shared libraries, in containers instead of an image")
	addComposeFlags(flags, o)
}

// setUsage is the help text of --set.
const setUsage = "replace the default of one of the description's vars, as `NAME=VALUE`; " +
	"NAME=env:VARIABLE takes a secret from the environment; may be given several times"

// addComposeFlags adds the flags that make the services of a compose file the nodes of a run.
func addComposeFlags(flags *pflag.FlagSet, o *runsetup.Options) {
	flags.StringArrayVar(&o.Compose, "compose", nil,
		"start the services of this compose `FILE`, or of the one in a folder; later files override earlier ones")
	flags.StringSliceVar(&o.ComposeNodes, "compose-nodes", nil,
		"the `SERVICES` that clients use, joined by commas (default: a guess from their names)")
	flags.IntVar(&o.ComposePort, "compose-port", 0, "the `NUMBER` of the nodes' client port inside their containers")
	flags.StringVar(&o.ComposeData, "compose-data", "",
		"the `FOLDER` in which a node keeps its data, inside its container; disk faults need it")
	flags.StringArrayVar(&o.ComposeAllow, "compose-allow", nil, composeAllowUsage)
}

const composeAllowUsage = "let services mount this `PATH` as written, although it is a socket, a system path or " +
	"writable; may be given several times"

// resolve chooses values for the flags that the user did not set, validates all flags, and returns the system under
// test. The values come from the system's description and, with --bug, from that bug's entry in the bug catalogue.
func (f *runFlags) resolve(cmd *cobra.Command) (systems.System, error) {
	flags := cmd.Flags()
	if f.Bug != "" {
		if err := f.applyBugDefaults(flags); err != nil {
			return systems.System{}, err
		}
	}
	sys, err := f.ResolveSystem(cmd.Context())
	if err != nil {
		return sys, err
	}
	explicit := runsetup.Explicit{
		NodeCount: flags.Changed("nodes"), OpTimeout: flags.Changed("op-timeout"), Nemesis: flags.Changed("nemesis"),
		Rate: flags.Changed("rate"),
	}
	if err := f.ApplyDefaults(sys, explicit); err != nil {
		return sys, err
	}
	if !flags.Changed("seed") {
		f.Seed = rand.Uint64N(1_000_000)
	}
	return sys, cmp.Or(f.Check(sys), f.limits.validate())
}

// applyBugDefaults sets the flags that the bug catalogue recommends for exposing the bug. Flags that the user has set
// are left unchanged.
func (f *runFlags) applyBugDefaults(flags *pflag.FlagSet) error {
	bug, err := bugs.Get(f.Bug)
	if err != nil {
		return usage.Errorf("--bug: %w", err)
	}
	given := map[string]bool{}
	flags.Visit(func(flag *pflag.Flag) { given[flag.Name] = true })
	if given["nemesis"] || given["schedule"] {
		given["profile"] = true // the user chose the faults, so skip the bug's --profile
	}
	for _, word := range strings.Fields(bug.Live) {
		name, value, _ := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		if given[name] {
			continue
		}
		if err := flags.Set(name, value); err != nil {
			return fmt.Errorf("the bug %s is shown with %s: %w", bug.Name, word, err)
		}
	}
	plan, err := catalogue.Directed(bug)
	if plan != nil && !flags.Changed("workload") {
		f.Workload = plan.Plan.Workload
	}
	return err
}

// replayCommandLine returns the command that repeats this run. On real nodes, the same seed gives the same
// fault schedule, but the operations interleave differently.
func replayCommandLine(cmd *cobra.Command) string {
	command := cmdline.Senkei("")
	for _, word := range commandLine(cmd) {
		if name, _, _ := strings.Cut(word, "="); !slices.Contains([]string{
			"--store", "--json", "--discard", "--check-time", "--memory",
		}, name) {
			command = command.Args(word)
		}
	}
	return command.String()
}
