// Package addrcheck finds the addresses that keep the programs of a simulated store from reaching each other, and names
// the remedy for each.
//
// Local processes share one host, so they reach each other at 127.0.0.1, and need different ports. Simulated nodes each
// have a host of their own. A store that fixes a host or a port may therefore work as local processes, and fail in a
// simulation.
//
// The simulated world records each host's [Usage], and [Check] compares the addresses that were dialled with those that
// were listened on. An address counts as wrong only if nothing has ever listened there, so faults cause no findings.
package addrcheck

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// Host is a simulated host: that of a node, or that of the clients.
type Host struct {
	Name      string
	IP        netip.Addr
	IsClient  bool
	Ports     []Port // as the description names them
	HasExited bool   // one of its programs is not running
	Usage     *Usage
	// SharesLocalhost is set if 127.0.0.1 reaches the ports of all hosts. It is the same for all of them.
	SharesLocalhost bool
}

// Port is a port of a node.
type Port struct {
	Name   string
	Number uint16
}

// portName returns the description's name for a port of h, or "".
func (h *Host) portName(number uint16) string {
	for _, p := range h.Ports {
		if p.Number == number {
			return p.Name
		}
	}
	return ""
}

// UnlistedPort returns a port on which a program of h has listened, and that is not among h.Ports, or 0.
func (h *Host) UnlistedPort() uint16 {
	listener, _ := h.Usage.findListener(h.isUnlisted)
	return listener.address.Port()
}

func (h *Host) isUnlisted(address netip.AddrPort) bool { return h.portName(address.Port()) == "" }

// Finding is an address that a program used in vain.
type Finding struct {
	Text string // the evidence, and the remedy
	// MissesNode is set if the address was evidently meant for a node. Otherwise the store may well do without it, as
	// with that of a collector of metrics.
	MissesNode bool
	// SplitsCluster is set if a node took itself for its peers. Each node may then serve as a cluster of its own, so that
	// no request fails.
	SplitsCluster bool

	// topic is equal for findings that have one cause, such as the same flag on each node.
	topic string
}

// Check returns a finding for each cause of a wrong address on the hosts.
func Check(hosts []Host) []Finding {
	c := &checker{hosts: hosts, isolated: areIsolated(hosts)}
	for i := range hosts {
		from := &hosts[i]
		for _, d := range from.Usage.dials {
			c.checkDial(from, d)
		}
		for _, l := range from.Usage.lookups {
			// A lookup has no port that could tell its purpose, but peers that never met make it suspect.
			missesNode := c.isolated && !from.IsClient
			c.add(Finding{topic: "name " + l.program, MissesNode: missesNode, Text: fmt.Sprintf(
				"%s looks up the name %s, which no simulated host has. If it means a node: %s. "+
					"If its code fixes names such as db1 and db2, put the nodes into a role db",
				subject(from, l.program), l.name, c.addressRemedy(from, 0))})
		}
	}
	for i := range hosts {
		c.checkUnusedPorts(&hosts[i])
	}
	return c.findings
}

// areIsolated reports whether there are several nodes, and none has ever reached another.
func areIsolated(hosts []Host) bool {
	nodes := 0
	for _, h := range hosts {
		if h.IsClient {
			continue
		}
		nodes++

		reachesPeer := func(d dial) bool {
			ip := d.address.Addr()
			_, isOwnPort := h.Usage.listenerOnPort(d.address.Port())
			isSharedPort := h.SharesLocalhost && !isOwnPort
			return d.reached && (isSharedPort || !ip.IsLoopback() && ip != h.IP)
		}
		if slices.ContainsFunc(h.Usage.dials, reachesPeer) {
			return false
		}
	}
	return nodes > 1
}

// checker holds the state of one call to [Check].
type checker struct {
	hosts    []Host
	isolated bool // see areIsolated
	findings []Finding
}

func (c *checker) add(f Finding) {
	if !slices.ContainsFunc(c.findings, func(other Finding) bool { return other.topic == f.topic }) {
		c.findings = append(c.findings, f)
	}
}

func (c *checker) checkDial(from *Host, d dial) {
	if d.address.Addr().IsLoopback() && from.SharesLocalhost {
		c.checkSharedDial(from, d)
		return
	}
	if d.address.Addr().IsLoopback() {
		c.checkLoopbackDial(from, d)
		return
	}

	i := slices.IndexFunc(c.hosts, func(h Host) bool { return h.IP == d.address.Addr() })
	if i < 0 {
		missesNode := c.isNodePort(d.address.Port())
		c.add(Finding{topic: fmt.Sprint("outside ", d.program, missesNode), MissesNode: missesNode, Text: fmt.Sprintf(
			"%s connects to %s, which is outside the simulation. If it means a node: %s",
			subject(from, d.program), d.address, c.addressRemedy(from, d.address.Port()))})
		return
	}

	to := &c.hosts[i]
	if _, listened := to.Usage.listenerAt(d.address); !listened && !d.reached {
		c.explainRefusal(from, to, d)
	}
}

// checkSharedDial checks a connection to a port of 127.0.0.1 that any host may have.
func (c *checker) checkSharedDial(from *Host, d dial) {
	port := d.address.Port()
	if d.reached || c.isNodePort(port) { // checkUnusedPorts reports a port that a node should have listened on
		return
	}
	c.add(Finding{topic: "shared " + d.program, MissesNode: c.isolated, Text: fmt.Sprintf(
		"%s connects to %s, where no node listens. If it means a node: list that node's number under ports, "+
			"and let the node listen there", subject(from, d.program), d.address)})
}

// loopbackRule is the fact that surprises those who come from local processes.
const loopbackRule = "In a simulation, 127.0.0.1 and localhost reach only the same host, and each node has its own"

// checkLoopbackDial checks a connection to 127.0.0.1, which stays on the host from.
func (c *checker) checkLoopbackDial(from *Host, d dial) {
	who, port := subject(from, d.program), d.address.Port()
	listener, listened := from.Usage.listenerAt(d.address)
	neighbor, hasNeighbor := from.Usage.listenerOnPort(port)
	finding := Finding{topic: "loopback " + d.program, MissesNode: true}

	switch {
	case listened && listener.program == d.program && c.isolated:
		// All nodes get the same port numbers. So a program that tells its peers apart by their ports finds itself at
		// each of them, and no connection is refused.
		finding.SplitsCluster = true
		finding.Text = fmt.Sprintf("%s connects to %s, which is itself, and no node has reached another. %s: %s. %s",
			who, d.address, loopbackRule, c.addressRemedy(from, port), sharingRemedy(c.portName(port)))

	case listened || d.reached:
		return

	case hasNeighbor && neighbor.program != d.program:
		finding.Text = fmt.Sprintf("%s connects to %s, but %s listens only on %s: pass %s that address, with %s",
			who, d.address, neighbor.program, neighbor.address, d.program, listenTemplate(from, port))

	default:
		finding.MissesNode = c.isNodePort(port)
		finding.topic += fmt.Sprint(" ", finding.MissesNode)
		finding.Text = fmt.Sprintf("%s connects to %s, where nothing listens. %s: %s. %s",
			who, d.address, loopbackRule, c.addressRemedy(from, port), sharingRemedy(c.portName(port)))
	}
	c.add(finding)
}

// explainRefusal adds the reason why nothing on the host "to" has listened at the address of d.
func (c *checker) explainRefusal(from, to *Host, d dial) {
	who, port := subject(from, d.program), d.address.Port()
	name := to.portName(port)
	hidden, isHidden := to.Usage.listenerOnPort(port)
	stray, hasStray := c.strayListener(to)

	switch {
	case isHidden:
		c.add(Finding{topic: fmt.Sprint("hidden ", hidden), MissesNode: true, Text: fmt.Sprintf(
			"%s listens on %s, so %s cannot reach it at %s. %s: let it listen on %s, or on :%d. %s",
			subject(to, hidden.program), hidden.address, who, d.address, loopbackRule, listenTemplate(to, port), port,
			sharingRemedy(name))})

	case name == "":
		c.add(Finding{topic: "port " + d.program, MissesNode: !to.IsClient, Text: fmt.Sprintf(
			"%s connects to %s, but nothing on %s listens on port %d, and the description does not name it: %s",
			who, d.address, to.Name, port, c.addressRemedy(from, port))})

	case hasStray:
		c.add(Finding{topic: "fixed " + name, MissesNode: true, Text: fmt.Sprintf(
			"%s listens on %s, but %s connects to %s (port %s), where nothing listens: %s",
			subject(to, stray.program), stray.address, who, d.address, name, strayRemedy(to, stray, port))})
	}
}

// checkUnusedPorts reports a port of h on which no node has listened, if h listens on another in its place. Nobody need
// have dialled it, as nodes may tell each other their addresses.
func (c *checker) checkUnusedPorts(h *Host) {
	stray, hasStray := c.strayListener(h)
	for _, port := range h.Ports {
		if hasStray && !c.hasListenerOn(port.Number) {
			c.add(Finding{topic: "fixed " + port.Name, MissesNode: true, Text: fmt.Sprintf(
				"%s listens on %s, but no node listens on its port %s: %s",
				subject(h, stray.program), stray.address, port.Name, strayRemedy(h, stray, port.Number))})
		}
	}
}

// strayListener returns a listener of h on a port that the description does not name, and that may stand for one which it
// does. It returns none after an exit: the start is then given up, and any node may have yet to listen.
func (c *checker) strayListener(h *Host) (endpoint, bool) {
	if slices.ContainsFunc(c.hosts, func(other Host) bool { return other.HasExited }) {
		return endpoint{}, false
	}
	return h.Usage.findListener(h.isUnlisted)
}

// strayRemedy returns the remedy for a program on h that listens at stray, and not on the given port.
func strayRemedy(h *Host, stray endpoint, port uint16) string {
	remedy := fmt.Sprintf("pass %s %s", stray.program, listenTemplate(h, port))
	name, fixed := h.portName(port), stray.address.Port()
	if stray.address.Addr().IsLoopback() || h.SharesLocalhost {
		return fmt.Sprintf("%s. If its code fixes the address, list the port of each node, as in ports: {%s: [%d, …]}",
			remedy, name, fixed)
	}
	return fmt.Sprintf("%s. If its code fixes the port, write ports: {%s: %d}, or list the port of each node if they differ",
		remedy, name, fixed)
}

// hasListenerOn reports whether some node has listened on a port.
func (c *checker) hasListenerOn(port uint16) bool {
	return slices.ContainsFunc(c.hosts, func(h Host) bool {
		_, listened := h.Usage.listenerOnPort(port)
		return listened && !h.IsClient
	})
}

// isNodePort reports whether some node has listened on a port, or should have.
func (c *checker) isNodePort(port uint16) bool {
	return c.hasListenerOn(port) || slices.ContainsFunc(c.hosts, func(h Host) bool { return h.portName(port) != "" })
}

// addressRemedy returns a clause that says how a program on the host "from" learns the right address of a node. port
// is the one that it has tried, or 0.
func (c *checker) addressRemedy(from *Host, port uint16) string {
	if from.IsClient {
		return "let it take the nodes' addresses from SENKEI_NODES"
	}
	return fmt.Sprintf(`pass it host and port, as in {{join "," (.Addrs %q)}}`, cmp.Or(c.portName(port), "PORT"))
}

// portName returns the description's name for a port of any node, or "".
func (c *checker) portName(port uint16) (name string) {
	for _, h := range c.hosts {
		name = cmp.Or(name, h.portName(port))
	}
	return name
}

// sharingRemedy returns a sentence that says how nodes come to share localhost. port is the name of one, or "".
func sharingRemedy(port string) string {
	return fmt.Sprintf("If its code fixes localhost, give each node a port of its own, as in ports: {%s: [7001, 7002, 7003]}",
		cmp.Or(port, "PORT"))
}

// listenTemplate returns the template for the address at which h should listen on a port.
func listenTemplate(h *Host, port uint16) string {
	if name := h.portName(port); name != "" {
		return fmt.Sprintf("{{.Listen %q}}", name)
	}
	return fmt.Sprintf("{{.Host .ID}}:%d", port)
}

// subject names a program on a host.
func subject(h *Host, program string) string {
	switch {
	case program == "":
		return "Senkei"
	case h.IsClient:
		return "the client program"
	}
	return program + " on " + h.Name
}
