package simcmd

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
	"senkei/internal/sim/simulation"
)

// ShowShrinking writes the shrinker's progress to errs until the returned function is called. It sets
// options.ShrinkProgress to receive that progress.
func ShowShrinking(ctx context.Context, errs io.Writer, options *simulation.Options) (stop func()) {
	var text atomic.Value
	text.Store("Shrinking: running the whole plan")
	options.ShrinkProgress = func(s simulation.Shrunk) { text.Store(s.Progress()) }
	return terminal.NewStatusLine(errs).Follow(5*time.Second, func(ended bool) string {
		if ended {
			return text.Load().(string)
		}
		return fmt.Sprintf("%s; at most %s", text.Load(), textfmt.TimeLeft(terminal.TimeLeft(ctx)))
	})
}

// PrintOtherFailures names the failures that shrinking came across, and did not follow.
func PrintOtherFailures(out io.Writer, others signature.Failures) {
	var names []string
	for _, f := range others {
		names = append(names, f.Signature.String())
	}
	if len(names) > 0 {
		terminal.PrintLine(out, "Shrinking also met, and did not follow: %s", textfmt.JoinClauses(names, 5))
	}
}
