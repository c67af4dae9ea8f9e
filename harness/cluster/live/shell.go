package live

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/internal/openfiles"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// Shell is the part of a cluster that all real runtimes share. It keeps the run's clock, and runs client
// operations and actions (such as injecting a fault) in goroutines. Their results, called completions, are
// queued until [Shell.Await] returns them.
//
// Shell implements cluster.Prober, and the Now, Invoke, Act and Await methods of cluster.Cluster.
// [Shell.Equip] adds the system's optional capabilities.
//
// Invoke, Act and Await must be called from a single goroutine. The other methods may be called from any
// goroutine.
type Shell struct {
	sys       cluster.System
	object    history.Object
	addrs     map[history.NodeID]Address
	opTimeout time.Duration
	began     func() time.Time

	// ctx is cancelled by Close. Every operation and action runs under it.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup // workers and actions

	completions chan queuedCompletion
	timer       *time.Timer                      // reused by Await
	workers     map[history.Process]*worker      // accessed only by Invoke and Await
	fallbacks   map[history.Process]cluster.Node // see SetFallback
	idleClients clientPool
	exchanges   exchange.List // see LastExchanges
	holds       holdLog

	usesFullTimeout bool // see UseFullTimeout
}

// queuedCompletion is the result of an operation or an action. It waits in a queue until [Shell.Await]
// returns it.
type queuedCompletion struct {
	cluster.Completion
	exchanges exchange.List
	// If the action panicked, panicked holds the panic's value and stack. Await raises the panic again in
	// the goroutine that drives the run, so that the cluster is removed as that goroutine unwinds.
	panicked string
}

// Address holds the addresses of one node's ports.
type Address struct {
	Harness cluster.Ports                                // as seen from this process
	Nodes   cluster.Ports                                // as seen from the other nodes
	Listens func(ctx context.Context, port string) error // see cluster.Node; may be nil
}

// maxQueuedCompletions is the capacity of the completion queue. Workers block when it is full.
const maxQueuedCompletions = 1024

// New returns a Shell for the nodes at addrs. object is the data type that the clients operate on, such as
// a register. An operation that takes longer than opTimeout has an unknown outcome. The Shell's clock starts
// at the first call of [Shell.Now].
func New(sys cluster.System, object history.Object, addrs map[history.NodeID]Address, opTimeout time.Duration) *Shell {
	ctx, cancel := context.WithCancel(context.Background())
	timer := time.NewTimer(0)
	timer.Stop()
	return &Shell{
		sys: sys, object: object, addrs: addrs, opTimeout: opTimeout, began: sync.OnceValue(time.Now),
		ctx: ctx, cancel: cancel,
		completions: make(chan queuedCompletion, maxQueuedCompletions), timer: timer,
		workers:     map[history.Process]*worker{},
		fallbacks:   map[history.Process]cluster.Node{},
		idleClients: clientPool{byID: map[history.NodeID][]cluster.Client{}},
	}
}

// Now returns the time since the first call of Now.
func (s *Shell) Now() time.Duration { return time.Since(s.began()) }

// Epoch returns the moment at which [Shell.Now] read zero. It starts the clock if Now has not been called yet.
func (s *Shell) Epoch() time.Time { return s.began() }

// Invoke hands the operation to the worker of process p. It panics if n is not a node of the cluster, or if p still has
// an open operation.
func (s *Shell) Invoke(p history.Process, n history.NodeID, in history.Input) {
	at, err := s.node(n)
	if err != nil {
		panic(fmt.Sprintf("live: process %d: %v", p, err))
	}
	w := s.workers[p]
	if w == nil {
		w = &worker{process: p, requests: make(chan request, 1)}
		s.workers[p] = w
		s.running.Go(func() { w.run(s, at) })
	}
	if w.open {
		panic(fmt.Sprintf("live: process %d invokes on %s while an operation of it is open", p, n))
	}
	w.open = true

	timeout := s.opTimeout
	if !s.usesFullTimeout {
		timeout = operationTimeout(timeout, p, in.F)
	}
	w.requests <- request{at, in, timeout, s.fallbacks[p]}
	delete(s.fallbacks, p)
}

var _ traits.TimeoutExtender = (*Shell)(nil)

// UseFullTimeout makes all further operations wait for the whole timeout. Until then, some clients give up early. It must
// be called from the goroutine that calls Invoke.
func (s *Shell) UseFullTimeout() { s.usesFullTimeout = true }

// CanRepeat implements [cluster.Repeater].
func (s *Shell) CanRepeat() bool {
	_, err := cluster.SystemAs[cluster.Deduplicator](s.sys)
	return err == nil
}

// SetFallback implements [cluster.Repeater]. It ignores a node that the cluster does not have.
func (s *Shell) SetFallback(p history.Process, n history.NodeID) { s.fallbacks[p], _ = s.node(n) }

// Act runs the action in its own goroutine. The action's context ends when Close is called or the action's timeout
// expires. If the action panics, the panic is passed on: Await panics instead of returning the action's completion.
func (s *Shell) Act(a *cluster.Action) {
	s.running.Go(func() {
		e := queuedCompletion{Completion: cluster.Completion{Action: a}}
		func() {
			defer func() {
				if r := recover(); r != nil {
					e.panicked = fmt.Sprintf("action %s: %v\n%s", a.Name, r, debug.Stack())
				}
			}()
			ctx := s.ctx
			if a.Timeout > 0 {
				bounded, cancel := context.WithTimeout(ctx, a.Timeout)
				defer cancel()
				ctx = bounded
			}
			e.Err = a.Do(ctx)
		}()
		s.complete(e)
	})
}

// complete queues a completion. After Close, the completion may be dropped.
func (s *Shell) complete(e queuedCompletion) {
	openfiles.Note(e.Err)
	select {
	case s.completions <- e:
	case <-s.ctx.Done():
	}
}

// Await returns the next completion, or false if none arrives before the Shell's clock reaches "until". A
// completion that is already queued is returned even if that time has passed, so Await(ctx, s.Now()) polls
// the queue. Once ctx has ended, Await always returns false.
func (s *Shell) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	if ctx.Err() != nil {
		return cluster.Completion{}, false
	}
	select {
	case e := <-s.completions:
		return s.deliver(e), true
	default:
	}
	s.timer.Reset(until - s.Now())
	defer s.timer.Stop()
	select {
	case e := <-s.completions:
		return s.deliver(e), true
	case <-s.timer.C:
	case <-ctx.Done():
	}
	return cluster.Completion{}, false
}

// The deliver method does the bookkeeping for a completion before Await returns it. If the completion is for
// an action that panicked, the panic is raised again here.
//
// If an operation's outcome is unknown, its client is never used again, so the client's goroutine is stopped.
func (s *Shell) deliver(e queuedCompletion) cluster.Completion {
	if e.panicked != "" {
		panic(e.panicked)
	}
	if e.Action != nil {
		return e.Completion
	}
	w := s.workers[e.Process]
	w.open = false
	s.exchanges = e.exchanges
	if cluster.OutcomeOf(e.Err) == history.Unknown {
		close(w.requests)
		delete(s.workers, e.Process)
	}
	return e.Completion
}

var _ traits.ExchangeRecorder = (*Shell)(nil)

// LastExchanges returns the raw requests and replies of the operation that [Shell.Await] returned last. It must be
// called from the goroutine that calls Await.
func (s *Shell) LastExchanges() exchange.List { return s.exchanges }

// ClientAddresses returns, for each node, the host:port at which this process reaches the node's first port.
func (s *Shell) ClientAddresses() map[history.NodeID]string {
	addrs := map[history.NodeID]string{}
	for n, addr := range s.addrs {
		if ports := cluster.PortsOf(s.sys, n); len(ports) > 0 {
			addrs[n] = addr.Harness[ports[0].Name]
		}
	}
	return addrs
}

// Roles returns the node roles that the system declares, or nil if it declares none. See cluster.RolesOf.
func (s *Shell) Roles() cluster.Roles { return cluster.DeclaredRoles(s.sys) }

// node returns the addresses of node n.
func (s *Shell) node(n history.NodeID) (cluster.Node, error) {
	addr, ok := s.addrs[n]
	if !ok {
		return cluster.Node{}, fmt.Errorf("%q is not a node of this cluster", n)
	}
	return cluster.Node{ID: n, Ports: addr.Harness, Listens: addr.Listens}, nil
}

// Ready returns nil if node n passes the system's readiness check.
func (s *Shell) Ready(ctx context.Context, n history.NodeID) error {
	at, err := s.node(n)
	if err != nil {
		return err
	}
	if err := s.sys.Ready(ctx, at); err != nil {
		return fmt.Errorf("%s does not serve: %w", n, err)
	}
	return nil
}

// reachableTimeout is how long a node may take to respond before it counts as unreachable.
const reachableTimeout = 500 * time.Millisecond

// Answers returns nil if node n passes its readiness check within half a second.
func (s *Shell) Answers(ctx context.Context, n history.NodeID) error {
	ctx, cancel := traits.WithAttemptTimeout(ctx, reachableTimeout)
	defer cancel()
	return s.Ready(ctx, n)
}

// Close cancels the operations and actions that are in progress, waits for them to return, and closes the
// clients. The caller must not start any operation or action after Close.
func (s *Shell) Close() {
	s.cancel()
	s.running.Wait()
	s.idleClients.close()
}
