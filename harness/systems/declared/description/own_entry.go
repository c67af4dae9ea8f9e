package description

import (
	"maps"
	"slices"

	"senkei/harness/cluster"
)

// Many stores have no flag for the address to listen on. A node finds its own entry in the list of peers, and listens
// there. That works as it is if the node has an IP address of its own. But among local processes, the entry is the
// address of the node's proxy.
//
// So if a node's templates never tell it where to listen for a port, its own entry is that place. A node that is told,
// such as etcd, keeps the proxy's address, which it announces to its peers.

// portUsage records which of its own ports a node's templates have asked for. A nil *portUsage records nothing.
type portUsage struct {
	listen []string // with .Listen, .Port or .Direct
	entry  []string // with .Addr, .Addrs or .AnnouncedPort
}

func (u *portUsage) noteListen(port string) {
	if u != nil {
		u.listen = append(u.listen, port)
	}
}

func (u *portUsage) noteEntry(port string) {
	if u != nil {
		u.entry = append(u.entry, port)
	}
}

// portUsage returns what the templates of the node at e ask for.
func (d *Description) portUsage(e cluster.Endpoint) *portUsage {
	s := d.launchData(e)
	s.usage = &portUsage{}
	for _, p := range d.Processes {
		s := s.forProcess(p, nil)

		// The launch itself reports any error.
		_, _ = fillAll(slices.Concat(p.Value.ImageArgs, p.Value.Args), s)
		_, _ = fillPairs(slices.Concat(p.Value.Env, p.Value.Files), s)
	}
	return s.usage
}

// includesPort reports whether names has the port p of a node, or one from which the node can work p out.
func includesPort(names []string, ports []cluster.Port, p cluster.Port) bool {
	members, _ := cluster.PortGroup(ports, p)
	return slices.ContainsFunc(members, func(i int) bool { return slices.Contains(names, ports[i].Name) })
}

// TellsPort reports whether the templates of the node at e tell it the number of its named port, or one from which it
// can work that out. A node that is not told, and listens there all the same, has the number in its code.
func (d *Description) TellsPort(e cluster.Endpoint, port string) bool {
	d = d.ForNode(e.ID)
	usage := d.portUsage(e)
	ports := ClusterPorts(d.Ports)
	i := slices.Index(d.Ports.Names(), port)
	return i >= 0 && includesPort(slices.Concat(usage.listen, usage.entry), ports, ports[i])
}

// withOwnEntries returns e with the node's real addresses in place of those of its own entries on which it will listen.
// It also returns these addresses.
func (d *Description) withOwnEntries(e cluster.Endpoint) (_ cluster.Endpoint, addresses []string) {
	if e.Direct == nil { // without proxies, the entries are the real addresses
		return e, nil
	}

	usage := d.portUsage(e)
	own := maps.Clone(e.Peers[e.ID])
	ports := ClusterPorts(d.Ports)
	for _, p := range ports {
		if includesPort(usage.entry, ports, p) && !includesPort(usage.listen, ports, p) {
			own[p.Name] = e.Listen[p.Name]
			addresses = append(addresses, e.Listen[p.Name])
		}
	}

	e.Peers = maps.Clone(e.Peers)
	e.Peers[e.ID] = own
	return e, addresses
}
