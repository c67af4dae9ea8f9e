package help

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/cmdline"
	"senkei/internal/replay/recording"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/node/bugs"
)

// This file recognizes an argument that belongs to another command or flag, as in "senkei check system.yaml". It only
// rewords the error of a command that has failed already, so a wrong guess never refuses a good argument.

// An argumentKind is a kind of file or name that users pass to commands.
type argumentKind struct {
	noun    string
	matches func(arg string) bool
	takers  []string // the subcommands and flags that take it
	uses    []string // the command lines to suggest, without "senkei" and the argument
}

var (
	systemTakers  = []string{"run", "hunt", "sim", "faults", "faults try", "system check", "--system"}
	historyTakers = []string{"check", "view", "verify", "convert"}
	planTakers    = []string{"replay", "shrink", "play"}
)

// argumentKinds lists the kinds of argument. If several match, a message names the first.
var argumentKinds = []argumentKind{
	{"a recorded run", isRunDir, slices.Concat(historyTakers, planTakers), []string{"view", "replay"}},
	{"a simulated failure", isFailureFile, planTakers, []string{"replay"}},
	{"a history", isHistoryFile, slices.Concat(historyTakers, planTakers), []string{"check"}},
	{"a compose file", yamlWith(`^services:`), nil, []string{"system new --compose", "run --compose"}},
	{"a store's description", yamlWith(`^(system|like|processes|objects):`), systemTakers, []string{"system check", "run"}},
	{"a campaign", yamlWith(`^(simulations|runs|histories):`), []string{"campaign run"}, []string{"campaign run"}},
	{"a matrix", yamlWith(`^(systems|workloads|runtimes|seeds):`), []string{"matrix"}, []string{"matrix"}},
	{"the scenario of a failure", yamlWith(`^failure:`), []string{"replay"}, []string{"replay"}},
	{"a schedule", yamlWith(`^ *- +\{? *(at|fault):`), []string{"--schedule"}, []string{"run --schedule"}},
	{"a known store", isKnownSystem, systemTakers, []string{"run"}},
	{"a fault", nameIn(findFaultKind), nil, []string{"faults show", "run --nemesis"}},
	{"a scene or profile", nameIn(findMix), nil, []string{"faults show", "run --profile"}},
	{"a workload", nameIn(usage.FindWorkload), nil, []string{"run --workload"}},
	{"a built-in bug", nameIn(bugs.Get), planTakers, []string{"bugs show", "run --bug"}},
}

// FindMisplaced returns a usage error that names the right command, if cmd was given an argument of a kind that it does
// not take. Otherwise it returns nil.
func FindMisplaced(cmd *cobra.Command) error {
	var system string // a suggested run must test the same store
	var kind *argumentKind
	var misplaced string
	for _, arg := range placedArguments(cmd) {
		switch wrong := arg.wrongKind(); {
		case wrong == nil && slices.Contains(systemTakers, arg.taker):
			system = cmp.Or(system, arg.value)
		case wrong != nil && kind == nil:
			kind = wrong
			misplaced = arg.value
		}
	}
	if kind == nil {
		return nil
	}
	var commands []string
	for _, use := range kind.uses {
		command := cmdline.Senkei(use, misplaced)
		if flag, ok := strings.CutPrefix(use, "run --"); ok && system != "" {
			command = cmdline.Senkei("run", system).Flag(flag, misplaced)
		}
		commands = append(commands, "`"+command.String()+"`")
	}
	return usage.Errorf("%s is %s; try %s", misplaced, kind.noun, strings.Join(commands, " or "))
}

// A placedArgument is an argument, with the subcommand or the flag that received it.
type placedArgument struct{ taker, value string }

// placedArguments returns those arguments of cmd for which argumentKinds lists every right kind.
func placedArguments(cmd *cobra.Command) []placedArgument {
	name := cli.SubcommandName(cmd)
	isTaker := slices.ContainsFunc(argumentKinds, func(k argumentKind) bool { return slices.Contains(k.takers, name) })
	if !isTaker && !cmd.HasSubCommands() && name != "help" {
		return nil
	}
	var placed []placedArgument
	for _, arg := range cmd.Flags().Args() {
		placed = append(placed, placedArgument{name, arg})
		if !cmdline.TakesSystem(name) || cmd.HasSubCommands() {
			break // further arguments have other meanings
		}
	}
	for _, name := range []string{"system", "schedule"} {
		if flag := cmd.Flag(name); flag != nil && flag.Changed {
			placed = append(placed, placedArgument{"--" + name, flag.Value.String()})
		}
	}
	return placed
}

// wrongKind returns the argument's kind, or nil if that is unknown or may be right for its taker.
func (a placedArgument) wrongKind() *argumentKind {
	var first *argumentKind
	for _, kind := range argumentKinds {
		if !kind.matches(a.value) {
			continue
		}
		if slices.Contains(kind.takers, a.taker) {
			return nil
		}
		first = cmp.Or(first, &kind)
	}
	return first
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func isRunDir(arg string) bool { return isRegularFile(filepath.Join(arg, "test.json")) }

func isFailureFile(arg string) bool {
	return filepath.Base(arg) == recording.FailureFile && isRegularFile(arg)
}

func isHistoryFile(arg string) bool {
	return slices.Contains([]string{".jsonl", ".edn", ".csv", ".tsv"}, filepath.Ext(arg)) && isRegularFile(arg)
}

func isKnownSystem(arg string) bool { return slices.Contains(systems.Names(), arg) && isNoPath(arg) }

func findMix(name string) (scenes.Mix, error) { return scenes.FindMix(nil, name) }

func findFaultKind(name string) (nemesis.Kind, error) { return nemesis.Kinds().Named(name) }

// nameIn returns a predicate for the names that find knows. A file of the same name takes precedence.
func nameIn[T any](find func(string) (T, error)) func(string) bool {
	return func(arg string) bool {
		_, err := find(arg)
		return err == nil && isNoPath(arg)
	}
}

func isNoPath(arg string) bool {
	_, err := os.Stat(arg)
	return arg != "" && err != nil
}

// sniffBytes is how much of a YAML file is searched for the fields that tell its kind.
const sniffBytes = 64 << 10

// yamlWith returns a predicate for the YAML files that have a line that matches pattern.
func yamlWith(pattern string) func(string) bool {
	return func(arg string) bool {
		if !slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(arg)) || !isRegularFile(arg) {
			return false
		}
		file, err := os.Open(arg)
		if err != nil {
			return false
		}
		defer file.Close()
		text, err := io.ReadAll(io.LimitReader(file, sniffBytes))
		return err == nil && regexp.MustCompile("(?m)"+pattern).Match(text)
	}
}
