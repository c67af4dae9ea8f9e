package cmdline

import (
	"slices"
	"strings"
)

// An Alias is a former name of a flag. It keeps working, but Senkei never prints it.
type Alias struct {
	Old, Name string
	Commands  []string // the subcommands that accept it
}

// Aliases lists the former names of all flags.
var Aliases = []Alias{
	{"store", "results", []string{
		"demo", "run", "hunt", "sim", "replay", "shrink", "why", "matrix", "serve", "maelstrom test", "maelstrom serve",
	}},
	{"out", "results", []string{"campaign run", "campaign attach"}},
	{"time", "budget", []string{"hunt", "shrink", "why", "explore"}},
	{"stop-at-first", "fail-fast", []string{"sim"}},
	{"parallel", "jobs", []string{"matrix"}},
	{"faults", "nemesis", []string{"matrix"}},
	{"fault", "nemesis", []string{"faults try"}},
	{"systems", "system", []string{"matrix"}},
	{"workloads", "workload", []string{"matrix"}},
	{"runtimes", "runtime", []string{"matrix"}},
	{"bugs", "bug", []string{"matrix"}},
	{"write", "report", []string{"matrix", "bugs find"}},
	{"file", "output", []string{"compose"}},
	{"nodes", "peers", []string{"host"}},
	{"nodes", "live", []string{"lab check"}},
	{"cpu", "pod-cpu", []string{"campaign run", "campaign manifest", "campaign attach"}},
	{"memory", "pod-memory", []string{"campaign run", "campaign manifest", "campaign attach"}},
}

// FlagName returns the current name of a subcommand's flag.
func FlagName(subcommand, name string) string {
	for _, alias := range Aliases {
		if alias.Old == name && slices.Contains(alias.Commands, subcommand) {
			return alias.Name
		}
	}
	return name
}

// TakesSystem reports whether a subcommand takes the value of --system as its operand.
func TakesSystem(subcommand string) bool {
	return slices.Contains([]string{"run", "hunt", "sim", "faults", "faults try"}, subcommand)
}

// These are harness.Simulated, harness.Virtual and systems.Reference, which this package may not import.
const (
	simulatedRuntime = "sim"
	virtualRuntime   = "virtual"
	referenceSystem  = "node"
)

// RuntimeName returns the name by which users know a runtime. A stored run tells the simulation of Go programs from
// that of state machines, but users choose both with --runtime sim.
func RuntimeName(stored string) string {
	if stored == virtualRuntime {
		return simulatedRuntime
	}
	return stored
}

// respell returns a subcommand's arguments as its help would write them: with the system as the operand, and with the
// current names of flags and runtimes.
func respell(subcommand string, args []string) []string {
	args = renameFlags(subcommand, args)
	if !TakesSystem(subcommand) {
		return args
	}
	if system, start, end := findFlag(args, "system"); system != "" && !hasOperand(args) {
		args = slices.Insert(slices.Delete(args, start, end), 0, operand(system))
	}
	runtime, _, end := findFlag(args, "runtime")
	if runtime != virtualRuntime {
		return args
	}
	args[end-1] = strings.TrimSuffix(args[end-1], runtime) + simulatedRuntime
	mayBeReference := !hasOperand(args) || args[0] == referenceSystem
	if subcommand == "run" && mayBeReference && !slices.Contains(args, "--whole-program") {
		args = slices.Insert(args, end, "--whole-program")
	}
	return args
}

func hasOperand(args []string) bool { return len(args) > 0 && !strings.HasPrefix(args[0], "-") }

// renameFlags returns a copy of args without aliases.
func renameFlags(subcommand string, args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		if arg == "--" {
			break
		}
		if flag, ok := strings.CutPrefix(arg, "--"); ok {
			name, _, _ := strings.Cut(flag, "=")
			args[i] = "--" + FlagName(subcommand, name) + flag[len(name):]
		}
	}
	return args
}

// findFlag returns the value of the named flag, which args[start:end] give. The value is empty unless the flag occurs
// exactly once.
func findFlag(args []string, name string) (value string, start, end int) {
	isFlag := func(arg string) bool { return arg == "--"+name || strings.HasPrefix(arg, "--"+name+"=") }
	start = slices.IndexFunc(args, isFlag)
	if start < 0 || slices.ContainsFunc(args[start+1:], isFlag) {
		return "", 0, 0
	}
	_, value, isJoined := strings.Cut(args[start], "=")
	if isJoined || start == len(args)-1 {
		return value, start, start + 1
	}
	return args[start+1], start, start + 2
}
