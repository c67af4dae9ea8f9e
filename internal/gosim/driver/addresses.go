//go:build linux && !portable

package main

import (
	"fmt"
	"net/netip"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/addrcheck"
)

// This file tells the user of addresses that work for local processes, but not on simulated hosts.

// hostsForAddressCheck returns the nodes' hosts, followed by that of the clients.
func (c *simulatedCluster) hostsForAddressCheck() []addrcheck.Host {
	var hosts []addrcheck.Host
	for _, id := range c.ids {
		n := c.nodes[id]
		if n == nil { // the start failed early
			continue
		}
		hosts = append(hosts, addrcheck.Host{
			Name: string(id), IP: n.host.IP(), Ports: numberedPorts(n.ports), Usage: n.host.AddressUsage(),
			SharesLocalhost: c.world.SharesLocalhost(),
			HasExited:       len(n.crashes) > 0 || slices.ContainsFunc(n.programs, (*nodeProgram).hasExited),
		})
	}

	client := c.world.Client()
	return append(hosts, addrcheck.Host{
		Name: client.Name(), IP: client.IP(), IsClient: true, Usage: client.AddressUsage(),
		SharesLocalhost: c.world.SharesLocalhost(),
	})
}

// fixedPort returns a port on which a program has listened although the templates of d did not tell it to, or 0. As a
// real process, the program would listen on that very number.
func (c *simulatedCluster) fixedPort(d *declared.Description) uint16 {
	peers := map[history.NodeID]cluster.Ports{}
	for id, n := range c.nodes {
		peers[id] = n.ports
	}

	for _, h := range c.hostsForAddressCheck() {
		id := history.NodeID(h.Name)
		e := cluster.Endpoint{ID: id, Nodes: c.ids, Listen: peers[id], Peers: peers}
		h.Ports = slices.DeleteFunc(h.Ports, func(p addrcheck.Port) bool { return !d.TellsPort(e, p.Name) })
		if port := h.UnlistedPort(); port != 0 {
			return port
		}
	}
	return 0
}

// hasExited reports whether the program has ended, although Senkei did not tell it to.
func (p *nodeProgram) hasExited() bool { return p.current != nil && !p.running() && !p.stopping }

// numberedPorts returns the ports in the order of their numbers.
func numberedPorts(addresses cluster.Ports) []addrcheck.Port {
	var ports []addrcheck.Port
	for name, address := range addresses {
		ports = append(ports, addrcheck.Port{Name: name, Number: netip.MustParseAddrPort(address).Port()})
	}
	slices.SortFunc(ports, func(a, b addrcheck.Port) int { return int(a.Number) - int(b.Number) })
	return ports
}

// explainStart returns err, the error of a cluster that did not start, with a line for each address that was used in
// vain.
func (c *simulatedCluster) explainStart(err error) error {
	for _, f := range addrcheck.Check(c.hostsForAddressCheck()) {
		label := "Note"
		if f.MissesNode {
			label = "The likely cause"
			c.isMisaddressed = true
		}
		err = fmt.Errorf("%w\n%s: %s", err, label, c.printable(f.Text))
	}
	return err
}

// printable masks the secrets in a text that quotes a node, and escapes what is unsafe on a terminal.
func (c *simulatedCluster) printable(text string) string { return textfmt.Escape(c.secrets.Text(text)) }
