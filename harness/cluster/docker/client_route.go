package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/docker/docker/client"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/loopback"
	"senkei/history"
)

// This file connects clients to the nodes. Each port of a node has a gate on 127.0.0.1 (see gate.go). The gate dials
// the node's container directly if this machine has the run's bridge, and otherwise through the relay (see relay.go).
// Datagrams to the same addresses need the bridge (see udp_proxy.go).

// openGates gives each port of each node a gate. The addresses of the nodes and the relay must be known.
func (c *Cluster) openGates() error {
	if c.hasBridge {
		c.udp.bridge = c.nodes[c.order[0]].clients
	}

	for _, n := range c.nodes {
		if err := n.openGates(&c.udp, c.dialAsClient); err != nil {
			return fmt.Errorf("open a local port for %s: %w", n.id, err)
		}
	}

	c.udp.fail = c.recordFailure
	c.udp.start()

	// In a compose file, another service may answer on a node's behalf.
	if c.layout != nil {
		for _, n := range c.nodes {
			for name := range n.ports {
				n.ports[name] = c.nodes[c.layout.ServerOf(n.id, name)].ports[name]
			}
		}
	}
	return nil
}

// openGates opens the node's gates. They keep the distances between its ports, from which a client library may work
// out one address from another.
func (n *node) openGates(udp *udpProxy, dial func(ctx context.Context, address string) (net.Conn, error)) error {
	reserved, err := n.reservePorts(udp)
	if err != nil {
		return err
	}

	n.ports = cluster.Ports{}
	for i, p := range n.described {
		g, err := newGate(reserved[i], func(ctx context.Context) (net.Conn, error) {
			targets := n.gateTargets.Load()
			conn, err := dial(ctx, (*targets)[p.Name])

			// A dial that outlasts a swap of addresses may have reached another node.
			if err == nil && targets != n.gateTargets.Load() {
				return nil, errors.Join(errors.New("the node has moved"), conn.Close())
			}
			return conn, err
		})
		if err != nil {
			loopback.Release(reserved[i+1:])
			return err
		}
		n.gates = append(n.gates, g)
		n.ports[p.Name] = g.address()
	}
	return nil
}

// reservePorts reserves a local port for each of the node's ports, and has udp listen there.
func (n *node) reservePorts(udp *udpProxy) (reserved []loopback.Port, err error) {
	// A reservation covers only TCP, so another program may use the number for UDP.
	const tries = 10
	for range tries {
		reserved, err = loopback.ReserveEach(n.described)
		if err != nil {
			return nil, err
		}

		err = udp.listen(n, reserved)
		if err == nil {
			return reserved, nil
		}
		loopback.Release(reserved)
	}
	return nil, err
}

// routeTimeout is how long the clients' route to a node may be silent before it counts as cut.
const routeTimeout = 500 * time.Millisecond

// Answers returns nil if clients can reach the node, and it passes its readiness check promptly.
//
// A node may have no such check, as is usual with UDP. So the route is tested by itself, at the agent's port for link
// tests.
func (c *Cluster) Answers(ctx context.Context, id history.NodeID) error {
	if err := c.Shell.Answers(ctx, id); err != nil {
		return err
	}

	c.addressMu.RLock()
	defer c.addressMu.RUnlock()
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	conn, err := c.dialAsClient(ctx, addr(c.nodes[id].ip.String(), c.agentPort+1))
	if err != nil {
		return err
	}
	defer conn.Close()

	// The handshake passes a cut of only the answers. The agent's closing of the connection does not.
	deadline, _ := ctx.Deadline()
	_ = conn.SetReadDeadline(deadline) // if this fails, so does the read
	_, err = io.Copy(io.Discard, conn)
	return err
}

// dialAsClient connects to an address on the run's network, by the route that clients take.
func (c *Cluster) dialAsClient(ctx context.Context, address string) (net.Conn, error) {
	if c.hasBridge {
		return dialTCP(ctx, address)
	}
	return c.relay.Dial(ctx, address)
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// hasBridge reports whether the bridge of a Docker network is an interface of this machine. It is not if the daemon
// is remote, rootless or in a virtual machine, or if this process is in a container.
//
// Docker names a bridge after its network's ID. A successful dial would prove less, because a container's private
// address may belong to something else here, such as a node of another daemon.
func hasBridge(networkID string) bool {
	_, err := net.InterfaceByName(fmt.Sprintf("br-%.12s", networkID))
	return err == nil
}

// hasPodmanBridge is like [hasBridge], for the Podman network with the given gateway. A container must be running in it,
// because Podman creates the bridge only then.
//
// Podman merely numbers its bridges, so the daemon must be known to run in this machine's own namespaces.
func hasPodmanBridge(ctx context.Context, cli *client.Client, gateway netip.Addr) bool {
	if !strings.Contains(interfaceOf(gateway), "podman") {
		return false
	}
	daemon := probeLocal(ctx, cli)
	return daemon != nil && !daemon.isRootless
}

// interfaceOf returns the name of this machine's interface with the given address, or "".
func interfaceOf(ip netip.Addr) string {
	interfaces, _ := net.Interfaces() // without them, clients use the relay
	for _, candidate := range interfaces {
		addresses, _ := candidate.Addrs()
		for _, address := range addresses {
			if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr() == ip {
				return candidate.Name
			}
		}
	}
	return ""
}

// stopBehindGates refuses new connections to the node, and then calls stop. Unless that fails, they stay refused
// until releaseGates is called.
//
// A gate would notice the node's death by itself, but only by accepting a request, whose outcome is then unknown. It
// would not notice a power cut at all, because a node without power does not even refuse connections.
func (n *node) stopBehindGates(stop func(*program) error) error {
	for _, g := range n.gates {
		g.hold()
	}

	err := n.each(stop)
	if err != nil {
		n.releaseGates()
	}
	return err
}

// releaseGates lets each of the node's gates open as soon as the node listens.
func (n *node) releaseGates() {
	for _, g := range n.gates {
		g.release()
	}
}

// reopenGates opens the gates of all ports on which the node listens, without waiting for their next poll.
func (n *node) reopenGates(ctx context.Context) {
	_ = live.SideBySide(n.gates, func(g *gate) error { return g.reopen(ctx) }) // the others keep polling
}

// publishedDialTimeout limits the test of a published port.
const publishedDialTimeout = time.Second

// publishedAddresses returns the address at which Docker publishes each node's first port. Unlike a gate, it outlives
// this process. The result is nil if the ports are published on another machine.
func (c *Cluster) publishedAddresses(ctx context.Context) (map[history.NodeID]string, error) {
	addresses := map[history.NodeID]string{}
	for id, n := range c.nodes {
		ports := cluster.PortsOf(c.sys, id)
		if len(ports) == 0 {
			continue
		}
		info, err := c.cli.ContainerInspect(ctx, n.net)
		if err != nil {
			return nil, fmt.Errorf("inspect the net container of %s: %w", id, err)
		}
		for _, b := range info.NetworkSettings.Ports[tcp(n.portNumbers[ports[0].Name])] {
			addresses[id] = net.JoinHostPort(b.HostIP, b.HostPort)
		}
	}
	if c.hasBridge {
		return addresses, nil
	}

	// A daemon in a virtual machine, such as Docker Desktop's, forwards its published ports to this machine.
	for _, address := range addresses {
		if conn, err := net.DialTimeout("tcp", address, publishedDialTimeout); err == nil {
			return addresses, conn.Close()
		}
	}
	return nil, nil
}
