package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/certtest"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/transport/transporttest"
)

// world is a network on virtual time. Each transport's address is its ID.
type world struct {
	transporttest.Network
	t *testing.T

	mu    sync.Mutex
	dials []time.Time // the dial times of all transports
}

// inWorld runs a test on virtual time. It fails if a goroutine leaks.
func inWorld(t *testing.T, test func(t *testing.T, w *world)) {
	synctest.Test(t, func(t *testing.T) { test(t, &world{t: t}) })
}

// advanceTime advances virtual time, and waits until all goroutines are blocked.
func advanceTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// peersAt returns peers whose addresses are their IDs.
func peersAt(ids ...raft.ID) map[raft.ID]string {
	addrs := map[raft.ID]string{}
	for _, id := range ids {
		addrs[id] = string(id)
	}
	return addrs
}

// start starts a transport, and closes it when the test ends.
func (w *world) start(cfg Config) *node { return w.startOn(w.Listen(string(cfg.ID)), cfg) }

func (w *world) startOn(l net.Listener, cfg Config) *node {
	n := &node{frames: make(chan string, 1000), log: &safeBuffer{}}
	cfg.PeerAddr, cfg.Logger = l.Addr().String(), slog.New(slog.NewTextHandler(n.log, nil))
	cfg.Deliver = func(from raft.ID, frame []byte) { n.frames <- fmt.Sprintf("%s: %s", from, frame) }
	if cfg.Dial == nil {
		cfg.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			w.mu.Lock()
			w.dials = append(w.dials, time.Now())
			w.mu.Unlock()
			return w.Dial(ctx, addr)
		}
	}
	var err error
	n.Transport, err = New(l, cfg)
	require.NoError(w.t, err)
	w.t.Cleanup(func() {
		if n.ctx.Err() == nil {
			require.NoError(w.t, n.Close())
		}
	})
	return n
}

// dialled returns the times of all dials since the last call.
func (w *world) dialled() []time.Time {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	dials := w.dials
	w.dials = nil
	return dials
}

// connect dials n1 and sends the handshake h, unless h is nil.
func (w *world) connect(h *hello) net.Conn {
	conn, err := w.Dial(w.t.Context(), "n1")
	require.NoError(w.t, err)
	w.t.Cleanup(func() { _ = conn.Close() })
	if h != nil {
		h.To = "n1"
		data, err := encodeHello(*h)
		require.NoError(w.t, err)
		_, err = conn.Write(frame(data))
		require.NoError(w.t, err)
	}
	synctest.Wait()
	return conn
}

// accept accepts a connection and reads its handshake.
func (w *world) accept(l net.Listener) net.Conn {
	conn, err := l.Accept()
	require.NoError(w.t, err)
	w.t.Cleanup(func() { _ = conn.Close() })
	_, err = readFrame(conn, limits.HelloBytesMax)
	require.NoError(w.t, err)
	return conn
}

// isOpen reports whether the other end keeps the connection open without sending anything.
func isOpen(conn net.Conn) bool {
	synctest.Wait()
	_ = conn.SetReadDeadline(time.Now().Add(-1))
	_, err := conn.Read(nil)
	_ = conn.SetReadDeadline(time.Time{})
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// got returns the frames delivered since the last call.
func (n *node) got() (frames []string) {
	for synctest.Wait(); len(n.frames) > 0; {
		frames = append(frames, <-n.frames)
	}
	return frames
}

func (n *node) logged(text string) int { return strings.Count(n.log.String(), text) }

// requireBackoff asserts that the waits between dials start short and double up to the maximum.
func requireBackoff(t *testing.T, dials []time.Time) {
	t.Helper()
	require.Greater(t, len(dials), 10)
	waits := map[time.Duration]bool{}
	for i := range dials[1:] {
		wait, most := dials[i+1].Sub(dials[i]), min(minBackoff<<min(i, 10), maxBackoff)
		require.True(t, most/2 <= wait && wait < most, "wait %d is %v", i, wait)
		waits[wait] = true
	}
	require.Greater(t, len(waits), 7, "servers that lost a peer together do not dial together")
}

func TestRedialBacksOffUntilSettled(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2")})
		advanceTime(5 * time.Second)
		stranger := w.start(Config{ID: "n2", Cluster: "other"}) // it accepts, and closes at once
		advanceTime(5 * time.Second)
		require.NoError(t, stranger.Close())
		requireBackoff(t, w.dialled())
		require.Equal(t, 1, stranger.logged("refused a connection"))
		require.Equal(t, 1, n1.logged("\n"), "one line says that the peer is away")

		n2 := w.start(Config{ID: "n2"})
		advanceTime(time.Hour)
		require.Len(t, w.dialled(), 1, "a member's connection stays while there is nothing to send")
		require.Equal(t, 1, n1.logged("connected to peer"))
		require.NoError(t, n2.Close())
		lost := time.Now()
		advanceTime(5 * time.Second)
		requireBackoff(t, slices.Insert(w.dialled(), 0, lost))
		require.Equal(t, 2, n1.logged("no connection to peer"))
		require.NoError(t, n1.Close())
		require.Equal(t, 3, n1.logged("\n"))
		require.Zero(t, n2.logged("\n"), "a close is no trouble")
	})
}

func TestRemindCanRefuseEachConnection(t *testing.T) {
	for _, secured := range []bool{false, true} {
		inWorld(t, func(t *testing.T, w *world) {
			var term atomic.Uint64
			one := Config{ID: "n1", Peers: peersAt("n2"), Remember: func(to raft.ID) Memory { return Memory{Yours: "of " + string(to), Term: term.Load()} }}
			two := Config{ID: "n2", Remind: func(from raft.ID, m Memory) error {
				time.Sleep(time.Millisecond) // frames arrive meanwhile
				if m.Term == 0 {
					return fmt.Errorf("%s knows the disk %s\xff", from, m.Yours)
				}
				return nil
			}}
			if secured {
				a := certtest.New(t)
				one.Security, two.Security = security(a, "n1"), security(a, "n2")
			}
			n2, n1 := w.start(two), w.start(one)
			n1.Send("n2", []byte("unheard"))
			advanceTime(50 * time.Millisecond)
			const why = "n1 knows the disk of n2?"
			require.Equal(t, why, n1.Refusal("n2"))
			require.Empty(t, n1.Refusal("n3"))
			require.Empty(t, n2.got())
			require.Empty(t, n2.Stats(), "who is refused is no guest")
			require.Equal(t, 1, n2.logged("n1 knows the disk of n2"))

			w.Cut("n2")
			advanceTime(time.Second)
			require.Equal(t, why, n1.Refusal("n2"), "the reason stays once the peer has stopped")
			term.Store(1)
			w.Mend("n2")
			advanceTime(time.Second)
			require.Empty(t, n1.Refusal("n2"))
			n1.Send("n2", []byte("heard"))
			require.Equal(t, []string{"n1: heard"}, n2.got())
		})
	}
}

func TestOversizeRefusalEndsConnection(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		l := w.Listen("n2")
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2")})
		conn := w.accept(l)
		n1.Send("n2", []byte("which nobody reads"))
		synctest.Wait()
		_, err := conn.Write(make([]byte, 2*limits.HelloBytesMax))
		require.Error(t, err)
		synctest.Wait()
		require.Equal(t, PeerStats{Dropped: 1}, n1.Stats()["n2"])
	})
}

func TestReconnectSendsOnlyQueuedFramesInOrder(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		l := w.Listen("n2")
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2")})
		n1.Send("n2", []byte("read"))
		n1.Send("n2", []byte("not read"))
		old := w.accept(l)
		_, err := readFrame(old, 100)
		require.NoError(t, err)
		n1.SendBehind("n2", []byte("3"))
		n1.Send("n2", []byte("1"))
		n1.SendBehind("n2", []byte("4"))
		n1.Send("n2", []byte("2"))
		n2 := w.start(Config{ID: "n2"})
		require.NoError(t, old.Close())
		advanceTime(time.Second)
		require.Equal(t, []string{"n1: 1", "n1: 2", "n1: 3", "n1: 4"}, n2.got())
		require.Equal(t, PeerStats{Sent: 4, Dropped: 2}, n1.Stats()["n2"])
		require.Equal(t, PeerStats{Received: 4}, n2.Stats()["n1"])
	})
}

func TestFramesForAPeerThatIsAwayAreAllDroppedByTheNextDial(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2")})
		for range 3 {
			n1.Send("n2", nil)
			n1.SendBehind("n2", make([]byte, bulkBatchBytes))
		}
		advanceTime(minBackoff)
		require.Equal(t, PeerStats{Dropped: 6}, n1.Stats()["n2"])
	})
}

func TestFramesThatWaitFollowAPeerToItsNewAddress(t *testing.T) {
	for _, old := range []string{"silent", "refusing"} {
		inWorld(t, func(t *testing.T, w *world) {
			w.Listen("silent")
			n1, n2 := w.start(Config{ID: "n1", Peers: map[raft.ID]string{"n2": old}}), w.start(Config{ID: "n2"})
			synctest.Wait()
			n1.Send("n2", []byte("waits"))
			n1.SetPeers(peersAt("n2"))
			require.Equal(t, []string{"n1: waits"}, n2.got(), "the old address was %s", old)
		})
	}
}

func TestAPeerIsNotDialledAtANewAddressBeforeTheOldDialHasEnded(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var dialling atomic.Int64
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2"), Dial: func(context.Context, string) (net.Conn, error) {
			dialling.Add(1)
			defer dialling.Add(-1)
			time.Sleep(time.Second)
			return nil, io.EOF
		}})
		for _, addr := range []string{"second", "", "third"} {
			synctest.Wait()
			n1.SetPeers(map[raft.ID]string{"n2": addr})
		}
		advanceTime(time.Second / 2)
		require.Equal(t, int64(1), dialling.Load())
		require.NoError(t, n1.Close())
		require.Zero(t, dialling.Load(), "Close waits for it")
	})
}

func TestAPeerThatLosesItsAddressLosesItsFrames(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.Listen("n2")
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2")})
		n1.Send("n2", nil)
		n1.SetPeers(map[raft.ID]string{"n2": ""})
		w.dialled()
		n1.Send("n2", nil)
		require.Equal(t, PeerStats{Dropped: 2}, n1.Stats()["n2"])
		advanceTime(time.Second)
		require.Empty(t, w.dialled())
	})
}

func TestGuestConnectionClosesWhenIdle(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1, l := w.start(Config{ID: "n1"}), w.Listen("n2")
		w.connect(&hello{From: "n2", PeerAddr: "n2"})
		for _, send := range []func(raft.ID, []byte){n1.Send, n1.SendBehind} {
			advanceTime(time.Minute)
			require.Empty(t, w.dialled())
			send("n2", nil)
			conn := w.accept(l)
			for i := range 3 {
				if i > 0 {
					send("n2", nil)
				}
				_, err := readFrame(conn, 0)
				require.NoError(t, err)
				advanceTime(guestIdleTime - 1)
				require.True(t, isOpen(conn))
			}
			advanceTime(1)
			require.False(t, isOpen(conn))
			require.Len(t, w.dialled(), 1)
		}
		require.Zero(t, n1.logged("no connection to peer"))
	})
}

func TestAGuestBecomesAMemberAndAGuestAgain(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1, said, given := w.start(Config{ID: "n1"}), w.Listen("said"), w.Listen("given")
		w.connect(&hello{From: "n2", PeerAddr: "before", ClientAddr: "before"})
		in := w.connect(&hello{From: "n2", PeerAddr: "said", ClientAddr: "now"})
		require.Equal(t, "now", n1.ClientAddr("n2"))
		for l, addr := range map[net.Listener]string{said: "said", given: "given"} {
			n1.SetPeers(map[raft.ID]string{"n2": addr})
			member := w.accept(l)
			advanceTime(time.Minute)
			n1.SetPeers(map[raft.ID]string{"n2": addr, "n3": ""})
			require.True(t, isOpen(member))
			n1.SetPeers(nil)
			require.False(t, isOpen(member))
		}
		n1.Send("n2", nil)
		guest := w.accept(said)
		require.NoError(t, in.Close())
		synctest.Wait()
		require.False(t, isOpen(guest))
		require.Empty(t, n1.Stats())
	})
}

func TestAMemberThatHangsUpStaysKnown(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1 := w.start(Config{ID: "n1", Peers: map[raft.ID]string{"n2": ""}})
		require.NoError(t, w.connect(&hello{From: "n2", ClientAddr: "of n2"}).Close())
		synctest.Wait()
		require.Equal(t, "of n2", n1.ClientAddr("n2"))
		require.Zero(t, n1.logged("\n"))
	})
}

func TestReplacedConnectionReleasesItsSlot(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1 := w.start(Config{ID: "n1"})
		before := w.connect(&hello{From: "n2"})
		for range 2 * limits.ConnectionsMax {
			require.False(t, isOpen(w.connect(&hello{From: "n2", Cluster: "other"})))
			require.True(t, isOpen(before), "who is refused replaces nobody")
			conn := w.connect(&hello{From: "n2"})
			require.True(t, isOpen(conn))
			require.False(t, isOpen(before))
			before = conn
		}
		require.False(t, isOpen(w.connect(&hello{From: "n1"})))
		require.Equal(t, 2, n1.logged("refused a connection"), "each reason once")
	})
}

func TestOnlyGuestsThatAreConnectedCountAgainstTheirBound(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.start(Config{ID: "n1", Peers: map[raft.ID]string{"n2": "", "n3": ""}})
		var last net.Conn
		for i := range limits.GuestsMax {
			last = w.connect(&hello{From: raft.ID(fmt.Sprint(i))})
			require.True(t, isOpen(last))
		}
		require.False(t, isOpen(w.connect(&hello{From: "new"})))
		require.True(t, isOpen(w.connect(&hello{From: "0"})), "a guest may dial again")
		require.NoError(t, last.Close())
		synctest.Wait()
		require.True(t, isOpen(w.connect(&hello{From: "new"})))
	})
}

func TestOnlyTheHandshakeAndTheRefusalHaveADeadline(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1 := w.start(Config{ID: "n1", Remind: func(from raft.ID, _ Memory) error {
			if from == "n3" {
				return errors.New("which nobody reads")
			}
			return nil
		}})
		silent, greeted, refused := w.connect(nil), w.connect(&hello{From: "n2"}), w.connect(&hello{From: "n3"})
		advanceTime(handshakeTimeout - 1)
		require.True(t, isOpen(silent))
		advanceTime(1)
		require.False(t, isOpen(silent))
		require.False(t, isOpen(refused))
		require.Equal(t, 1, n1.logged("read handshake: "))
		advanceTime(time.Hour)
		require.True(t, isOpen(greeted))
	})
}

func TestAHandshakeOfTLSThatHangsIsGivenUpAtBothEnds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		l := w.Listen("n2")
		n1 := w.start(Config{ID: "n1", Peers: peersAt("n2"), Security: security(certtest.New(t), "n1")})
		out, err := l.Accept()
		require.NoError(t, err)
		in := w.connect(nil)
		advanceTime(tlsHandshakeTimeout - 1)
		require.True(t, isOpen(out))
		advanceTime(1)
		require.False(t, isOpen(out))
		require.Equal(t, 1, n1.logged("agree on TLS"))
		advanceTime(handshakeTimeout - tlsHandshakeTimeout)
		require.False(t, isOpen(in))
	})
}

func TestOldTLSAndWrongCertificatesAreRefused(t *testing.T) {
	a := certtest.New(t)
	handshake := func(dialling, accepting *tls.Config) (dialler, accepter error) {
		l := reserve(t)
		defer l.Close()
		accepted := make(chan error, 1)
		go func() {
			conn, err := l.Accept()
			if err == nil {
				defer conn.Close()
				err = tls.Server(conn, accepting).Handshake()
			}
			accepted <- err
		}()
		conn, err := tls.Dial("tcp", l.Addr().String(), dialling)
		if err == nil {
			defer conn.Close()
		}
		return err, <-accepted
	}
	for want, spoil := range map[string]func(dialling, accepting *tls.Config){
		"unsupported versions":           func(d, _ *tls.Config) { d.MinVersion, d.MaxVersion = 0, tls.VersionTLS12 },
		"protocol version not supported": func(_, a *tls.Config) { a.MinVersion, a.MaxVersion = 0, tls.VersionTLS12 },
		"didn't provide a certificate":   func(d, _ *tls.Config) { d.GetClientCertificate = nil },
		`does not name server "n2"`:      func(_, c *tls.Config) { c.Certificates[0] = a.Sign(nil, "N2") },
	} {
		dialling, accepting := security(a, "n1").clientConfig("n2"), security(a, "n2").serverConfig()
		spoil(dialling, accepting)
		require.ErrorContains(t, errors.Join(handshake(dialling, accepting)), want)
	}
}

// counted is a connection that counts as open until it is closed locally.
type counted struct {
	net.Conn
	closed func()
}

func (c counted) Close() error {
	c.closed()
	return c.Conn.Close()
}

// countingListener counts the connections that it has accepted and that are not closed yet.
type countingListener struct {
	net.Listener
	open atomic.Int64
}

func (l *countingListener) count(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	l.open.Add(1)
	return counted{conn, sync.OnceFunc(func() { l.open.Add(-1) })}, nil
}

func (l *countingListener) Accept() (net.Conn, error) { return l.count(l.Listener.Accept()) }

func TestAConnectionThatTheOtherEndHasClosedIsClosedHereToo(t *testing.T) {
	for _, secured := range []bool{false, true} {
		inWorld(t, func(t *testing.T, w *world) {
			var s *Security
			if secured {
				s = security(certtest.New(t), "n1")
			}
			l, theirs := &countingListener{Listener: w.Listen("n1")}, w.Listen("n2")
			w.startOn(l, Config{ID: "n1", Peers: peersAt("n2"), Security: s, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
				return l.count(w.Dial(ctx, addr))
			}})
			out, err := theirs.Accept()
			require.NoError(t, err)
			in := w.connect(&hello{From: "n2"})
			require.NoError(t, errors.Join(theirs.Close(), out.Close(), in.Close()))
			synctest.Wait()
			require.Zero(t, l.open.Load())
		})
	}
}

// failingListener fails its first few Accept calls, and its Close.
type failingListener struct {
	net.Listener
	fails int
}

var errListener = errors.New("too many open files")

func (l *failingListener) Accept() (net.Conn, error) {
	if l.fails--; l.fails >= 0 {
		return nil, errListener
	}
	return l.Listener.Accept()
}

func (l *failingListener) Close() error { return errors.Join(l.Listener.Close(), errListener) }

func TestAListenerThatFailsIsAskedAgainAfterAPause(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		n1, began := w.startOn(&failingListener{w.Listen("n1"), 3}, Config{ID: "n1"}), time.Now()
		require.True(t, isOpen(w.connect(&hello{From: "n2"})))
		require.Equal(t, 3*maxBackoff, time.Since(began))
		require.Equal(t, 3, n1.logged("no connection accepted"))
		require.ErrorIs(t, n1.Close(), errListener)
	})
}

func TestCloseInterruptsBlockedConnections(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.Listen("not accepting")
		stuck, idle := w.Listen("not reading"), w.Listen("idle")
		n1 := w.start(Config{ID: "n1", Peers: peersAt("away", "not accepting", "not reading", "idle")})
		n1.Send("not reading", nil)
		conns := []net.Conn{w.accept(stuck), w.accept(idle), w.connect(nil), w.connect(&hello{From: "guest", PeerAddr: "guest"})}
		advanceTime(time.Second)
		began, log := time.Now(), n1.log.String()
		require.NoError(t, n1.Close())
		require.Zero(t, time.Since(began))
		require.Equal(t, log, n1.log.String())
		require.False(t, slices.ContainsFunc(conns, isOpen))
		_, err := w.Dial(t.Context(), "n1")
		require.Error(t, err)
		n1.SetPeers(peersAt("late"))
		require.NotContains(t, n1.Stats(), raft.ID("late"))
	})
}
