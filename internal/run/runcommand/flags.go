package runcommand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"senkei/checker/isolation"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sim/catalogue"
	"senkei/nemesis/scenes"
	"senkei/node/bugs"
)

// AddFlags defines the flags that set up a run, and sets o to their defaults.
func AddFlags(flags *pflag.FlagSet, o *runsetup.Options) {
	AddSystemFlags(flags, o)
	AddRuntimeFlag(flags, &o.Runtime, runtimes.Auto, "where the nodes run: "+runtimes.Choices())
	flags.BoolVar(&o.WholeProgram, "whole-program", false,
		"with --runtime sim, simulate the reference store's whole Go program, not only its state machines")
	flags.IntVar(&o.NodeCount, "nodes", 5,
		"how many nodes, 1 to 9; a described store has its own number, or 3")
	flags.IntVar(&o.Clients, "clients", runsetup.DefaultClients, "how many clients run at the same time")
	flags.DurationVar((*time.Duration)(&o.Time), "time", runsetup.DefaultTime,
		"how long the clients run; without this flag, a run goes on for up to 3m to finish the default scenes")
	flags.Float64Var(&o.Rate, "rate", 0,
		"operations to start per second, whether or not earlier ones were answered; "+
			"0 lets each client wait for its answer (default for simulated Go programs: 50)")
	flags.StringVar(&o.Workload, "workload", "register", "what clients do: `NAME` is one that senkei workloads lists")
	flags.IntVar(&o.Keys, "keys", runsetup.DefaultKeys,
		"how many keys are in use at the same time; the clients are spread over them")
	flags.IntVar(&o.OpsPerKey, "ops-per-key", runsetup.DefaultOpsPerKey,
		"how many operations a key takes before a new one replaces it")
	flags.Float64Var(&o.Skew, "skew", 0,
		"how unevenly the keys are used: the n-th key's share of clients is 1/n^skew")
	flags.Float64Var(&o.Reads, "reads", 0,
		"the share of operations that only read, such as 0.9; 0 leaves it to the workload")
	flags.IntVar(&o.ValueBytes, "value-bytes", 0, "minimum length of values, where the workload chooses them")
	flags.IntVar(&o.TxnLength, "txn-length", 0,
		"maximum number of operations in a transaction; 0 leaves it to the workload")
	flags.StringVar(&o.Isolation, "isolation", "",
		"isolation that transactions request, such as repeatable-read (default: the first in its description)")
	flags.StringVar((*string)(&o.Level), "level", "",
		"check transactions against this isolation `LEVEL`: "+
			textfmt.JoinNames(isolation.Levels, func(l isolation.Level) string {
				return string(l)
			})+" (default: what the store promises, or strict-serializable)")
	flags.StringSliceVar(&o.Nemesis, "nemesis", []string{"kill", "pause", "partition"},
		"inject these `KINDS` of fault at random times, or none; senkei faults lists the kinds. "+
			"This replaces the default scenes, which a run of 15s or more has")
	flags.StringVar(&o.Profile, "profile", "",
		"choose the faults from the profile `NAME` instead of --nemesis: "+textfmt.JoinNames(scenes.Mixes(), mixName)+
			"; or from a scene that senkei faults lists")
	AddSkipFlag(flags, o)
	AddDiskFlag(flags, &o.Disk)
	flags.StringVar(&o.ScheduleFile, "schedule", "",
		"a YAML `FILE` that says which fault happens when, instead of letting the seed choose")
	flags.StringArrayVar(&o.NodeArgs, "node-arg", nil,
		"a flag for every node, such as --node-arg=--snapshot-margin=100; may be given several times")
	flags.StringVar(&o.Bug, "bug", "",
		"run the reference store with the built-in bug `NAME` (see senkei bugs), and choose the other settings so that it shows")
	flags.Uint64Var(&o.Seed, "seed", 0, "seed of all random choices (default: a random one, which is printed)")
	flags.BoolVar(&o.Compress, "compress", false,
		"compress the history with zstd; if Senkei crashes, the last second of it is lost")
	flags.DurationVar((*time.Duration)(&o.OpTimeout), "op-timeout", runsetup.DefaultOpTimeout,
		"how long a client waits for an operation; after that its outcome is unknown")
	flags.BoolVar(&o.FailFast, "fail-fast", false,
		"stop at the first violation that is noticed during the run, and leave the nodes running")
	flags.BoolVar(&o.Discard, "discard", false, "with --fail-fast, remove the nodes anyway")
}

// AddSkipFlag adds the flag that leaves out faults.
func AddSkipFlag(flags *pflag.FlagSet, o *runsetup.Options) {
	flags.StringSliceVar((*[]string)(&o.Skip), "skip", nil, "leave out the kinds of fault and the scenes with these `NAMES`")
}

// AddDiskFlag adds the flag that chooses what a power cut may leave.
func AddDiskFlag(flags *pflag.FlagSet, model *string) {
	flags.StringVar(model, "disk", "", "the `MODEL` of the disks in a power cut: posix saves unsynced changes in any order, "+
		"and journal in that of ext4 and XFS (default: posix)")
}

func mixName(m scenes.Mix) string { return m.Name }

// AddSystemFlags adds the flags that select the system under test and its binaries.
func AddSystemFlags(flags *pflag.FlagSet, o *runsetup.Options) {
	flags.StringVar(&o.System, "system", systems.Reference, "the store under test: "+systems.Choices())
	flags.StringArrayVar(&o.Set, "set", nil, SetUsage)
	flags.StringArrayVar(&o.Binaries, "binary", nil,
		"start a process of the store from a local executable, as `NAME=PATH`; may be given several times")
	flags.StringArrayVar(&o.Upgrades, "upgrade", nil,
		"a second version of an executable, as `NAME=PATH`, for restart faults with version: new; "+
			"may be given several times")
	flags.BoolVar(&o.Pack, "pack", false,
		"run the store's binaries of this machine, with their shared libraries, in containers instead of an image")
	AddComposeFlags(flags, o)
}

// SetUsage is the help text of --set.
const SetUsage = "replace the default of one of the description's vars, as `NAME=VALUE`; " +
	"NAME=env:VARIABLE takes a secret from the environment; may be given several times"

// AddComposeFlags adds the flags that make the services of a compose file the nodes of a run.
func AddComposeFlags(flags *pflag.FlagSet, o *runsetup.Options) {
	flags.StringArrayVar(&o.Compose, "compose", nil,
		"start the services of this compose `FILE`, or of the one in a folder; later files override earlier ones")
	flags.StringSliceVar(&o.ComposeNodes, "compose-nodes", nil,
		"the `SERVICES` that clients use, joined by commas (default: a guess from their names)")
	flags.IntVar(&o.ComposePort, "compose-port", 0, "the `NUMBER` of the nodes' client port inside their containers")
	flags.StringVar(&o.ComposeData, "compose-data", "",
		"the `FOLDER` in which a node keeps its data, inside its container; disk faults need it")
	flags.StringArrayVar(&o.ComposeAllow, "compose-allow", nil, ComposeAllowUsage)
}

// ComposeAllowUsage is the help text of --compose-allow.
const ComposeAllowUsage = "let services mount this `PATH` as written, although it is a socket, a system path or " +
	"writable; may be given several times"

// applyBugDefaults sets the flags that the bug catalogue recommends for exposing the bug. Flags that the user has set
// are left unchanged.
func applyBugDefaults(flags *pflag.FlagSet, o *runsetup.Options) error {
	bug, err := bugs.Get(o.Bug)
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
		o.Workload = plan.Plan.Workload
	}
	return err
}

// Args returns the arguments that give the flags their current values. It includes the flags that the user gave,
// and any flag whose value has since changed from the default, such as a randomly chosen --seed.
func Args(flags *pflag.FlagSet) []string {
	var words []string
	flags.VisitAll(func(flag *pflag.Flag) {
		values := []string{flag.Value.String()}
		if !flag.Changed && values[0] == flag.DefValue {
			return
		}
		if several, ok := flag.Value.(pflag.SliceValue); ok {
			values = several.GetSlice()
			if flag.Value.Type() == "stringSlice" {
				values = []string{cmp.Or(strings.Join(values, ","), "none")}
			}
		}
		for _, value := range values {
			word := "--" + flag.Name
			if value == "" || value != flag.NoOptDefVal {
				word += "=" + value
			}
			words = append(words, word)
		}
	})
	return words
}

// repeatCommand returns the command that repeats the run. On real nodes, the same seed gives the same fault schedule,
// but the operations interleave differently.
func repeatCommand(flags *pflag.FlagSet) string {
	args := slices.DeleteFunc(Args(flags), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains([]string{
			"--results", "--json", "--verbose", "--discard", "--check-time", "--memory", "--algorithm", "--known", "--dry-run",
		}, name)
	})
	return cmdline.Senkei("run").Args(args...).String()
}
