package systems

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file starts a small cluster, and tries a store's description on it, for "senkei system check". The rules are
// those of [systemcheck.Validation].
//
// The senkei command calls it for real nodes, and the driver of a simulation for simulated ones. So it knows no runtime.

// ValidationOpTimeout is the timeout of operations for the runtime of a validation. The validation's own requests have
// other limits.
const ValidationOpTimeout = time.Second

// ValidationFindings are the problems that a validation has found.
type ValidationFindings struct {
	Mistakes   []string `json:"mistakes,omitempty"`   // in the description
	Suspicions []string `json:"suspicions,omitempty"` // these may be bugs in the store
}

// IsEmpty reports whether the description has passed.
func (f ValidationFindings) IsEmpty() bool { return len(f.Mistakes)+len(f.Suspicions) == 0 }

// ValidationNodes returns the nodes on which the description of sys is tried.
func ValidationNodes(sys System) []history.NodeID { return sys.Nodes(cmp.Or(sys.Description.Nodes, 3)) }

// RunValidation tries the description of sys on a new cluster of the runtime rt. It writes its progress to out, with
// the store's replies before each problem, or all of them if verbose is set. sys.Description must not be nil.
func RunValidation(
	ctx context.Context, sys System, o Options, rt cluster.Runtime, out io.Writer, verbose bool,
) (ValidationFindings, error) {
	stopCounting := CountUnsolicitedResponses()
	defer func() {
		if n := stopCounting(); n > 0 {
			fmt.Fprintf(out, "  The store sent %d HTTP responses without a request.\n", n)
		}
	}()

	validation, system := sys.NewValidation(o, out)
	validation.Brief = !verbose
	c, err := rt.Start(ctx, system, history.OnRegister, ValidationNodes(sys))
	if err != nil {
		return ValidationFindings{}, fmt.Errorf("start %s: %w", sys.Name, err)
	}
	problems, err := validation.Run(ctx, c)

	// Ignore an error from Close if the description has mistakes, because one of them may have caused it.
	if closeErr := c.Close(); err == nil && len(problems) == 0 {
		err = closeErr
	}

	suspicions := validation.Suspicions()
	mistakes := slices.DeleteFunc(problems, func(text string) bool { return slices.Contains(suspicions, text) })
	return ValidationFindings{Mistakes: mistakes, Suspicions: suspicions}, err
}
