package loop

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/workloads"
)

// Loop drives a cluster from a single goroutine. It issues a generator's operations, records their
// completions, and calls each Task when the task is due.
//
// A client issues its operations as a process, which is a numbered sequence of operations in the history.
// After an operation with an unknown outcome, the client continues as a new process (see the clients type).
//
// Live and simulated runs share this code, so it must take all times from the cluster's clock.
type Loop struct {
	cluster   cluster.Cluster
	recorder  Recorder
	rand      *rand.Rand
	generator workloads.Generator // nil while nothing is to be issued
	clients   clients
	tasks     []Task
	counts    history.Counts
	starter   cluster.ClientStarter // nil if clients start instantly
	repeater  cluster.Repeater      // nil unless clients can repeat commands

	redirect  func(history.Process, history.NodeID) // may be nil
	completed func(history.Op)                      // may be nil
}

// Task is work that the loop does alongside the operations, such as injecting faults.
type Task interface {
	// Due performs the work that is due at the time "now". It returns the time by which the loop must call it
	// again. If it returns an error, Loop.Run stops and returns that error.
	Due(now time.Duration) (next time.Duration, err error)
}

// opObserver is an optional interface for a Task. The loop passes each completed operation to the tasks that
// implement it, except for those of lasting watches, which do not show that a node serves.
type opObserver interface{ observe(op history.Op) }

// New returns a loop that has no clients yet; call Enlist to add them. The loop passes rng to its generators
// as their source of randomness.
func New(c cluster.Cluster, r Recorder, rng *rand.Rand, tasks ...Task) *Loop {
	return &Loop{cluster: c, recorder: r, rand: rng, tasks: tasks, repeater: cluster.RepeaterOf(c)}
}

// Enlist replaces the current clients with n new ones. It panics if an operation is open. The new process
// numbers start at "first", which must be greater than all earlier process numbers. Client i connects to
// nodes[i mod len(nodes)].
func (l *Loop) Enlist(n int, first history.Process, nodes []history.NodeID) {
	if l.Open() > 0 {
		panic("loop: clients are replaced while they have operations open")
	}
	l.clients = newClients(n, first, nodes)
}

// MoveClients restricts the clients to the given nodes, because the others are gone for good. The clients of those are
// spread over the rest. Open operations are not affected.
func (l *Loop) MoveClients(nodes []history.NodeID) { l.clients.moveTo(nodes) }

// AddProcesses makes each client send its next operation as a new process, with a new connection and session. If that
// operation fails, the client returns to its older processes, because a store may limit its connections.
func (l *Loop) AddProcesses() { l.clients.addProcesses() }

// Overlap lets each client start an operation without waiting for the replies to its earlier ones. "most"
// limits the number of open operations over all clients. Overlap(0) restores the default, in which each client
// waits for its reply. Overlap must not be called while an operation is open.
//
// Overlap does nothing if the store is accessed through a client program that is slow to start (see
// StartClients). Each concurrent operation would need its own copy of that program, and starting them all would
// take too long.
func (l *Loop) Overlap(most int) {
	if l.starter != nil {
		return
	}
	if l.Open() > 0 {
		panic("loop: clients learn to wait while they have operations open")
	}
	l.clients.overlap = most
}

// LimitConnections limits the open operations of the current clients to "most", or to one each if that is more. The
// clients get equal shares, so those of a node that hangs do not hold up the others. Since a client keeps a connection for
// each of its processes, this also bounds the idle connections.
func (l *Loop) LimitConnections(most int) { l.clients.share = max(1, most/len(l.clients.bySlot)) }

// StartClients tells the loop that clients are slow to start, as an external client program is, and how to start
// one. Pass nil if clients start instantly. The initial clients must already be running.
//
// After an operation with an unknown outcome, the loop needs a fresh client. It calls starter.StartClient, and
// gives that client no operation until the call returns.
//
// With a non-nil starter, each client runs one operation at a time, and Loop.Overlap has no effect.
func (l *Loop) StartClients(starter cluster.ClientStarter) { l.starter = starter }

// Issue makes the loop take its further operations from g. If g is nil, the loop issues no more operations.
func (l *Loop) Issue(g workloads.Generator) { l.generator = g }

// Open returns the number of operations in flight.
func (l *Loop) Open() int { return l.clients.open }

// Exhausted reports whether the generator has nothing more to issue and all operations have
// ended.
func (l *Loop) Exhausted() bool { return l.generator == nil && l.Open() == 0 }

// OnRedirect sets a callback for operations that were meant for node A but went to node B. The callback gets
// the process and B, just before the operation's completion is recorded.
func (l *Loop) OnRedirect(note func(history.Process, history.NodeID)) { l.redirect = note }

// OnComplete sets a callback that gets each operation after its completion has been recorded.
func (l *Loop) OnComplete(note func(history.Op)) { l.completed = note }

// Divert sends all further operations to r instead of the loop's recorder, and drops the callbacks. It panics if an
// operation is open.
func (l *Loop) Divert(r Recorder) {
	if l.Open() > 0 {
		panic("loop: the recorder is replaced while operations are open")
	}
	l.recorder = r
	l.redirect, l.completed = nil, nil
}

// Counts returns the numbers of completed operations.
func (l *Loop) Counts() history.Counts { return l.counts }

// ErrInterrupted is returned by Run if its context ends early.
var ErrInterrupted = errors.New("interrupted")

// Run drives the cluster until the clock reaches the time "until", or done returns true. It returns
// ErrInterrupted if ctx ends first. It also stops at the first error from a task or the recorder.
func (l *Loop) Run(ctx context.Context, until time.Duration, done func() bool) error {
	for {
		now := l.cluster.Now()
		if ctx.Err() != nil {
			return ErrInterrupted
		}
		if now >= until || done() {
			return nil
		}
		wake, err := l.issue(now, until)
		if err != nil {
			return err
		}
		for _, t := range l.tasks {
			next, err := t.Due(now)
			if err != nil {
				return err
			}
			wake = min(wake, next)
		}
		if l.Exhausted() && done() { // the generator has just ended, and no completion will wake the loop
			return nil
		}
		if err := l.await(ctx, wake); err != nil {
			return err
		}
	}
}

// issue invokes every operation that is due. It returns the time at which the next operation may be due.
func (l *Loop) issue(now, until time.Duration) (time.Duration, error) {
	for issued := 0; l.generator != nil && len(l.clients.ready()) > 0; issued++ {
		if issued == drainMax {
			return now, nil // let completions be handled
		}
		next := l.generator.Next(workloads.View{Now: now, Rand: l.rand, Free: l.clients.free})
		switch next.Status {
		case workloads.Exhausted:
			l.generator = nil
		case workloads.Pending:
			if next.At == 0 {
				return until, nil
			}
			return min(next.At, until), nil
		case workloads.Ready:
			client := next.Client
			client.Node = l.clients.nodeFor(client)
			now = l.cluster.Now()
			if err := l.recorder.Invoke(client.Process, client.Node, next.Input, now); err != nil {
				return 0, err
			}
			l.clients.startOperation(client.Slot)
			if next.Fallback != "" && l.repeater != nil {
				l.repeater.SetFallback(client.Process, next.Fallback)
			}
			l.cluster.Invoke(client.Process, client.Node, next.Input)
		}
	}
	return until, nil
}

// drainMax bounds the number of completions that the loop handles in a row, and the number of operations that it
// invokes in a row. That way neither activity starves the other.
const drainMax = 1024

// await waits for a completion and handles it. It gives up when the clock reaches the time "until".
//
// It then handles any other completions that are ready, up to drainMax in all. Leaving them for later would
// make finished operations look concurrent with the next ones invoked.
func (l *Loop) await(ctx context.Context, until time.Duration) error {
	for range drainMax {
		c, ok := l.cluster.Await(ctx, until)
		if !ok {
			return nil
		}
		if err := l.complete(c); err != nil {
			return err
		}
		until = 0 // do not wait again
	}
	return nil
}

// complete handles the completion of a client's operation, or of a cluster.Action such as injecting a fault.
//
// For an operation, it records the outcome, notifies the tasks and the generator, and frees the client. If
// the client has to be started afresh (see StartClients), it is freed only once it has started.
func (l *Loop) complete(c cluster.Completion) error {
	if c.Action != nil {
		return c.Action.Done(c.Err)
	}
	outcome, text := cluster.OutcomeOf(c.Err), ""
	if c.Err != nil {
		text = c.Err.Error()
		if r, ok := l.recorder.(detailRecorder); ok {
			r.Classify(c.Process, cluster.ErrorKindOf(c.Err))
		}
		if r, ok := l.recorder.(errorRecorder); ok {
			r.NoteError(c.Process, c.Err)
		}
	}
	if c.Node != "" && l.redirect != nil {
		l.redirect(c.Process, c.Node)
	}
	op, err := l.recorder.Complete(c.Process, c.Output, outcome, text, l.cluster.Now())
	if err != nil {
		return err
	}
	l.counts.Add(op.Outcome)
	if l.completed != nil {
		l.completed(op)
	}
	for _, t := range l.tasks {
		if w, ok := t.(opObserver); ok && !op.In.F.SpansKeys() {
			w.observe(op)
		}
	}
	if slot, canReuse := l.clients.finishOperation(c.Process, outcome); canReuse || l.starter == nil {
		l.clients.markFree(slot)
	} else {
		l.startClient(slot)
	}
	if l.generator != nil {
		l.generator.Done(op)
	}
	return nil
}

// startClient starts a replacement for the client at index slot. Once that finishes, the slot can take
// operations again. Errors are ignored here, because the next operation retries the start and reports any
// error.
func (l *Loop) startClient(slot int) {
	n := l.clients.bySlot[slot].Node
	l.cluster.Act(&cluster.Action{
		Name: "start a client of " + string(n),
		Do: func(ctx context.Context) error {
			_, err := l.starter.StartClient(ctx, n)
			return err
		},
		Done: func(error) error {
			l.clients.markFree(slot)
			return nil
		},
	})
}
