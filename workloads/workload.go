package workloads

import (
	"context"
	"io"

	"senkei/checker"
	"senkei/history"
)

// Workload defines the clients' operations and the property that their history must have.
type Workload struct {
	Name    string
	Summary string // one line for "senkei workloads"
	// Object is the data type stored at each key.
	Object history.Object
	// Functions lists the kinds of operation that the workload issues, such as history.Read. Each kind must
	// succeed at least once in a run. Otherwise the run proves nothing.
	Functions []history.Func
	// Spares lists the operations that the workload can do without. It leaves them out if the store does not
	// support them (see Options.Without). For example, the Register workload can do without compare-and-set, by
	// using a plain write instead.
	Spares []history.Func
	// Extras lists further operations, which the workload issues only if Options.With names them.
	Extras []history.Func
	// Property is the condition that the history must satisfy, such as linearizability. If it implements
	// checker.Keyed, it is checked key by key while the run is in progress.
	Property checker.Property
	// Phases creates the generators for one run. The generators may share state. o must pass Options.Validate.
	Phases func(o Options) Phases
	// Timeline, if not nil, renders one key's operations as a self-contained HTML page.
	Timeline func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error
}

// Phases holds the generators of one run.
type Phases struct {
	Main Generator // runs under faults; need not terminate
	// Final creates the phase that reads back the run's writes. It is called after Main has
	// stopped and the faults are healed.
	Final func() Generator
	// FinalAfter is like Final, for a replay that issued the given requests in place of Main. It may be nil.
	FinalAfter func(issued []history.Input) Generator
	// Retired reports whether the main phase is finished with key, so that checking the key can begin. Any
	// further operations on a retired key are checked only after the run. Retired is nil if the workload cannot tell.
	Retired func(key string) bool
}
