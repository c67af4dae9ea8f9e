package runcommand

import (
	"fmt"

	"github.com/spf13/pflag"

	"senkei/harness/record"
	"senkei/internal/run/runtimes"
)

// AddRuntimeFlag adds --runtime, and sets name to its default.
func AddRuntimeFlag(flags *pflag.FlagSet, name *string, defaultName, usage string) {
	*name = defaultName
	flags.Var((*runtimeValue)(name), "runtime", usage)
}

// runtimeValue is the value of --runtime. Users choose both simulations with "sim", and the setup of a run then replaces
// that name with record.GoSim if it simulates Go programs. The flag neither accepts nor shows the replacement, so
// that the result of [Args] can be parsed again.
type runtimeValue string

func (v *runtimeValue) Type() string { return "string" }

func (v *runtimeValue) String() string {
	if *v == record.GoSim {
		return record.MachineSim
	}
	return string(*v)
}

func (v *runtimeValue) Set(name string) error {
	if name == record.GoSim {
		return fmt.Errorf("choose one of %s", runtimes.Choices())
	}
	*v = runtimeValue(name)
	return nil
}
