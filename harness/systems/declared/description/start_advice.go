package description

import (
	"fmt"
	"net"
	"regexp"
	"slices"

	"senkei/harness/cluster"
)

// This file finds the mistake in a description's ports that keeps a node from listening where it should.

// loggedAddress matches a host and a port, as in 127.0.0.1:7001, [::]:7001 or :7001. It also matches parts of times.
var loggedAddress = regexp.MustCompile(`([\w.]*):(\d+)\b`)

// AdviseOnBind returns the remedy for the node at e, which has logged in the given line that it cannot listen.
func (d *Description) AdviseOnBind(e cluster.Endpoint, line string) string {
	for _, port := range d.Ports.Names() {
		switch {
		case Mentions(line, e.Listen[port]), e.Direct == nil && Mentions(line, e.Peers[e.ID][port]):
			return fmt.Sprintf("%s tried to listen twice on its port %s. Give each listener a port of its own under ports.",
				e.ID, port)
		case e.Direct != nil && mentionsPort(line, e.Peers[e.ID][port]):
			return fmt.Sprintf("%s tried to listen on its own entry in the list of peers, which belongs to its proxy, "+
				"because its templates also say where to listen. Write {{.Addr %q .ID}} in place of .Listen, .Port "+
				"and .Direct for that port.", e.ID, port)
		}
	}

	for _, other := range e.Nodes {
		for _, port := range d.ForNode(other).Ports.Names() {
			// Only local processes differ in their port numbers.
			address := e.Peers[other][port]
			if Mentions(line, address) || e.Direct != nil && mentionsPort(line, address) {
				return fmt.Sprintf("%s tried to listen on the address of %s. Tell it which entry in the list of peers is "+
					"its own: {{.Number}} counts from 1, and {{sum .Number -1}} from 0.", e.ID, other)
			}
		}
	}

	return fmt.Sprintf("%s tried to listen on an address that Senkei did not give it. Name each of its ports under "+
		"ports, and pass it {{.Listen %q}}. %s.", e.ID, d.Ports[0].Name, offsetAdvice(d.Ports[0].Name.text, "other"))
}

// AdviseOnSilence returns the end of a message about a port of the node at e on which nothing listens. It is empty unless
// the node is told of another port, but not of this one.
func (d *Description) AdviseOnSilence(e cluster.Endpoint, port string) string {
	ports := ClusterPorts(d.Ports)
	if len(ports) < 2 || len(e.Nodes) == 0 {
		return ""
	}

	usage := d.portUsage(e)
	told := slices.Concat(usage.listen, usage.entry)
	if len(told) == 0 || includesPort(told, ports, ports[slices.Index(d.Ports.Names(), port)]) {
		return ""
	}
	return ". " + offsetAdvice(told[0], port)
}

// offsetAdvice says how to describe a port that a store works out from the port "base".
func offsetAdvice(base, port string) string {
	return fmt.Sprintf("If the store works out one port from another, say so, as in ports: {%s: 0, %s: %[1]s+1}", base, port)
}

// Mentions reports whether text has the given host:port.
func Mentions(text, address string) bool {
	return slices.Contains(loggedAddress.FindAllString(text, -1), address)
}

// mentionsPort reports whether text has the port of the given host:port, with any host.
func mentionsPort(text, address string) bool {
	_, port, _ := net.SplitHostPort(address)
	return slices.ContainsFunc(loggedAddress.FindAllStringSubmatch(text, -1), func(m []string) bool { return m[2] == port })
}
