package description

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file defines the data that templates can refer to, as in {{.ID}} or {{.Key}}. The exported fields and methods of
// these types are part of the description format, so they must not be renamed.

// launchData is the data for the templates that launch a node, such as the node's command-line arguments. It
// provides the node's name, its peers and their addresses. Renaming the type would change the template errors
// that users see.
type launchData struct {
	e      cluster.Endpoint // with roles, Nodes lists only those of this node's role
	folder string
	roles  cluster.Roles
	usage  *portUsage // nil unless the templates are only being tried

	incarnation int // see Incarnation; 0 stands for 1

	version *string // of the process; "" if it is unknown, and nil if the description does not ask for it
}

func (s launchData) ID() string      { return string(s.e.ID) }
func (s launchData) First() string   { return string(s.e.Nodes[0]) }
func (s launchData) Data() string    { return s.e.DataDir }
func (s launchData) Folder() string  { return s.folder }
func (s launchData) Majority() int   { return len(s.e.Nodes)/2 + 1 }
func (s launchData) IsFirst() bool   { return s.e.ID == s.e.Nodes[0] }
func (s launchData) Nodes() []string { return nodeNames(s.e.Nodes, "") }

// Others returns all nodes except this one.
func (s launchData) Others() []string { return nodeNames(s.e.Nodes, s.e.ID) }

// NodesOf returns the nodes of a role.
func (s launchData) NodesOf(role string) ([]string, error) {
	for _, r := range s.roles {
		if r.Name == role && role != "" {
			return nodeNames(r.Nodes, ""), nil
		}
	}
	return nil, position{}.errorf("unknown role %q", role)
}

// Addrs returns one address for each node of a role: the host:port that the node advertises for the named
// port. The role is optional, and defaults to this node's role.
func (s launchData) Addrs(port string, role ...string) (_ []string, err error) {
	nodes := s.Nodes()
	if len(role) > 0 {
		if nodes, err = s.NodesOf(role[0]); err != nil {
			return nil, err
		}
	}
	return mapSlice(nodes, func(node string) (string, error) { return s.Addr(port, node) })
}

func nodeNames(nodes []history.NodeID, without history.NodeID) []string {
	var all []string
	for _, n := range nodes {
		if n != without {
			all = append(all, string(n))
		}
	}
	return all
}

// Number returns the node's position in Nodes, starting at 1.
func (s launchData) Number() int { return slices.Index(s.e.Nodes, s.e.ID) + 1 }

// NumberOf returns a node's position among the nodes of all roles, starting at 1.
func (s launchData) NumberOf(node string) (int, error) {
	all := s.roles.For(s.e.Nodes).Nodes()
	if !slices.Contains(all, history.NodeID(node)) {
		return 0, position{}.errorf("unknown node %q", node)
	}
	return slices.Index(all, history.NodeID(node)) + 1, nil
}

// Listen returns the host:port that this node listens on for the named port.
func (s launchData) Listen(port string) (string, error) {
	s.usage.noteListen(port)
	return s.address(s.e.Listen, port)
}

// Bind returns the host that this node should bind to for the named port. If the node's "client" port is to
// listen on 0.0.0.0:2379, then {{.Bind "client"}} gives "0.0.0.0".
func (s launchData) Bind(port string) (string, error) {
	host, _, err := s.split(s.e.Listen, port)
	return host, err
}

// Port returns the number of the named port. If the node's "client" port is to listen on 0.0.0.0:2379, then
// {{.Port "client"}} gives "2379".
func (s launchData) Port(port string) (string, error) {
	s.usage.noteListen(port)
	_, number, err := s.split(s.e.Listen, port)
	return number, err
}

// Direct implements {{.Direct}} in the templates of a store's YAML file. It returns the host:port on which a
// node really listens for the named port. The node defaults to the one that is being launched. Use it for a
// store that always advertises the address it listens on.
//
// With local processes, {{.Direct}} bypasses the proxy that injects network faults, while {{.Addr}} goes
// through it. In containers, the two are the same.
func (s launchData) Direct(port string, node ...string) (string, error) {
	of := s.ID()
	if len(node) > 0 {
		of = node[0]
	}
	if of == s.ID() {
		s.usage.noteListen(port)
	}
	if ports, ok := s.e.Direct[history.NodeID(of)]; ok {
		return s.address(ports, port)
	}
	return s.Addr(port, of)
}

// Addr implements {{.Addr}} in the templates that launch a node. It returns the host:port at which peers reach
// one port of the given node. For example, {{.Addr "peer" "n1"}} may give "n1:2380".
//
// A node that is not told where to listen can listen on its own address; see own_entry.go.
func (s launchData) Addr(port, node string) (string, error) {
	if node == s.ID() {
		s.usage.noteEntry(port)
	}
	ports, ok := s.e.Peers[history.NodeID(node)]
	if !ok {
		return "", position{}.errorf("unknown node %q", node)
	}
	return s.address(ports, port)
}

// Host returns the host name or IP address at which peers reach the given node. It is the same for all of the
// node's ports.
func (s launchData) Host(node string) (string, error) {
	for _, address := range s.e.Peers[history.NodeID(node)] {
		host, _, err := net.SplitHostPort(address)
		return host, err
	}
	return "", position{}.errorf("unknown node %q", node)
}

// AnnouncedPort returns the port number that a node advertises to its peers. For example, if [launchData.Addr]
// gives "n1:2380" for the same arguments, AnnouncedPort gives "2380".
func (s launchData) AnnouncedPort(port, node string) (string, error) {
	address, err := s.Addr(port, node)
	if err != nil {
		return "", err
	}
	_, number, err := net.SplitHostPort(address)
	return number, err
}

func (s launchData) address(ports cluster.Ports, port string) (string, error) {
	address, ok := ports[port]
	if !ok {
		return "", position{}.errorf("unknown port %q here", port)
	}
	return address, nil
}

func (s launchData) split(ports cluster.Ports, port string) (host, number string, err error) {
	address, err := s.address(ports, port)
	if err != nil {
		return "", "", err
	}
	return net.SplitHostPort(address)
}

// RequestData is the data for the templates of a request. Its Value and Expect fields hold JSON text.
// Users see the name of this type in template errors.
type RequestData struct {
	Size   int    // number of nodes
	Node   string // node that receives the request
	Key    string
	Value  string            // value to store, offset of a poll, or token of a release
	Expect string            // expected value of a compare-and-set; empty for absent
	Text   string            // same as Value, except that a JSON string is unquoted
	Taken  map[string]string // values captured by earlier steps

	Changes []change // of a batch

	First  string // the first node; set only in the sections form and maintenance
	Other  string // the node that a step of the form section with "for" is sent for
	Target string // the node that a maintenance request is sent for

	ListedID    string // of Target; see [RequestData.MemberID]
	Incarnation string // of Target; see [launchData.Incarnation]

	ports  cluster.Ports    // where this machine reaches Node
	launch cluster.Endpoint // what Node was started with; set together with First

	session *Session // gives Client and Serial; nil in a sample request
}

// change is one part of a batch. Its Value holds JSON text, and is empty for a delete.
type change struct{ Key, Value, Text string }

// Announced returns the host:port at which Node reaches the named port of another node.
func (a RequestData) Announced(port, node string) (string, error) {
	return launchData{e: a.launch}.Addr(port, node)
}

// NumberOf returns a node's position among the nodes, starting at 1.
func (a RequestData) NumberOf(node string) int {
	return slices.Index(a.launch.Nodes, history.NodeID(node)) + 1
}

// Addr takes a port name, such as "client", and returns the host:port at which this machine reaches that port
// of the node.
func (a RequestData) Addr(port string) (string, error) { return launchData{}.address(a.ports, port) }

// Host returns the host part of Addr.
func (a RequestData) Host(port string) (string, error) {
	host, _, err := launchData{}.split(a.ports, port)
	return host, err
}

// Port returns the port number part of Addr.
func (a RequestData) Port(port string) (string, error) {
	_, number, err := launchData{}.split(a.ports, port)
	return number, err
}

// NewRequestData returns the data for a request to the node "at", which performs the operation "in". launch is what the
// node was started with, if the templates may name the other nodes.
func NewRequestData(at cluster.Node, in history.Input, session *Session, launch cluster.Endpoint) RequestData {
	a := operationData(at.ID, in)
	a.ports, a.session, a.launch = at.Ports, session, launch
	return a
}

// operationData returns the part of a request's data that follows from its operation.
func operationData(node history.NodeID, in history.Input) RequestData {
	a := RequestData{
		Node:   string(node),
		Key:    in.Key,
		Value:  string(in.Value),
		Expect: string(in.Expect),
		Text:   unquoted(in.Value),
		Taken:  map[string]string{},
	}

	switch in.F {
	case history.Batch:
		for _, u := range changes.ParseBatch(in.Value) {
			a.Changes = append(a.Changes, change{u.Key, string(u.Value), unquoted(u.Value)})
		}
	case history.Range:
		q, _ := changes.ParseQuery(in.Value)
		revision := strconv.FormatUint(q.Revision, 10)
		a.Key, a.Value, a.Text = q.Prefix, revision, revision
	}
	return a
}

// unquoted returns the string that v holds, or else the JSON text of v.
func unquoted(v history.Value) string {
	if text, ok := v.Text(); ok {
		return text
	}
	return string(v)
}

// with returns a copy of the template data, extended by the values that earlier steps have captured.
func (a RequestData) with(taken map[string]string) RequestData {
	all := maps.Clone(a.Taken)
	maps.Copy(all, taken)
	a.Taken = all
	return a
}

// TellsAddresses reports whether the store's YAML file uses {{.Direct}} to launch its nodes, which tells them
// the real addresses of their peers.
//
// This matters when the nodes run as local processes. Senkei then injects network faults through proxies, and
// traffic to a real address bypasses them.
func (d *Description) TellsAddresses() bool {
	is := func(t Text) bool { return strings.Contains(t.String(), ".Direct") }
	in := func(e Entry[Text]) bool { return is(e.Value) }
	return slices.ContainsFunc(d.allProcesses(), func(e Entry[Process]) bool {
		return slices.ContainsFunc(e.Value.Args, is) || slices.ContainsFunc(e.Value.Env, in) ||
			slices.ContainsFunc(e.Value.Files, in)
	})
}
