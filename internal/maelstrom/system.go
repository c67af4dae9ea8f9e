package maelstrom

import (
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/protocol"
	"senkei/internal/maelstrom/workload"
)

// system implements cluster.System. The harness uses it to open clients, and to check that nodes are ready.
//
// The methods Ports and Launch return zero values. The nodes need no ports, because they talk through pipes.
// They need no launch instructions, because this package starts them itself.
type system struct{ cluster *pipeCluster }

func (system) Name() string                           { return record.Maelstrom }
func (system) Ports() []cluster.Port                  { return nil }
func (system) Launch(cluster.Endpoint) cluster.Launch { return cluster.Launch{} }

func (s system) Functions(history.Object) []history.Func { return s.cluster.run.workload.Functions }

// Ready returns nil if the node has answered "init" and is still running. It sends no message, because Maelstrom's
// protocol has no health check that every node understands.
func (s system) Ready(_ context.Context, at cluster.Node) error {
	if !s.cluster.nodes[at.ID].isServing() {
		return errors.New("it is down")
	}
	return nil
}

func (s system) Open(at cluster.Node, _ history.Object) cluster.Client {
	run := s.cluster.run
	conn := s.cluster.network.OpenClient()
	timeout := run.workload.Timeout(run.settings.Latency.Mean)
	return client{cluster: s.cluster, conn: conn, session: newSession(conn, at.ID, timeout)}
}

// errNoReply is wrapped by the error of a request that timed out.
var errNoReply = errors.New("no reply")

// newSession returns a session with a node. Each request waits for at most timeout.
func newSession(conn *network.Client, node history.NodeID, timeout time.Duration) *workload.Session {
	exchange := func(ctx context.Context, request protocol.Fields) (protocol.Message, error) {
		ctx, cancel := context.WithTimeoutCause(ctx, timeout, errNoReply)
		defer cancel()
		reply, err := conn.Call(ctx, string(node), request)
		if errors.Is(err, errNoReply) {
			err = fmt.Errorf("%w to %s within %v", err, request["type"], timeout)
		}
		return reply, err
	}
	return &workload.Session{Exchange: exchange}
}

// client implements cluster.Client.
type client struct {
	cluster *pipeCluster
	conn    *network.Client
	session *workload.Session
}

func (c client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	if p, ok := live.ProcessOf(ctx); ok {
		c.cluster.noteProcess(c.conn.Name(), p)
	}
	run := c.cluster.run
	out, err := run.workload.Perform(ctx, c.session, in)
	return out, run.secrets.Error(err)
}

func (c client) Close() error {
	c.conn.Close()
	return nil
}
