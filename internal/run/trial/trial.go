// Package trial starts a small cluster, and tries a store's description on it, for "senkei system check". The rules are
// those of [declared.Trial].
//
// The senkei command calls it for real nodes, and the driver of a simulation for simulated ones. So it knows no runtime.
package trial

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/run/systems"
)

// OpTimeout is the timeout of operations for the runtime of a trial. The trial's own requests have other limits.
const OpTimeout = time.Second

// Findings are the problems that a trial has found.
type Findings struct {
	Mistakes   []string `json:"mistakes,omitempty"`   // in the description
	Suspicions []string `json:"suspicions,omitempty"` // these may be bugs in the store
}

// IsEmpty reports whether the description has passed.
func (f Findings) IsEmpty() bool { return len(f.Mistakes)+len(f.Suspicions) == 0 }

// Nodes returns the nodes on which the description of sys is tried.
func Nodes(sys systems.System) []history.NodeID { return sys.Nodes(cmp.Or(sys.Description.Nodes, 3)) }

// Run tries the description of sys on a new cluster of the runtime rt. It writes its progress to out, with the store's
// replies before each problem, or all of them if verbose is set. sys.Description must not be nil.
func Run(
	ctx context.Context, sys systems.System, o systems.Options, rt cluster.Runtime, out io.Writer, verbose bool,
) (Findings, error) {
	stopCounting := systems.CountUnsolicitedResponses()
	defer func() {
		if n := stopCounting(); n > 0 {
			fmt.Fprintf(out, "  The store sent %d HTTP responses without a request.\n", n)
		}
	}()

	trial, system := sys.NewTrial(o, out)
	trial.Brief = !verbose
	c, err := rt.Start(ctx, system, history.OnRegister, Nodes(sys))
	if err != nil {
		return Findings{}, fmt.Errorf("start %s: %w", sys.Name, err)
	}
	problems, err := trial.Run(ctx, c)

	// Ignore an error from Close if the description has mistakes, because one of them may have caused it.
	if closeErr := c.Close(); err == nil && len(problems) == 0 {
		err = closeErr
	}

	suspicions := trial.Suspicions()
	mistakes := slices.DeleteFunc(problems, func(text string) bool { return slices.Contains(suspicions, text) })
	return Findings{Mistakes: mistakes, Suspicions: suspicions}, err
}
