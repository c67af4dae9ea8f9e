package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"senkei/node/limits"
	"senkei/node/raft"
)

// This file is the sending side of the transport. One goroutine per peer runs keepConnected, which dials the peer,
// sends the handshake (hello.go) and then writes the frames from the peer's queue.

const (
	dialTimeout = 500 * time.Millisecond
	minBackoff  = 10 * time.Millisecond
	maxBackoff  = 500 * time.Millisecond
	// userTimeout (TCP_USER_TIMEOUT) is how long sent data may stay unacknowledged before the connection is
	// dropped. It is short so that servers reconnect quickly after a partition. Once the partition heals, a
	// new connection works at once, whereas the old one would first wait out TCP's retransmission backoff.
	userTimeout = time.Second
	// tlsHandshakeTimeout limits how long the TLS handshake of an outbound connection may take.
	tlsHandshakeTimeout = 2 * time.Second
	// guestIdleTime is how long an idle connection to a guest stays open. A guest is a peer that is not a member.
	guestIdleTime = 2 * time.Second
	// settleTime is how long a connection must last to count as established. A successful dial is not enough, because a
	// peer refuses a connection by accepting it and then closing it.
	settleTime = 100 * time.Millisecond
)

// dialer keeps Go's default of TCP_NODELAY, so small writes are sent at once.
var dialer = net.Dialer{
	Timeout:         dialTimeout,
	KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3},
	Control:         setUserTimeout,
}

// keepConnected keeps a connection to the peer open, redialling with backoff, and sends its queued frames. If
// the peer is not a cluster member, we dial only when there are frames to send.
func (t *Transport) keepConnected(ctx context.Context, p *peer, r route) {
	logger := t.cfg.Logger.With("peer", string(p.id))
	backoff, logged := minBackoff, false // logged: the current outage has been reported
	attempt, reportedAddr := r, ""
	for {
		if r.guest && !p.queue.await(ctx) {
			return
		}
		settled, err := t.connectOnce(ctx, p, attempt, func() {
			p.refusal.Store("")
			logger.Info("connected to peer", "addr", attempt.addr)
		})
		if ctx.Err() != nil {
			return
		}
		var refused refusedError
		if errors.As(err, &refused) {
			// A new reason is worth reporting even in the middle of an outage, because it has the remedy.
			previous := p.refusal.Swap(string(refused))
			logged = logged && previous == string(refused)
		}
		if settled {
			backoff, logged = minBackoff, false
		}
		if errors.Is(err, errIdle) {
			continue
		}
		if !logged {
			logger.Warn("no connection to peer", "addr", attempt.addr, "err", err)
			logged = true
		}

		// The member may have moved while we were down. The leader would tell us, but if that is the member itself, it
		// must first get our answer. So alternate between the stored address and the one that it advertises.
		advertised := cmp.Or(t.advertisedAddr(p), r.addr)
		switch {
		case settled || attempt != r || advertised == r.addr:
			attempt = r
		case t.cfg.MayMove != nil && t.cfg.MayMove(p.id):
			attempt.addr = advertised
		case advertised != reportedAddr:
			logger.Warn("a peer that cannot be reached advertises another address: if it has moved, correct --peers",
				"addr", r.addr, "advertises", advertised)
			reportedAddr = advertised
		}

		select {
		case <-time.After(backoff/2 + rand.N(backoff/2)):
		case <-p.redial:
		case <-ctx.Done():
		}
		backoff = min(2*backoff, maxBackoff)
	}
}

// advertisedAddr returns the address that the peer's own configuration has for it, or "" if no handshake has told us.
func (t *Transport) advertisedAddr(p *peer) string {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return p.listedAddr
}

// skipBackoff makes the next dial of a peer happen without delay.
func (t *Transport) skipBackoff(id raft.ID) {
	t.mu.RLock()
	defer t.mu.RUnlock()

	if p, known := t.peers[id]; known {
		select {
		case p.redial <- struct{}{}:
		default:
		}
	}
}

// connectOnce dials the peer and sends frames until the connection ends. The error says why it ended.
//
// A connection counts as established, or "settled", once it has lasted for settleTime. At that moment
// connectOnce calls onSettled. The settled result reports whether the connection lasted that long.
func (t *Transport) connectOnce(ctx context.Context, p *peer, r route, onSettled func()) (settled bool, err error) {
	tcp, conn, err := t.dial(ctx, p.id, r.addr)
	if err != nil {
		// The dial failed, so drop the queued frames. They would only delay newer frames once the peer is
		// back, and Raft resends anything that still matters.
		//
		// Keep the frames if ctx was cancelled. The peer's address may just have changed, and they can then
		// go to the new address.
		if ctx.Err() == nil {
			p.dropped.Add(uint64(p.queue.drop()))
		}
		return false, err
	}
	// Close the TCP connection directly. Closing the TLS connection would send a close alert, which could
	// block on a peer that does not read.
	stop := context.AfterFunc(ctx, func() { _ = tcp.Close() })
	defer stop()
	defer func() { _ = tcp.Close() }()
	gone := make(chan error, 1)
	t.running.Go(func() { gone <- awaitEnd(tcp, conn) })

	greeting, err := t.cfg.hello(p.id)
	if err != nil {
		return false, err
	}
	w := frameWriter{conn: conn}
	if err := w.write(greeting); err != nil {
		return false, err
	}
	settle, idle := time.NewTimer(settleTime), time.NewTimer(guestIdleTime)
	defer settle.Stop()
	defer idle.Stop()
	for {
		// Frames that were queued during the last write go out together.
		if frames := p.queue.take(); len(frames) > 0 {
			if err := w.write(frames...); err != nil {
				p.dropped.Add(uint64(len(frames)))
				return settled, err
			}
			p.sent.Add(uint64(len(frames)))
			idle.Reset(guestIdleTime)
		}
		select {
		case err := <-gone:
			return settled, err
		case <-settle.C:
			settled = true
			onSettled()
		case <-idle.C:
			if r.guest {
				return settled, errIdle
			}
		case <-p.queue.ready:
		}
	}
}

// errIdle is the reason for closing an idle connection to a guest, which is a peer that is not a member.
var errIdle = errors.New("there is nothing to send")

// dial connects to a server. The caller must write to conn, and close tcp. If TLS is enabled, conn is a
// TLS connection on top of tcp. Otherwise the two are the same.
func (t *Transport) dial(ctx context.Context, to raft.ID, addr string) (tcp, conn net.Conn, err error) {
	tcp, err = t.cfg.Dial(ctx, addr)
	if err != nil || t.cfg.Security == nil {
		return tcp, tcp, err
	}
	secured := tls.Client(tcp, t.cfg.Security.clientConfig(to))
	ctx, cancel := context.WithTimeout(ctx, tlsHandshakeTimeout)
	defer cancel()
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = tcp.Close() // nothing was written that matters
		return nil, nil, fmt.Errorf("agree on TLS: %w", err)
	}
	return tcp, secured, nil
}

// refusedError is the reason that a peer sent for refusing a connection.
type refusedError string

func (e refusedError) Error() string { return "the peer refuses the connection: " + string(e) }

// awaitEnd blocks until an outbound connection ends, and returns the reason. It waits by reading, because a
// read notices a closed connection much sooner than a write does.
//
// The only thing that the peer ever sends here is its reason for refusing the connection. awaitEnd returns
// that text as a refusedError.
func awaitEnd(tcp, conn net.Conn) error {
	reason, err := io.ReadAll(io.LimitReader(conn, limits.HelloBytesMax))
	_ = tcp.Close() // unblocks any write in progress
	switch {
	case len(reason) > 0:
		return refusedError(strings.ToValidUTF8(string(reason), "?"))
	case err == nil:
		return errors.New("the peer closed the connection")
	default:
		return err
	}
}

func sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
