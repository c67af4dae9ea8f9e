package setupcheck

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"senkei/harness/systems/declared"
	"senkei/history"
	"senkei/internal/compose/services"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
)

// CheckDescription tests the YAML file that describes the store sys. It starts a small cluster, sends it
// requests, and returns the mistakes that the YAML makes in interpreting the replies, and apart from them
// the problems that may be bugs in the store. sys.Description must not be nil.
//
// It calls starting once the executables are ready, just before the cluster starts. From then on, it writes its
// progress and the store's replies to out.
func CheckDescription(
	ctx context.Context, sys systems.System, rt runtimes.Runtime, out io.Writer, starting func(),
) (mistakes, suspicions []string, err error) {
	if err := rt.CheckSupports(sys); err != nil {
		return nil, nil, err
	}
	if err := rt.CheckAvailable(ctx); err != nil {
		return nil, nil, err
	}
	bins, err := binaries.Find(ctx, "", rt.Name, &sys)
	if err != nil {
		return nil, nil, err
	}
	defer bins.Remove()
	dir, err := os.MkdirTemp("", "senkei-check-")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	starting()
	stopCounting := systems.CountUnsolicitedResponses()
	defer func() {
		if n := stopCounting(); n > 0 {
			fmt.Fprintf(out, "  The store sent %d HTTP responses without a request.\n", n)
		}
	}()
	options := declared.Options{
		Binaries: sys.Executables.Programs, Processes: rt.Name == "local", OldData: sys.MayHoldOldData(rt.Name),
	}
	trial := declared.NewTrial(sys.Description, options, out)
	system := trial.System()
	if sys.Layout != nil {
		system = services.System{System: system, Layout: sys.Layout}
	}
	runtime := rt.NewPlain(runtimes.Options{
		Run: "check-" + runtimes.NewRunName(time.Now()), Dir: dir, Agent: bins.Agent,
		OpTimeout: time.Second,
		Progress:  func(line string) { fmt.Fprintf(out, "  %s\n", line) },
	})
	c, err := runtime.Start(ctx, system, history.OnRegister, sys.Nodes(cmp.Or(sys.Description.Nodes, 3)))
	if err != nil {
		return nil, nil, fmt.Errorf("start %s: %w", sys.Name, err)
	}
	mistakes, err = trial.Run(ctx, c)
	// Ignore an error from Close if the description has mistakes, because one of them may have caused it.
	if closeErr := c.Close(); err == nil && len(mistakes) == 0 {
		err = closeErr
	}
	suspicions = trial.Suspicions()
	mistakes = slices.DeleteFunc(mistakes, func(text string) bool { return slices.Contains(suspicions, text) })
	return mistakes, suspicions, err
}
