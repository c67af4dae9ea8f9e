package live

import (
	"context"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// A worker is the goroutine that carries out the operations of one client process, one after the other.
// "Process" here means a logical client in the history, as in Jepsen.
//
// Shell.Invoke starts the worker when the process invokes its first operation. After an operation with an
// unknown outcome, the process is never used again (it "retires"), and the worker ends.
type worker struct {
	process  history.Process
	open     bool         // an operation is in flight; accessed only by Invoke and Await
	requests chan request // closed when the process retires
}

// A request tells a worker which operation to perform, and on which node.
type request struct {
	at       cluster.Node
	in       history.Input
	timeout  time.Duration
	fallback cluster.Node // zero unless the operation may be repeated there
}

// sendThrough performs the operation with a client of its node.
func (r request) sendThrough(ctx context.Context, client cluster.Client) (history.Output, error) {
	if repeating, ok := client.(cluster.RepeatingClient); ok && r.fallback.ID != "" {
		return repeating.InvokeOrRepeat(ctx, r.in, r.fallback)
	}
	return client.Invoke(ctx, r.in)
}

// run is the worker's main loop. It performs the operations that Shell.Invoke sends it, until the Shell is
// closed or an operation ends with an unknown outcome. It keeps one client for each node that it has sent an
// operation to.
func (w *worker) run(s *Shell, first cluster.Node) {
	clients := map[history.NodeID]cluster.Client{first.ID: s.client(first)} // most processes use one node
	defer func() {
		for _, client := range clients {
			_ = client.Close() // the error is irrelevant: the last operation is already recorded
		}
	}()
	for {
		select {
		case r, ok := <-w.requests:
			if !ok {
				return
			}
			if clients[r.at.ID] == nil {
				clients[r.at.ID] = s.sys.Open(r.at, s.object)
			}
			s.complete(w.do(s, clients[r.at.ID], r))
		case <-s.ctx.Done():
			return
		}
	}
}

// The method "do" performs one operation. It waits for the client to start up before it starts the
// operation's timeout, so that a slow start-up does not count against the operation.
func (w *worker) do(s *Shell, client cluster.Client, r request) queuedCompletion {
	if err := cluster.StartClient(s.ctx, client); err != nil {
		return queuedCompletion{Completion: cluster.Completion{
			Process: w.process,
			Err:     fmt.Errorf("%w: %w: %w", cluster.ErrNotAsked, err, cluster.ErrNoEffect),
		}}
	}
	ctx, cancel := context.WithTimeout(s.ctx, r.timeout)
	defer cancel()
	ctx = context.WithValue(ctx, processKey{}, w.process)
	var exchanges exchange.List
	ctx = exchange.NewContext(ctx, &exchanges)
	var asked history.NodeID
	out, err := r.sendThrough(cluster.WatchRedirect(ctx, &asked), client)
	return queuedCompletion{
		Completion: cluster.Completion{Process: w.process, Output: out, Node: asked, Err: err},
		exchanges:  exchanges,
	}
}

type processKey struct{}

// ProcessOf returns the process that an operation belongs to. ctx must be the context that a Shell passed to
// Client.Invoke.
func ProcessOf(ctx context.Context) (history.Process, bool) {
	p, ok := ctx.Value(processKey{}).(history.Process)
	return p, ok
}

// operationTimeout returns the timeout for an operation of client number p. The timeout is at most limit.
//
// If you change the fractions below, also change requiredOpTimeout in package declared, which depends on
// them.
func operationTimeout(limit time.Duration, p history.Process, f history.Func) time.Duration {
	// Spread the timeouts between 75% and 100% of the limit, so that the clients do not all give up at once.
	const steps = 16
	d := limit - limit/4*time.Duration(p/2%steps)/steps
	// A node that a partition has isolated is the likeliest to return stale data, so we want many reads to reach
	// it. But during a partition, most clients are soon stuck waiting for replies. So half of the clients give up
	// on a read early, which frees them to send more reads.
	if f.IsRead() && p%2 == 1 {
		d /= 4
	}
	return d
}
