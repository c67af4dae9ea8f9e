package runcommand

import (
	"fmt"

	"github.com/spf13/pflag"

	"senkei/harness"
	"senkei/internal/run/runtimes"
)

// AddRuntimeFlag adds --runtime, and sets name to its default.
func AddRuntimeFlag(flags *pflag.FlagSet, name *string, defaultName, usage string) {
	*name = defaultName
	flags.Var((*runtimeValue)(name), "runtime", usage)
}

// runtimeValue is the value of --runtime. Users choose both simulations with "sim", and the setup of a run then replaces
// that name with harness.Virtual if it simulates Go programs. The flag neither accepts nor shows the replacement, so
// that the result of [Args] can be parsed again.
type runtimeValue string

func (v *runtimeValue) Type() string { return "string" }

func (v *runtimeValue) String() string {
	if *v == harness.Virtual {
		return harness.Simulated
	}
	return string(*v)
}

func (v *runtimeValue) Set(name string) error {
	if name == harness.Virtual {
		return fmt.Errorf("choose one of %s", runtimes.Choices())
	}
	*v = runtimeValue(name)
	return nil
}
