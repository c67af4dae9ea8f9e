package cmdline

import (
	"slices"
	"strings"
)

// TakesSystem reports whether a subcommand takes the value of --system as its operand.
func TakesSystem(subcommand string) bool {
	return slices.Contains([]string{"run", "hunt", "sim", "faults", "faults try"}, subcommand)
}

// These are record.MachineSim, record.GoSim and systems.Reference, which this package may not import.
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
// names by which users know the runtimes.
func respell(subcommand string, args []string) []string {
	args = slices.Clone(args)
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
