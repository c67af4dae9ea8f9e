package docker

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/loopback"
	"senkei/harness/internal/openfiles"
)

// gatedServer is a server behind a gate. It reads each connection to its end, and then sends the same bytes back.
type gatedServer struct {
	t        *testing.T
	gate     *gate
	port     loopback.Port
	listener net.Listener
	running  sync.WaitGroup
	accepted atomic.Int32
}

// onBothRoutes runs a test with a gate that dials directly, and with one that dials through a relay. The server does
// not listen yet.
func onBothRoutes(t *testing.T, test func(*testing.T, *gatedServer)) {
	run := func(t *testing.T, dial func(context.Context, string) (net.Conn, error)) {
		port, err := loopback.Reserve()
		require.NoError(t, err)
		defer port.Release()
		front, err := loopback.Reserve()
		require.NoError(t, err)
		g, err := newGate(front, func(ctx context.Context) (net.Conn, error) { return dial(ctx, port.String()) })
		require.NoError(t, err)

		s := &gatedServer{t: t, gate: g, port: port}
		defer s.stop()
		defer g.close()
		test(t, s)
	}

	t.Run("direct", func(t *testing.T) { run(t, dialTCP) })
	t.Run("relayed", func(t *testing.T) {
		near, far := net.Pipe()
		var serving sync.WaitGroup
		defer serving.Wait()
		serving.Go(func() { _ = agent.ServeRelay(far) })
		relay, err := agent.NewRelay(near)
		require.NoError(t, err)
		defer relay.Close()
		run(t, relay.Dial)
	})
}

// listen opens the server's port. Until serve is called, the server is like a paused process.
func (s *gatedServer) listen() {
	var err error
	s.listener, err = net.Listen("tcp", s.port.String())
	require.NoError(s.t, err)
}

func (s *gatedServer) serve() {
	listener := s.listener
	s.running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			s.accepted.Add(1)
			s.running.Go(func() {
				defer conn.Close()
				request, _ := io.ReadAll(conn)
				_, _ = conn.Write(request)
			})
		}
	})
}

func (s *gatedServer) stop() {
	if s.listener != nil {
		_ = s.listener.Close()
	}
	s.running.Wait()
}

// send connects to the gate as soon as it is open, and sends a request.
func (s *gatedServer) send(request string) net.Conn {
	var conn net.Conn
	require.Eventually(s.t, func() bool {
		var err error
		conn, err = net.Dial("tcp", s.gate.address())
		return err == nil
	}, time.Minute, time.Millisecond)
	s.t.Cleanup(func() { _ = conn.Close() })

	_, _ = io.WriteString(conn, request) // a failure shows in the answer
	_ = conn.(*net.TCPConn).CloseWrite()
	return conn
}

func answerOn(conn net.Conn) string {
	answer, _ := io.ReadAll(conn)
	return string(answer)
}

func (s *gatedServer) requireRefusal() {
	s.t.Helper()
	_, err := net.Dial("tcp", s.gate.address())
	require.Error(s.t, err)
}

func TestAGateRefusesWhileItsNodeDoesNotListen(t *testing.T) {
	onBothRoutes(t, func(t *testing.T, s *gatedServer) {
		for range 3 {
			require.Empty(t, answerOn(s.send("lost")), "the first connection discovers the outage")
			s.requireRefusal()

			s.listen()
			s.serve()
			require.Equal(t, "served", answerOn(s.send("served")))
			s.stop()
		}
	})
}

func TestAGateDeliversRequestsToAPausedNodeLater(t *testing.T) {
	onBothRoutes(t, func(t *testing.T, s *gatedServer) {
		s.listen()
		first, second := s.send("first"), s.send("second")
		s.serve()
		require.Equal(t, "first", answerOn(first))
		require.Equal(t, "second", answerOn(second))
	})
}

func TestAGateLetsGoOfANodeThatNeverCloses(t *testing.T) {
	onBothRoutes(t, func(t *testing.T, s *gatedServer) {
		s.listen()
		oldest := s.send("oldest")
		server, err := s.listener.Accept()
		require.NoError(t, err)
		defer server.Close()
		require.Equal(t, "oldest", answerOn(server))

		ended := make(chan error, 1)
		require.NoError(t, oldest.SetReadDeadline(time.Now().Add(time.Minute)))
		go func() {
			_, err := io.ReadAll(oldest)
			ended <- err
		}()

		// A connection counts as stalled only once its goroutine has run. On a busy machine, many later ones may get
		// ahead of the oldest.
		for n := 0; n < 4*openfiles.StalledMax() && len(ended) == 0; n++ {
			require.NoError(t, s.send("abandoned").Close())
			server, err := s.listener.Accept()
			require.NoError(t, err)
			defer server.Close()
			require.Equal(t, "abandoned", answerOn(server))
		}
		require.NotErrorIs(t, <-ended, os.ErrDeadlineExceeded)

		late := s.send("late")
		s.serve()
		require.Equal(t, "late", answerOn(late))
	})
}

func TestAHeldGateRefusesUntilItsNodeListensAgain(t *testing.T) {
	onBothRoutes(t, func(t *testing.T, s *gatedServer) {
		s.listen()
		s.serve()
		require.Equal(t, "before", answerOn(s.send("before")))

		s.gate.hold()
		require.NoError(t, s.gate.reopen(t.Context()))
		s.requireRefusal()

		s.stop()
		s.gate.release()
		require.Error(t, s.gate.reopen(t.Context()))
		s.requireRefusal()

		s.listen()
		s.serve()
		require.Equal(t, "after", answerOn(s.send("after")))
	})
}

func TestAGateDoesNotProbeAnUnusedPort(t *testing.T) {
	onBothRoutes(t, func(t *testing.T, s *gatedServer) {
		s.listen()
		s.serve()
		s.gate.hold()
		s.gate.release()
		require.Equal(t, "first", answerOn(s.send("first")))
		require.EqualValues(t, 1, s.accepted.Load())
	})
}

func TestOnlyABridgeOfThisMachineIsDialled(t *testing.T) {
	require.False(t, hasBridge("no such network"))

	loopback := netip.MustParseAddr("127.0.0.1")
	require.NotEmpty(t, interfaceOf(loopback))
	require.False(t, hasPodmanBridge(t.Context(), nil, loopback), "another interface has that address")
}
