package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"senkei/node/limits"
	"senkei/node/raft"
)

// This file is the receiving side of the transport. It accepts connections, verifies their handshake (hello.go) and
// delivers their frames. Frames to a peer go over a separate connection; see outgoing.go.

// handshakeTimeout is how long an inbound connection has to complete the TLS handshake and send its hello
// frame.
const handshakeTimeout = 5 * time.Second

// An inbound is a connection that a peer has opened to this server.
type inbound struct {
	conn net.Conn
	done chan struct{} // closed after its last frame is delivered
}

// accept serves each inbound connection in its own goroutine, until ctx ends. t.slots is a semaphore that
// limits the number of open connections. Connections beyond the limit are refused.
func (t *Transport) accept(ctx context.Context) {
	for {
		conn, err := t.listener.Accept()
		if ctx.Err() != nil {
			if err == nil {
				_ = conn.Close() // nobody has read or written anything yet
			}
			return
		}
		if err != nil {
			t.cfg.Logger.Warn("no connection accepted", "err", err)
			sleep(ctx, maxBackoff)
			continue
		}
		select {
		case t.slots <- struct{}{}:
			t.running.Go(func() {
				defer func() { <-t.slots }()
				t.serve(ctx, conn)
			})
		default:
			t.refuse(conn, raft.None, errTooManyConnections)
		}
	}
}

// refuse closes a connection and logs the reason. It logs nothing if a recent refusal had the same reason. "from" is
// the server that dialled, if it is known.
func (t *Transport) refuse(conn net.Conn, from raft.ID, reason error) {
	if t.refusals.add(reason.Error()) {
		t.cfg.Logger.Warn("refused a connection", "remote", conn.RemoteAddr().String(), "err", reason)

		// A wiped server learns of its loss from our handshake. It should do so before it can elect a leader
		// together with other wiped servers.
		t.skipBackoff(from)
	}
	_ = conn.Close() // nothing was written
}

// serve handles one inbound connection until it ends. It then closes the socket directly. It sends no TLS
// close alert, because that write could block if the peer does not read.
func (t *Transport) serve(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	answer, r, h, err := t.readHello(ctx, conn)
	if err == nil && t.cfg.Remind != nil {
		if err = t.cfg.Remind(h.From, h.Memory); err != nil {
			_ = answer.SetWriteDeadline(time.Now().Add(handshakeTimeout))
			_, _ = io.WriteString(answer, err.Error()) // best effort: otherwise the dialler just sees the connection close
		}
	}
	if err == nil {
		err = t.receive(h, conn, r)
	}
	if err != nil && ctx.Err() == nil {
		t.refuse(conn, h.From, err)
	}
}

// readHello reads and verifies the handshake within handshakeTimeout. It returns:
//   - conn, wrapped in TLS if TLS is enabled, so that the caller can write back to refuse the peer;
//   - the reader for the frames that follow the handshake;
//   - the decoded handshake.
func (t *Transport) readHello(ctx context.Context, conn net.Conn) (net.Conn, io.Reader, hello, error) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		alive := net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: time.Second, Count: 5}
		if err := tcp.SetKeepAliveConfig(alive); err != nil {
			return nil, nil, hello{}, fmt.Errorf("set keep-alive: %w", err)
		}
	}
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, nil, hello{}, fmt.Errorf("set deadline of handshake: %w", err)
	}
	var chain []*x509.Certificate
	tcp := conn
	if t.cfg.Security != nil {
		secured := tls.Server(conn, t.cfg.Security.serverConfig())
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, nil, hello{}, fmt.Errorf("agree on TLS: %w", err)
		}
		chain, conn = secured.ConnectionState().PeerCertificates, secured
	}
	r := bufio.NewReaderSize(conn, bufferBytes)
	data, err := readFrame(r, limits.HelloBytesMax)
	if err != nil {
		return nil, nil, hello{}, fmt.Errorf("read handshake: %w", err)
	}
	h, err := decodeHello(data)
	if err != nil {
		return nil, nil, hello{}, err
	}
	if err := h.check(t.cfg.ID, t.cfg.Cluster); err != nil {
		return nil, nil, hello{}, err
	}
	if t.cfg.Security != nil {
		if err := requireName(chain, h.From); err != nil {
			return nil, nil, hello{}, err
		}
	}
	if err := tcp.SetDeadline(time.Time{}); err != nil {
		return nil, nil, hello{}, fmt.Errorf("lift deadline of handshake: %w", err)
	}
	return conn, r, h, nil
}

// receive makes conn the peer's current inbound connection, in place of any previous one, and delivers its frames. It
// returns nil when the connection ends, or an error if the connection must be refused.
func (t *Transport) receive(h hello, conn net.Conn, r io.Reader) error {
	in := &inbound{conn: conn, done: make(chan struct{})}
	p, before, err := t.register(in, h)
	if err != nil {
		return err
	}
	defer t.unregister(p, in)
	if before != nil {
		<-before.done // so that frames stay in order
	}
	for {
		frame, err := readFrame(r, limits.FrameBytesMax)
		if errors.Is(err, errFrameTooLong) {
			return fmt.Errorf("from server %q: %w", p.id, err)
		}
		if err != nil {
			return nil
		}
		p.received.Add(1)
		t.cfg.Deliver(p.id, frame)
	}
}
