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

	// A flag that is given twice stays as it is.
	system, start, end := FindFlag(args, "system")
	if system != "" && !isRepeated(args, "system") && !hasOperand(args) {
		args = slices.Insert(slices.Delete(args, start, end), 0, operand(system))
	}
	if isRepeated(args, "runtime") {
		return args
	}
	return RespellRuntime(subcommand, args, "")
}

// RespellRuntime returns a subcommand's arguments with the [RuntimeName] in the first --runtime. It may modify args.
// system names the system under test; if it is empty, the operand does.
func RespellRuntime(subcommand string, args []string, system string) []string {
	runtime, _, end := FindFlag(args, "runtime")
	if runtime != virtualRuntime {
		return args
	}
	args[end-1] = strings.TrimSuffix(args[end-1], runtime) + simulatedRuntime

	// To run the reference store, "--runtime sim" alone would choose its state machines.
	isReference := system == referenceSystem
	if system == "" {
		isReference = !hasOperand(args) || args[0] == referenceSystem
	}
	if subcommand == "run" && isReference && !slices.Contains(args, "--whole-program") {
		return slices.Insert(args, end, "--whole-program")
	}
	return args
}

func hasOperand(args []string) bool { return len(args) > 0 && !strings.HasPrefix(args[0], "-") }

// FindFlag returns the first value of the named flag, which args[start:end] give. The value is empty if args lack the flag.
func FindFlag(args []string, name string) (value string, start, end int) {
	start = indexFlag(args, name)
	if start < 0 {
		return "", 0, 0
	}
	_, value, isJoined := strings.Cut(args[start], "=")
	if isJoined || start == len(args)-1 {
		return value, start, start + 1
	}
	return args[start+1], start, start + 2
}

// isRepeated reports whether the named flag occurs more than once.
func isRepeated(args []string, name string) bool {
	first := indexFlag(args, name)
	return first >= 0 && indexFlag(args[first+1:], name) >= 0
}

func indexFlag(args []string, name string) int {
	return slices.IndexFunc(args, func(arg string) bool { return arg == "--"+name || strings.HasPrefix(arg, "--"+name+"=") })
}
