package setupcheck

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"senkei/internal/gosim/launch"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
)

// CheckDescription tests the YAML file that describes the store sys, on real nodes. It builds the executables, and
// calls [systems.RunValidation]. sys.Description must not be nil, and the runtime must be available and support sys.
//
// It calls starting once the executables are ready, just before the cluster starts. From then on, it writes its
// progress to out.
func CheckDescription(
	ctx context.Context, sys systems.System, rt runtimes.Runtime, out io.Writer, verbose bool, starting func(),
) (systems.ValidationFindings, error) {
	bins, err := binaries.Find(ctx, "", rt.Name, &sys)
	if err != nil {
		return systems.ValidationFindings{}, err
	}
	defer bins.Remove()
	dir, err := os.MkdirTemp("", "senkei-check-")
	if err != nil {
		return systems.ValidationFindings{}, err
	}
	defer os.RemoveAll(dir)

	starting()
	runtime := rt.NewPlain(runtimes.Options{
		Run: "check-" + runtimes.NewRunName(time.Now()), Dir: dir, Agent: bins.Agent, OpTimeout: systems.ValidationOpTimeout,
		Progress: func(line string) { fmt.Fprintf(out, "  %s\n", line) },
	})
	return systems.RunValidation(ctx, sys, systems.Options{Runtime: rt.Name}, runtime, out, verbose)
}

// CheckSimulatedDescription is like [CheckDescription], but simulates the nodes. system and set are the values of --system
// and --set from which sys was found.
func CheckSimulatedDescription(
	ctx context.Context, sys systems.System, system string, set []string, out io.Writer, verbose bool, starting func(),
) (systems.ValidationFindings, error) {
	build, err := launch.NewBuild(ctx, sys, "")
	if err != nil {
		return systems.ValidationFindings{}, err
	}
	defer build.Close()

	starting()
	return build.Validate(ctx, system, set, out, verbose)
}
