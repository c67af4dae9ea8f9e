//go:build linux

package local

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/internal/openfiles"
)

// rig is a proxy whose dialling and listening ends are both driven by the test.
type rig struct {
	t                 *testing.T
	peer              *net.TCPListener
	forward, backward *link
	proxy             *proxy
}

func newRig(t *testing.T) *rig {
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	r := &rig{t: t, peer: peer.(*net.TCPListener), forward: newLink(), backward: newLink()}
	links := func(*net.TCPConn) (forward, backward *link) { return r.forward, r.backward }
	r.proxy, err = newProxy("127.0.0.1:0", peer.Addr().String(), links)
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = peer.Close()
		r.proxy.close()
	})
	return r
}

func (r *rig) dial() *net.TCPConn {
	r.t.Helper()
	conn, err := net.Dial("tcp", r.proxy.addr())
	require.NoError(r.t, err)
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn.(*net.TCPConn)
}

func (r *rig) accept() *net.TCPConn {
	r.t.Helper()
	require.NoError(r.t, r.peer.SetDeadline(time.Now().Add(10*time.Second)))
	conn, err := r.peer.AcceptTCP()
	require.NoError(r.t, err)
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// connect returns both ends of a connection that has carried a byte each way.
func (r *rig) connect() (client, server *net.TCPConn) {
	r.t.Helper()
	client = r.dial()
	server = r.accept()
	r.expectDelivery(client, server)
	r.expectDelivery(server, client)
	return client, server
}

func (r *rig) expectDelivery(from, to net.Conn) {
	r.t.Helper()
	r.send(from, "x")
	require.NoError(r.t, to.SetReadDeadline(time.Now().Add(10*time.Second)))
	got := make([]byte, 1)
	_, err := io.ReadFull(to, got)
	require.NoError(r.t, err)
	require.Equal(r.t, "x", string(got))
}

func (r *rig) send(from net.Conn, text string) {
	r.t.Helper()
	_, err := io.WriteString(from, text)
	require.NoError(r.t, err)
}

// expectSilence requires that neither data nor EOF arrives for a while.
func (r *rig) expectSilence(conn net.Conn) {
	r.t.Helper()
	require.NoError(r.t, conn.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
	n, err := conn.Read(make([]byte, 1))
	require.Zero(r.t, n)
	require.ErrorIs(r.t, err, os.ErrDeadlineExceeded)
}

func (r *rig) expectReset(conn net.Conn) {
	r.t.Helper()
	require.NoError(r.t, conn.SetReadDeadline(time.Now().Add(10*time.Second)))
	_, err := io.Copy(io.Discard, conn)
	require.ErrorIs(r.t, err, unix.ECONNRESET)
}

// fill writes until the connection blocks, and returns the number of bytes written.
func (r *rig) fill(conn net.Conn) int {
	r.t.Helper()
	total := 0
	for block := make([]byte, 64<<10); ; {
		require.NoError(r.t, conn.SetWriteDeadline(time.Now().Add(200*time.Millisecond)))
		n, err := conn.Write(block)
		total += n
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return total
		}
		require.NoError(r.t, err)
		require.Less(r.t, total, 256<<20, "something buffers without bound")
	}
}

// expectNoRelays requires that the links keep no relay of a closed connection.
func (r *rig) expectNoRelays() {
	r.t.Helper()
	r.awaitRelays(0)
}

// awaitRelays waits until neither link has more than the given number of relays.
func (r *rig) awaitRelays(most int) {
	r.t.Helper()
	for _, l := range []*link{r.forward, r.backward} {
		require.Eventually(r.t, func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return len(l.relays) <= most
		}, time.Minute, time.Millisecond)
	}
}

func TestIntactLinkCarriesDataAndEOF(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	r.send(client, "question")
	require.NoError(t, client.CloseWrite())
	question, err := io.ReadAll(server)
	require.NoError(t, err)
	require.Equal(t, "question", string(question))
	r.send(server, "answer")
	require.NoError(t, server.Close())
	answer, err := io.ReadAll(client)
	require.NoError(t, err)
	require.Equal(t, "answer", string(answer))
	r.expectNoRelays()
}

func TestAResetIsCarriedToo(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	abort(client)
	r.expectReset(server)
	client, server = r.connect()
	abort(server)
	r.expectReset(client)
}

func TestADialToADeadPeerIsReset(t *testing.T) {
	r := newRig(t)
	require.NoError(t, r.peer.Close())
	client, err := net.Dial("tcp", r.proxy.addr())
	if err == nil { // else the reset was faster
		defer client.Close()
		_, err = client.Read(make([]byte, 1))
	}
	require.ErrorIs(t, err, unix.ECONNRESET)
}

func TestCutSilentlyDropsOneDirection(t *testing.T) {
	for _, test := range []struct {
		name string
		cut  func(r *rig) *link
		ends func(client, server *net.TCPConn) (from, to *net.TCPConn)
	}{
		{"that of the dialling node",
			func(r *rig) *link { return r.forward },
			func(client, server *net.TCPConn) (from, to *net.TCPConn) { return client, server }},
		{"that of the peer's answers",
			func(r *rig) *link { return r.backward },
			func(client, server *net.TCPConn) (from, to *net.TCPConn) { return server, client }},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newRig(t)
			from, to := test.ends(r.connect())
			test.cut(r).sever()
			r.send(from, "lost")
			r.expectSilence(to)
			r.expectDelivery(to, from)
			r.send(from, "lost too")
			r.expectSilence(to)
			r.expectDelivery(to, from)

			test.cut(r).mend()
			r.expectReset(from)
			r.expectReset(to)
			r.connect()
		})
	}
}

func TestCutDropsEOF(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn){
		"close": func(c *net.TCPConn) { _ = c.Close() },
		"reset": abort,
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			client, server := r.connect()
			r.forward.sever()
			end(client)
			r.expectSilence(server)
			r.forward.mend()
			r.expectReset(server)
		})
	}
}

func TestAConnectionOnWhichNothingWasLostSurvivesTheCut(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	r.forward.sever()
	r.backward.sever()
	r.expectSilence(client)
	r.expectSilence(server)
	r.backward.mend()
	r.forward.mend()
	r.forward.mend()
	r.expectDelivery(client, server)
	r.expectDelivery(server, client)
}

func TestADialOverACutLinkReachesNobodyUntilItIsMended(t *testing.T) {
	r := newRig(t)
	r.forward.sever()
	client := r.dial()
	r.send(client, "hello?")
	r.expectSilence(client)
	require.NoError(t, r.peer.SetDeadline(time.Now().Add(50*time.Millisecond)))
	_, err := r.peer.Accept()
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	r.forward.mend()
	r.expectReset(client)
	r.connect()
}

func TestAConnectionGivenUpDuringTheCutIsForgotten(t *testing.T) {
	r := newRig(t)
	r.forward.sever()
	require.NoError(t, r.dial().Close())
	r.expectNoRelays()
}

func TestASlowReceiverSlowsTheSender(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	total := r.fill(client)
	require.NoError(t, client.CloseWrite())
	got, err := io.Copy(io.Discard, server)
	require.NoError(t, err)
	require.EqualValues(t, total, got)
}

func TestACutIsSilentToAReceiverThatHasFallenBehind(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	r.fill(client)
	r.forward.sever()
	require.NoError(t, client.SetWriteDeadline(time.Time{}))
	r.send(client, "lost")
	r.expectSilence(client)

	require.NoError(t, server.SetReadDeadline(time.Now().Add(200*time.Millisecond)))
	got, err := io.ReadAll(server)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.False(t, bytes.Contains(got, []byte("lost")))

	r.forward.mend()
	r.expectReset(client)
}

// awaitRelay waits until some relay of the link meets the condition.
func (r *rig) awaitRelay(l *link, meets func(*relay) bool) {
	r.t.Helper()
	require.Eventually(r.t, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return slices.ContainsFunc(slices.Collect(maps.Keys(l.relays)), meets)
	}, time.Minute, time.Millisecond)
}

// awaitQueued waits until the link holds delayed data.
func (r *rig) awaitQueued(l *link) {
	r.t.Helper()
	r.awaitRelay(l, func(relay *relay) bool {
		relay.queue.mu.Lock()
		defer relay.queue.mu.Unlock()
		return relay.queue.bytes > 0
	})
}

// awaitLoss waits until the link has dropped data or a dial.
func (r *rig) awaitLoss(l *link) {
	r.t.Helper()
	r.awaitRelay(l, func(relay *relay) bool {
		relay.mu.Lock()
		defer relay.mu.Unlock()
		return relay.lost
	})
}

// slowLinks hold heldData for longer than a test waits.
var (
	slowLinks = map[string]cluster.Traffic{"delay": {Delay: time.Hour}, "bandwidth": {Bandwidth: 1}}
	heldData  = strings.Repeat("x", 16<<10)
)

func TestACutOfASlowLinkIsSilent(t *testing.T) {
	for name, traffic := range slowLinks {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			client, server := r.connect()
			r.forward.applyShape(traffic)
			r.send(client, heldData)
			r.awaitQueued(r.forward)

			r.forward.sever()
			r.forward.clearShape()
			r.awaitLoss(r.forward)
			require.NoError(t, server.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
			got, err := io.ReadAll(server) // a little may have come before the cut
			require.ErrorIs(t, err, os.ErrDeadlineExceeded)
			require.Less(t, len(got), len(heldData))
			r.expectSilence(client)
			r.expectDelivery(server, client)

			r.forward.mend()
			r.expectReset(server)
		})
	}
}

func TestHeldDataArrivesWhenOnlyAMilderFaultIsLeft(t *testing.T) {
	for name, traffic := range slowLinks {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			client, server := r.connect()
			r.forward.applyShape(traffic)
			r.send(client, heldData)
			r.awaitQueued(r.forward)

			r.forward.applyShape(cluster.Traffic{Delay: time.Millisecond})
			require.NoError(t, server.SetReadDeadline(time.Now().Add(10*time.Second)))
			_, err := io.ReadFull(server, make([]byte, len(heldData)))
			require.NoError(t, err)
		})
	}
}

func TestNoResetCrossesACut(t *testing.T) {
	// Each case cuts the link to the client, and then breaks the connection that it returns.
	for name, breakConn := range map[string]func(r *rig) *net.TCPConn{
		"the server dies while the client writes": func(r *rig) *net.TCPConn {
			client, server := r.connect()
			r.backward.sever()
			abort(server)
			r.expectSilence(client)
			r.send(client, "to nobody")
			return client
		},
		"the server is down when the client dials": func(r *rig) *net.TCPConn {
			r.backward.sever()
			require.NoError(r.t, r.peer.Close())
			return r.dial()
		},
		"the other direction resets connections": func(r *rig) *net.TCPConn {
			client, server := r.connect()
			r.backward.sever()
			r.forward.applyShape(cluster.Traffic{Reset: true})
			r.send(client, "x")
			r.expectReset(server)
			return client
		},
		"the client has closed its half": func(r *rig) *net.TCPConn {
			client, server := r.connect()
			r.backward.sever()
			require.NoError(r.t, client.CloseWrite())
			require.NoError(r.t, server.Close())
			return client
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			client := breakConn(r)
			r.expectSilence(client)
			r.backward.mend()

			// The connection ends now. It does so without a reset if the proxy was too slow to see the loss.
			require.NoError(t, client.SetReadDeadline(time.Now().Add(10*time.Second)))
			_, err := io.Copy(io.Discard, client)
			require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
		})
	}
}

func TestAMendedLinkWorksWhileTheOppositeOneIsCut(t *testing.T) {
	r := newRig(t)
	client, _ := r.connect()
	r.backward.sever()
	r.forward.sever()
	r.send(client, "lost")
	r.awaitLoss(r.forward)

	r.forward.mend()
	r.expectReset(client)
	r.expectDelivery(r.dial(), r.accept())
}

// restartPeer listens again on the address of the closed peer.
func (r *rig) restartPeer() {
	r.t.Helper()
	peer, err := net.ListenTCP("tcp", r.peer.Addr().(*net.TCPAddr))
	require.NoError(r.t, err)
	r.t.Cleanup(func() { _ = peer.Close() })
	r.peer = peer
}

func TestADialWhoseRefusalIsCutOffReachesTheRestartedServer(t *testing.T) {
	r := newRig(t)
	r.backward.sever()
	require.NoError(t, r.peer.Close())
	client := r.dial()
	r.expectSilence(client)

	r.restartPeer()
	server := r.accept()
	r.expectDelivery(client, server)
	r.send(server, "lost")
	r.expectSilence(client)
}

func TestADialDuringAnOutageEndsWithItThoughTheWayBackIsCut(t *testing.T) {
	r := newRig(t)
	established, _ := r.connect()
	r.backward.sever()
	r.forward.beginOutage("n2")
	r.backward.beginOutage("n2")
	client := r.dial()
	r.awaitLoss(r.forward)
	r.expectSilence(client)

	r.forward.endOutage("n2")
	r.backward.endOutage("n2")
	r.expectReset(client)
	r.expectSilence(established)
	r.expectDelivery(r.dial(), r.accept())
}

func TestACutHidesAResetFault(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	r.forward.sever()
	r.forward.applyShape(cluster.Traffic{Reset: true})
	r.send(client, "x")
	r.expectSilence(client)
	r.expectSilence(server)
}

func TestACutUnderLoadLetsNothingThroughThatWasSentAfterIt(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			default:
				_, _ = client.Write([]byte("before"))
			}
		}
	}()
	_, err := io.ReadFull(server, make([]byte, 1<<20))
	require.NoError(t, err)
	r.forward.sever()
	close(stop)
	<-stopped
	r.send(client, "AFTER")
	require.NoError(t, server.SetReadDeadline(time.Now().Add(200*time.Millisecond)))
	got, _ := io.ReadAll(server)
	require.NotContains(t, string(got), "A")
}

func TestCloseEndsConnectionsInEveryState(t *testing.T) {
	r := newRig(t)
	idle, _ := r.connect()
	full, _ := r.connect()
	r.fill(full)
	r.forward.sever()
	hole := r.dial()
	r.proxy.close()
	r.expectReset(idle)
	r.expectReset(full)
	r.expectReset(hole)
}

func TestAProxyLetsGoOfAPeerThatNeverCloses(t *testing.T) {
	r := newRig(t)
	client, server := r.connect()
	for range openfiles.StalledMax() + 10 {
		abandoned, _ := r.connect()
		require.NoError(t, abandoned.Close())
	}

	r.awaitRelays(openfiles.StalledMax() + 1)
	r.expectDelivery(client, server)
}
