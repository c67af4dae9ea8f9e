package docker

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/loopback"
	"senkei/harness/internal/openfiles"
)

var udpTestHost = netip.MustParseAddr("127.0.0.1")

// udpSocket is the socket of a client or a node in a test.
type udpSocket struct {
	t    *testing.T
	conn *net.UDPConn
}

func newUDPSocket(t *testing.T) udpSocket {
	conn, err := listenUDP(netip.AddrPortFrom(udpTestHost, 0))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return udpSocket{t, conn}
}

func (s udpSocket) address() netip.AddrPort {
	return netip.MustParseAddrPort(s.conn.LocalAddr().String())
}

func (s udpSocket) send(text string, to netip.AddrPort) {
	_, err := s.conn.WriteToUDPAddrPort([]byte(text), to)
	require.NoError(s.t, err)
}

// expect checks the next datagram, and returns its sender.
func (s udpSocket) expect(text string) netip.AddrPort {
	buffer := make([]byte, 100)
	size, from, err := s.conn.ReadFromUDPAddrPort(buffer)
	require.NoError(s.t, err)
	require.Equal(s.t, text, string(buffer[:size]))
	return from
}

// startUDPProxy starts u in front of one node. It returns the node's socket, and its address for clients.
func startUDPProxy(t *testing.T, u *udpProxy) (server udpSocket, front netip.AddrPort) {
	server = newUDPSocket(t)
	n := &node{described: []cluster.Port{{Name: "client"}}}
	n.gateTargets.Store(&cluster.Ports{"client": server.address().String()})

	reserved, err := n.reservePorts(u)
	require.NoError(t, err)
	t.Cleanup(func() { loopback.Release(reserved) })

	u.start()
	t.Cleanup(u.close)
	return server, netip.MustParseAddrPort(reserved[0].String())
}

// addOpenClients gives u count more clients, which share one session. Their sockets stay open until the test ends.
func addOpenClients(t *testing.T, u *udpProxy, count int, session *udpSession) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for range count {
		u.sessions[newUDPSocket(t).address()] = session
	}
}

// sendFromClosedSocket plays a client that opens a socket for one request. It returns the request's session.
func sendFromClosedSocket(t *testing.T, u *udpProxy) *udpSession {
	client := newUDPSocket(t)
	_, err := u.sessionOf(client.address())
	require.NoError(t, err)
	require.NoError(t, client.conn.Close())

	u.mu.Lock()
	defer u.mu.Unlock()
	return u.sessions[client.address()]
}

func TestEachUDPClientGetsItsOwnAnswers(t *testing.T) {
	server, front := startUDPProxy(t, &udpProxy{bridge: udpTestHost})
	a, b := newUDPSocket(t), newUDPSocket(t)
	a.send("a", front)
	sessionA := server.expect("a")
	b.send("b", front)
	sessionB := server.expect("b")

	server.send("for b", sessionB)
	require.Equal(t, front, b.expect("for b"))

	newUDPSocket(t).send("from another port", sessionA)
	require.NotEqual(t, front, a.expect("from another port"))
}

func TestUDPFollowsANodeThatMoves(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	server, front := startUDPProxy(t, u)
	client, moved := newUDPSocket(t), newUDPSocket(t)
	client.send("before", front)
	session := server.expect("before")

	u.ports[0].node.gateTargets.Store(&cluster.Ports{"client": moved.address().String()})
	client.send("after", front)
	require.Equal(t, session, moved.expect("after"))
}

func TestUDPAnswersOfCutNodesAndStrangersAreLost(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	server, _ := startUDPProxy(t, u)
	client, session := newUDPSocket(t), &udpSession{conn: newUDPSocket(t).conn}

	u.forwardAnswer(session, netip.MustParseAddrPort("127.0.0.2:1"), client.address(), []byte("stranger"))
	u.ports[0].node.losesAnswers.Store(true)
	u.forwardAnswer(session, server.address(), client.address(), []byte("cut"))
	u.ports[0].node.losesAnswers.Store(false)
	u.forwardAnswer(session, server.address(), client.address(), []byte("healed"))

	client.expect("healed")
}

func TestAUDPSessionThatAwaitsAnAnswerIsEvictedLast(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	server, front := startUDPProxy(t, u)
	waiting := newUDPSocket(t)
	waiting.send("slow", front)
	session := server.expect("slow")

	answered := &udpSession{conn: newUDPSocket(t).conn}
	addOpenClients(t, u, openfiles.UDPSessionsMax()-1, answered)

	_, err := u.sessionOf(newUDPSocket(t).address())
	require.NoError(t, err)
	require.Len(t, u.sessions, openfiles.UDPSessionsMax())

	server.send("at last", session)
	waiting.expect("at last")
}

func TestAUDPSessionThatReceivesAStreamIsNotEvicted(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	server, front := startUDPProxy(t, u)
	subscriber := newUDPSocket(t)
	subscriber.send("watch", front)
	session := server.expect("watch")
	for range 2 {
		time.Sleep(100 * time.Millisecond)
		server.send("event", session)
		subscriber.expect("event")
	}

	waiting := &udpSession{conn: newUDPSocket(t).conn, neededUntil: time.Now().Add(time.Hour)}
	addOpenClients(t, u, openfiles.UDPSessionsMax(), waiting)

	countDropped := openfiles.WatchDropped()
	_, err := u.sessionOf(newUDPSocket(t).address())
	require.NoError(t, err)
	require.Positive(t, countDropped())

	server.send("more", session)
	subscriber.expect("more")
}

func TestAnOpenUDPSocketOutlastsClosedOnes(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	server, front := startUDPProxy(t, u)
	subscriber := newUDPSocket(t)
	subscriber.send("watch", front)
	session := server.expect("watch")
	server.send("watching", session)
	subscriber.expect("watching")

	countDropped := openfiles.WatchDropped()
	for range 2 * openfiles.UDPSessionsMax() {
		sendFromClosedSocket(t, u)
	}
	require.Zero(t, countDropped())

	server.send("event", session)
	subscriber.expect("event")
}

func TestStreamsToClosedUDPSocketsStayWithinTheLimit(t *testing.T) {
	u := &udpProxy{bridge: udpTestHost}
	startUDPProxy(t, u)
	for range 2 * openfiles.UDPSessionsMax() {
		session := sendFromClosedSocket(t, u)
		session.answers.Note(time.Now().Add(-time.Second))
		session.answers.Note(time.Now())
	}
	require.Equal(t, openfiles.UDPSessionsMax(), len(u.sessions))
}

func TestUDPWithoutTheBridgeIsARuntimeFailure(t *testing.T) {
	failures := make(chan error, 1)
	_, front := startUDPProxy(t, &udpProxy{fail: func(err error) { failures <- err }})
	require.Empty(t, failures)

	newUDPSocket(t).send("hello", front)
	require.ErrorIs(t, <-failures, errNoUDPRoute)
}
