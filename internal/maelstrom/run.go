package maelstrom

import (
	"context"
	"errors"
	"sync"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/processes"
	"senkei/internal/base/redact"
	"senkei/internal/maelstrom/protocol"
	"senkei/internal/maelstrom/workload"
	"senkei/nemesis"
)

// Hooks let the caller watch a run. Each hook may be nil. Every hook except Progress may be called concurrently.
type Hooks struct {
	Progress          func(runner.Snapshot)
	OnSend, OnReceive func(protocol.Message)
	OnLog             func(n history.NodeID, line string) // a line of a node's standard error
}

// NodeError reports a node that crashed, broke the protocol, or flooded the network. That ends a run.
type NodeError struct{ Err error }

func (e NodeError) Error() string { return e.Err.Error() }
func (e NodeError) Unwrap() error { return e.Err }

// Run runs a test, and records it in dir. If a node fails, the run ends at once with a NodeError.
func Run(
	ctx context.Context, t harness.Test, s Settings, schedule nemesis.Schedule, dir harness.Dir, hooks Hooks,
) error {
	w, err := workload.New(t.Workload, s.Workload)
	if err != nil {
		return err
	}
	args, err := redact.ExpandArgs(s.Args)
	if err != nil {
		return err
	}
	if err := (runRecord{Settings: s}).write(dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &runtime{
		settings: s, workload: w, dir: dir, seed: t.Seed, hooks: hooks,
		args: args, secrets: redact.FromArgs(args), failure: &firstError{notify: cancel},
	}
	err = harness.Run(ctx, t, harness.Parts{
		Runtime: r, System: system{}, Workload: w.Workload, Schedule: schedule, Progress: hooks.Progress,
	}, dir)
	if failure := r.failure.get(); failure != nil {
		return NodeError{failure}
	}
	return err
}

// firstError keeps the first error that it is given. It is safe for concurrent use.
type firstError struct {
	notify func() // called at the end of every call to firstError.set

	mu  sync.Mutex
	err error
}

func (f *firstError) set(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = err
	}
	f.notify()
}

func (f *firstError) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// Offers returns the capabilities of a Maelstrom cluster, such as the faults that it can inject.
func Offers() cluster.Offers {
	o := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanCutKinds,
		cluster.CanTestLinks, cluster.CanDelay, cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder,
		cluster.CanFlap)
	o[cluster.CanPause] = processes.CanStop()
	o[cluster.CanTellStatus] = errors.New("a Maelstrom node does not say who leads")
	return o
}

// initTimeout is how long a node may take to answer the "init" message. The same limit applies to the
// workload's setup request, such as "topology".
const initTimeout = 10 * time.Second
