package docker

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"senkei/harness/cluster/internal/duplex"
	"senkei/harness/cluster/loopback"
	"senkei/harness/internal/openfiles"
)

// A gate is the address on 127.0.0.1 at which clients reach one port of a node. It forwards connections to the node,
// and stops listening while the node does not listen.
//
// Docker's published ports cannot serve for this. They accept a connection before they dial the container, so a client
// cannot tell a dead node from one that died with its request, and must record the outcome as unknown. A shut gate
// refuses the connection, as the port of a dead local process does. The client has then sent nothing, and knows it.
//
// No outcome depends on when a gate opens or shuts. If it shuts early or opens late, a request fails that the node
// could have served, and that request was indeed never sent. If it shuts late, it accepts a connection and ends it, and
// the outcome is unknown.
type gate struct {
	port loopback.Port
	dial func(context.Context) (net.Conn, error) // connects to the node's port

	ctx     context.Context // ended by close
	cancel  context.CancelFunc
	running sync.WaitGroup
	wake    chan struct{} // tells reopenLoop that the gate is shut and not held

	mu       sync.Mutex
	listener net.Listener // nil while the gate is shut
	held     bool         // see hold; implies that the gate is shut
	used     bool         // a client has connected at least once
}

const (
	// reopenInterval is how often a shut gate tries the node's port.
	reopenInterval = 10 * time.Millisecond
	// reopenTimeout limits one such try, whose packets a fault may drop.
	reopenTimeout = 2 * time.Second
)

// newGate returns an open gate, which takes over the reservation of port, also after an error. If the node refuses a
// connection, the error of dial must wrap syscall.ECONNREFUSED.
func newGate(port loopback.Port, dial func(context.Context) (net.Conn, error)) (*gate, error) {
	g := &gate{port: port, dial: dial, wake: make(chan struct{}, 1)}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	if err := g.listen(); err != nil {
		g.close()
		return nil, err
	}
	g.running.Go(g.reopenLoop)
	return g, nil
}

// address returns the host:port that clients dial. It never changes.
func (g *gate) address() string { return g.port.String() }

// listen opens the gate, unless it is open or held.
func (g *gate) listen() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.listener != nil || g.held || g.ctx.Err() != nil {
		return nil
	}

	listener, err := net.Listen("tcp", g.address())
	if err != nil {
		return err
	}
	g.listener = listener
	g.running.Go(func() { g.acceptLoop(listener) })
	return nil
}

// acceptLoop forwards connections until the listener is closed or fails.
func (g *gate) acceptLoop(listener net.Listener) {
	defer g.shut(listener)
	for {
		client, err := openfiles.Admit(listener.Accept())
		if err != nil {
			return
		}
		g.running.Go(func() { g.forward(listener, client) })
	}
}

// forward carries a connection that the listener accepted to the node.
func (g *gate) forward(listener net.Listener, client net.Conn) {
	defer client.Close()
	g.mu.Lock()
	g.used = true
	g.mu.Unlock()

	server, err := duplex.Dial(g.ctx, g.dial)
	switch {
	case err == nil:
		duplex.Join(g.ctx, client, server)
	case errors.Is(err, syscall.ECONNREFUSED):
		// The node has crashed, or does not listen yet. Shut before the client sees the end of its connection, so
		// that its next one is refused.
		g.shut(listener)
	}
}

// shut closes the listener until the node listens again. It does nothing if the gate has replaced that listener,
// because the caller's news is then out of date.
func (g *gate) shut(listener net.Listener) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.listener == listener {
		_ = listener.Close()
		g.listener = nil
		g.wakeUp()
	}
}

// hold shuts the gate until release is called, whether or not the node listens. Established connections stay.
func (g *gate) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = true
	if g.listener != nil {
		_ = g.listener.Close()
		g.listener = nil
	}
}

// release undoes hold. The gate opens as soon as the node listens.
func (g *gate) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = false
	g.wakeUp()
}

func (g *gate) wakeUp() {
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// reopenLoop polls the node's port whenever the gate is shut and not held.
func (g *gate) reopenLoop() {
	var retry <-chan time.Time
	for {
		select {
		case <-g.wake:
		case <-retry:
		case <-g.ctx.Done():
			return
		}

		retry = nil
		if err := g.reopen(g.ctx); err != nil {
			retry = time.After(reopenInterval)
		}
	}
}

// reopen opens the gate if the node listens. It does nothing if the gate is open or held.
func (g *gate) reopen(ctx context.Context) error {
	g.mu.Lock()
	isWaiting, used := g.listener == nil && !g.held, g.used
	g.mu.Unlock()
	if !isWaiting {
		return nil
	}

	// Leave a port alone that no client uses, such as the one for peers. Many stores log an error about a connection
	// there that says nothing.
	if used {
		ctx, cancel := context.WithTimeout(ctx, reopenTimeout)
		defer cancel()
		server, err := g.dial(ctx)
		if err != nil {
			return err
		}
		_ = server.Close()
	}
	return g.listen()
}

// close ends all connections, and gives up the gate's address.
func (g *gate) close() {
	g.cancel()
	g.hold()
	g.running.Wait()
	g.port.Release()
}
