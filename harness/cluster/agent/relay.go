package agent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"senkei/harness/cluster/internal/duplex"
)

// This file implements a relay, which tunnels many TCP connections through a single byte stream. The harness
// sends all commands to the agents through a relay. Clients use it too if the containers cannot be dialled directly,
// for example because the Docker daemon runs on another machine.
//
// The near end of a relay (Relay) runs in the harness. The far end (ServeRelay) runs in the containers'
// network. For each connection, the near end sends a line with the address to dial, and the far end answers with one
// byte, the outcome of its dial. Data flows only after that.

// RelayArg is the argument that makes the agent serve a relay over its standard input and output.
const RelayArg = "relay"

// dialTimeout limits how long ServeRelay waits to connect to an address.
const dialTimeout = 5 * time.Second

// The outcomes of a dial at the far end.
const (
	dialConnected byte = iota
	dialRefused
	dialFailed
)

func relayConfig() *yamux.Config {
	c := yamux.DefaultConfig()
	c.LogOutput = io.Discard // errors are returned by the affected connection anyway

	// These timeouts end the whole session, and with it all control over the network faults. The session must
	// outlast a stalled daemon or a suspended harness, so only callers give up, each on its own connection.
	c.ConnectionWriteTimeout = 24 * time.Hour
	c.StreamOpenTimeout = 0
	return c
}

// ServeRelay runs the far end of a relay until the stream ends.
func ServeRelay(stream io.ReadWriteCloser) error {
	session, err := yamux.Server(stream, relayConfig())
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for {
		near, err := session.Accept()
		if isEndOfStream(err) {
			return nil
		}
		if err != nil {
			return err
		}
		running.Go(func() { serveDial(ctx, near) })
	}
}

// isEndOfStream reports whether err means that the near end has closed the stream. A write may be the first to notice.
func isEndOfStream(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || errors.Is(err, syscall.EPIPE)
}

// serveDial dials the address that the near end asks for, reports the outcome, and then carries the connection.
func serveDial(ctx context.Context, near net.Conn) {
	defer near.Close()

	// The buffer holds nothing beyond the line, because the near end waits for the outcome.
	to, err := bufio.NewReader(near).ReadString('\n')
	if err != nil {
		return
	}

	// A failure to report the outcome means that the session has ended, which the near end notices by itself.
	dialer := net.Dialer{Timeout: dialTimeout}
	far, err := duplex.Dial(ctx, func(ctx context.Context) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", strings.TrimSpace(to))
	})
	switch {
	case err == nil:
		_, _ = near.Write([]byte{dialConnected})
		duplex.Join(ctx, near, far)
	case errors.Is(err, syscall.ECONNREFUSED):
		_, _ = near.Write([]byte{dialRefused})
	default:
		_, _ = near.Write([]byte{dialFailed})
	}
}

// Relay tunnels TCP connections through a single byte stream. [ServeRelay] runs at the other end of the
// stream, and dials the connections' destinations.
type Relay struct {
	session *yamux.Session
}

// NewRelay returns a relay over a stream whose other end is served by ServeRelay.
func NewRelay(stream io.ReadWriteCloser) (*Relay, error) {
	session, err := yamux.Client(stream, relayConfig())
	if err != nil {
		return nil, err
	}
	return &Relay{session: session}, nil
}

// Dial makes the far end connect to a TCP address, and returns the connection once it is established. If the
// destination refuses it, the error wraps [syscall.ECONNREFUSED].
//
// Closing the connection closes only its sending half. It ends when the destination has closed the other.
func (r *Relay) Dial(ctx context.Context, to string) (net.Conn, error) {
	conn, err := r.session.Open()
	if err != nil {
		return nil, fmt.Errorf("dial %s through the relay: %w", to, err)
	}

	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	err = requestDial(conn, to)
	if interrupted := !stop(); interrupted {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("dial %s through the relay: %w", to, err)
	}
	return conn, nil
}

// requestDial is the near end's counterpart of serveDial.
func requestDial(conn net.Conn, to string) error {
	if _, err := io.WriteString(conn, to+"\n"); err != nil {
		return err
	}

	var outcome [1]byte
	if _, err := io.ReadFull(conn, outcome[:]); err != nil {
		return err
	}
	switch outcome[0] {
	case dialConnected:
		return nil
	case dialRefused:
		return syscall.ECONNREFUSED
	default:
		return errors.New("it is unreachable")
	}
}

// HasEnded reports whether the stream has ended or the relay was closed. No dial can succeed after that.
func (r *Relay) HasEnded() bool { return r.session.IsClosed() }

// Close shuts down the relay and every connection that runs through it.
func (r *Relay) Close() error { return r.session.Close() }
