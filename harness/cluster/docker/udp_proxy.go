package docker

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster/internal/duplex"
	"senkei/harness/cluster/loopback"
	"senkei/harness/internal/openfiles"
)

// A udpProxy carries datagrams between the clients and the nodes. A description does not say which protocol a port
// speaks, so the proxy listens at the address of every [gate].
//
// It works like a NAT. Each socket of a client gets a session, which is a socket on the run's bridge. All nodes know the
// client by that one address, so any of them can answer it.
//
// Unlike a gate, the proxy never refuses anything: a datagram to a dead node is lost. A refusal would reach the client
// without saying which of its datagrams was meant.
type udpProxy struct {
	bridge netip.Addr  // this machine's address on the run's network; invalid if it has none
	fail   func(error) // reports that the proxy cannot do its job, so that the store is not blamed for the silence
	ports  []udpPort   // fixed once start is called

	running sync.WaitGroup

	mu       sync.Mutex
	sessions map[netip.AddrPort]*udpSession // by the client's address; nil after close
}

// udpPort is the socket on 127.0.0.1 that stands for one port of a node.
type udpPort struct {
	conn *net.UDPConn
	node *node
	name string
}

// target returns the port's current address on the run's network.
func (p udpPort) target() netip.AddrPort {
	return netip.MustParseAddrPort((*p.node.gateTargets.Load())[p.name])
}

// udpSession is the socket on the bridge that stands for one socket of a client.
type udpSession struct {
	conn        *net.UDPConn
	answers     duplex.Flow // since the latest request
	neededUntil time.Time   // an estimate, which only decides the order of eviction; guarded by udpProxy.mu
}

const (
	maxDatagramBytes = 1 << 16
	// udpAnswerTime is how long a session that awaits an answer has priority over those that got theirs.
	udpAnswerTime = 10 * time.Second
	// udpProbesMax limits the search for a closed socket, during which no datagram passes.
	udpProbesMax = 64
)

var errNoUDPRoute = errors.New("a client sent UDP, which reaches containers only if Docker or Podman runs as root " +
	"on this Linux machine. It does not with Docker Desktop, a rootless or remote daemon, or Senkei itself in a container. " +
	"Use such a local daemon, or a binary with --runtime local")

// listen opens a socket for each of the node's ports, or none. addresses is in the order of n.described.
func (u *udpProxy) listen(n *node, addresses []loopback.Port) error {
	var ports []udpPort
	for i, address := range addresses {
		conn, err := listenUDP(netip.MustParseAddrPort(address.String()))
		if err != nil {
			closeUDPPorts(ports)
			return err
		}
		ports = append(ports, udpPort{conn, n, n.described[i].Name})
	}

	u.ports = append(u.ports, ports...)
	return nil
}

// start begins to forward datagrams.
func (u *udpProxy) start() {
	u.sessions = map[netip.AddrPort]*udpSession{}
	for _, port := range u.ports {
		u.receive(port.conn, func(client netip.AddrPort, data []byte) { u.forwardRequest(port, client, data) })
	}
}

// receive starts a goroutine that handles each datagram of conn, until conn is closed.
func (u *udpProxy) receive(conn *net.UDPConn, handle func(from netip.AddrPort, data []byte)) {
	u.running.Go(func() {
		buffer := make([]byte, maxDatagramBytes)
		for {
			size, from, err := conn.ReadFromUDPAddrPort(buffer)
			if err != nil {
				return
			}
			handle(from, buffer[:size])
		}
	})
}

// forwardRequest passes on a datagram that a client has sent to a port.
func (u *udpProxy) forwardRequest(port udpPort, client netip.AddrPort, data []byte) {
	conn, err := u.sessionOf(client)
	switch {
	case err == nil:
		_, _ = conn.WriteToUDPAddrPort(data, port.target()) // any datagram may be lost
	case !errors.Is(err, net.ErrClosed):
		u.fail(err)
	}
}

// sessionOf returns the socket from which to send a client's request. It opens one if the client is new.
func (u *udpProxy) sessionOf(client netip.AddrPort) (*net.UDPConn, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case u.sessions == nil:
		return nil, net.ErrClosed
	case !u.bridge.IsValid():
		return nil, errNoUDPRoute
	}

	session := u.sessions[client]
	if session == nil {
		conn, err := listenUDP(netip.AddrPortFrom(u.bridge, 0))
		if err != nil {
			return nil, fmt.Errorf("forward a client's UDP: %w", err)
		}

		u.evictIfFull()
		session = &udpSession{conn: conn}
		u.sessions[client] = session
		u.receive(conn, func(from netip.AddrPort, data []byte) { u.forwardAnswer(session, from, client, data) })
	}

	session.answers.Reset()
	session.neededUntil = time.Now().Add(udpAnswerTime)
	return session.conn, nil
}

// evictIfFull makes room for one more session. u.mu must be held.
//
// A client may open a socket for each request, so the session of a closed socket goes first. Among the others, a session
// that receives a stream is in use, so it is neither counted nor evicted.
func (u *udpProxy) evictIfFull() {
	if len(u.sessions) < openfiles.UDPSessionsMax() {
		return
	}
	if client, found := u.findClosedClient(); found {
		u.evict(client)
		return
	}

	now := time.Now()
	for len(u.sessions) >= openfiles.UDPSessionsMax() {
		client, count := u.findIdlest(now)
		if count < openfiles.UDPSessionsMax() {
			return
		}

		if awaitsAnswer := u.sessions[client].neededUntil.After(now); awaitsAnswer {
			openfiles.NoteDropped()
		}
		u.evict(client)
	}
}

// evict closes a client's session. u.mu must be held.
func (u *udpProxy) evict(client netip.AddrPort) {
	_ = u.sessions[client].conn.Close()
	delete(u.sessions, client)
}

// findClosedClient searches a random sample of the sessions for a client that has closed its socket. No datagram shows
// that. But all clients run on this machine, so the address of a closed socket can be bound again. u.mu must be held.
func (u *udpProxy) findClosedClient() (client netip.AddrPort, found bool) {
	probes := 0
	for client := range u.sessions {
		probe, err := listenUDP(client)
		if err == nil {
			_ = probe.Close()
			return client, true
		}

		probes++
		if probes == udpProbesMax {
			break
		}
	}
	return netip.AddrPort{}, false
}

// findIdlest counts the sessions that are not busy, and returns the client of the one that is least needed. u.mu must be
// held.
func (u *udpProxy) findIdlest(now time.Time) (owner netip.AddrPort, count int) {
	var idlest *udpSession
	for client, session := range u.sessions {
		if session.answers.IsBusy(now) {
			continue
		}

		count++
		if idlest == nil || session.neededUntil.Before(idlest.neededUntil) {
			idlest, owner = session, client
		}
	}
	return owner, count
}

// forwardAnswer passes a datagram on to the session's client, if it comes from a node whose answers are not cut.
func (u *udpProxy) forwardAnswer(session *udpSession, from, client netip.AddrPort, data []byte) {
	sender := slices.IndexFunc(u.ports, func(p udpPort) bool { return p.target().Addr() == from.Addr() })
	if sender < 0 || u.ports[sender].node.losesAnswers.Load() {
		return
	}

	now := time.Now()
	session.answers.Note(now)
	u.mu.Lock()
	session.neededUntil = now
	u.mu.Unlock()

	// The client must see the address by which it knows the sender. If the node has answered from a port without a
	// name, any other address will do.
	conn := session.conn
	if i := slices.IndexFunc(u.ports, func(p udpPort) bool { return p.target() == from }); i >= 0 {
		conn = u.ports[i].conn
	}
	_, _ = conn.WriteToUDPAddrPort(data, client) // any datagram may be lost
}

// close closes all sockets, and waits for their goroutines. The proxy need not have been started.
func (u *udpProxy) close() {
	closeUDPPorts(u.ports)

	u.mu.Lock()
	for _, session := range u.sessions {
		_ = session.conn.Close()
	}
	u.sessions = nil
	u.mu.Unlock()

	u.running.Wait()
}

func listenUDP(address netip.AddrPort) (*net.UDPConn, error) {
	return net.ListenUDP("udp4", net.UDPAddrFromAddrPort(address))
}

func closeUDPPorts(ports []udpPort) {
	for _, p := range ports {
		_ = p.conn.Close()
	}
}
