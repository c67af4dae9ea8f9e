package description

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file handles the endpoints section, which describes a cluster that is already running and that Senkei does not
// start. Such a cluster may hold other people's data. A run stays clear of that data by adding a prefix to every key
// (see declared.System.KeyPrefix). This works only if each operation's requests contain the key, so validation checks
// that they do.

// Endpoints lists the nodes of a cluster that is already running. The section may be present and still list
// no nodes, for example if it reads "endpoints: '{{.Vars.nodes}}'" and that variable is empty.
type Endpoints struct {
	position
	nodes []endpoint
}

// endpoint holds the name and the addresses of a node that is already running. The addresses are keyed by port
// name, such as "client" or "peer". If the user gave just one address without a port name, its key is "", and it
// is the address for clients.
type endpoint struct {
	name      Scalar
	addresses Ordered[address]
}

// address is a host:port. Its tls field is true if the description gave the address as an https URL.
type address struct {
	hostPort string
	tls      bool
}

// maxEndpoints is the largest number of nodes that the endpoints section may list.
const maxEndpoints = 9

// safeName matches a valid node name. Names are restricted because they become file names and arguments of commands.
var safeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// UnmarshalYAML accepts a mapping from node names to addresses, a list of addresses, or a string of comma-separated
// addresses. In a list or a string, an address may be preceded by a node name, as in db1=host:5432. Nodes without a
// name are called n1, n2 and so on.
func (e *Endpoints) UnmarshalYAML(n ast.Node) error {
	*e = Endpoints{position: positionOf(n)}
	var unnamed []Scalar
	switch n := n.(type) {
	case *ast.MappingNode, *ast.MappingValueNode:
		for _, row := range rowsOf(n) {
			node, err := decodeEndpoint(row)
			if err != nil {
				return err
			}
			e.nodes = append(e.nodes, node)
		}
	case *ast.SequenceNode:
		unnamed = make([]Scalar, len(n.Values))
		for i, item := range n.Values {
			if err := unnamed[i].UnmarshalYAML(item); err != nil {
				return err
			}
		}
	default:
		text, err := scalarText(n)
		if err != nil {
			return err
		}
		for item := range strings.SplitSeq(text, ",") {
			if item = strings.TrimSpace(item); item != "" {
				unnamed = append(unnamed, Scalar{e.position, item})
			}
		}
	}
	for i, w := range unnamed {
		name := Scalar{w.position, fmt.Sprint("n", i+1)}
		if before, after, found := strings.Cut(w.text, "="); found && safeName.MatchString(before) {
			name.text, w.text = before, after
		}
		if slices.ContainsFunc(e.nodes, func(other endpoint) bool { return other.name.text == name.text }) {
			return w.errorf("two endpoints are named %s", name)
		}
		a, err := parseAddress(w)
		if err != nil {
			return err
		}
		e.nodes = append(e.nodes, endpoint{name, Ordered[address]{{Value: a}}})
	}
	return nil
}

// decodeEndpoint decodes one entry of the endpoints mapping. The key is the node's name. The value is either one
// address or a mapping from port names to addresses.
func decodeEndpoint(row *ast.MappingValueNode) (node endpoint, err error) {
	if err := node.name.UnmarshalYAML(row.Key); err != nil {
		return node, err
	}
	written := make(Ordered[Scalar], 1)
	if rowsOf(row.Value) != nil {
		err = written.UnmarshalYAML(row.Value)
	} else {
		err = written[0].Value.UnmarshalYAML(row.Value)
	}
	if err != nil {
		return node, err
	}
	node.addresses, err = mapSlice(written, func(e Entry[Scalar]) (Entry[address], error) {
		a, err := parseAddress(e.Value)
		return Entry[address]{Name: e.Name, Value: a}, err
	})
	return node, err
}

// parseAddress parses a host:port, or an HTTP or HTTPS URL without a path.
func parseAddress(w Scalar) (address, error) {
	if strings.Contains(w.text, "@") { // the error omits the text, which may hold a password
		return address{}, w.errorf("an endpoint has no user and no password: give them under clients")
	}
	text, defaultPort := w.text, ""
	switch {
	case strings.HasPrefix(text, "https://"):
		defaultPort = "443"
	case strings.HasPrefix(text, "http://"):
		defaultPort = "80"
	default:
		text = "//" + text
	}
	if u, err := url.Parse(text); err == nil {
		port := cmp.Or(u.Port(), defaultPort)
		number, err := strconv.ParseUint(port, 10, 16)
		isBare := strings.Trim(u.Path, "/") == "" && u.RawQuery == "" && u.Fragment == ""
		if err == nil && number > 0 && u.Hostname() != "" && isBare {
			return address{net.JoinHostPort(u.Hostname(), port), u.Scheme == "https"}, nil
		}
	}
	return address{}, w.errorf("%q is not an endpoint: write host:port, or a URL without a path, such as "+
		"http://127.0.0.1:9000", w.text)
}

// usesTLS reports whether a host:port was written as an https URL.
func (e Endpoints) usesTLS(hostPort string) bool {
	return slices.ContainsFunc(e.nodes, func(n endpoint) bool {
		return slices.ContainsFunc(n.addresses, func(a Entry[address]) bool { return a.Value == address{hostPort, true} })
	})
}

// nodesAreProvided reports whether the description has an endpoints or a compose section. Either section
// supplies the nodes, so the description may omit its processes and ports.
func (d *Description) nodesAreProvided() bool { return d.Endpoints.line > 0 || d.Compose != nil }

// IsRunning reports whether d describes a cluster that is already running, so that Senkei starts no nodes.
func (d *Description) IsRunning() bool {
	// The cluster is already running if the YAML file lists the nodes' addresses in its endpoints section. An
	// empty endpoints section counts too, provided that no processes or compose section tells Senkei how to
	// start the nodes.
	return len(d.Endpoints.nodes) > 0 || d.Endpoints.line > 0 && len(d.Processes) == 0 && d.Compose == nil
}

// RunningNodes returns the nodes that the endpoints section lists, with their addresses.
func (d *Description) RunningNodes() []cluster.Node {
	var all []cluster.Node
	for _, e := range d.Endpoints.nodes {
		n := cluster.Node{ID: history.NodeID(e.name.text), Ports: cluster.Ports{}}
		for _, a := range e.addresses {
			n.Ports[cmp.Or(a.Name.text, d.Port(&RequestTemplate{}))] = a.Value.hostPort
		}
		all = append(all, n)
	}
	return all
}

// endpointNames returns the names of the nodes that the endpoints section lists.
func (d *Description) endpointNames() []history.NodeID {
	var names []history.NodeID
	for _, e := range d.Endpoints.nodes {
		names = append(names, history.NodeID(e.name.text))
	}
	return names
}

// completeNodes fills in defaults for the number of nodes and the names of their ports. For a cluster that is
// already running, both follow from the addresses that the YAML file lists.
//
// It returns an error if the file lists too many running nodes, or if the ports are missing and have no default.
func (d *Description) completeNodes() error {
	if len(d.Endpoints.nodes) > maxEndpoints {
		return d.Endpoints.errorf("endpoints: %d nodes are more than %d", len(d.Endpoints.nodes), maxEndpoints)
	}
	if len(d.Endpoints.nodes) > 0 {
		// The nodes are already running, so Senkei has no processes to start. Unless the ports section says
		// otherwise, the nodes have the ports that the first endpoint names.
		d.Nodes, d.Processes = len(d.Endpoints.nodes), nil
		if len(d.Ports) == 0 {
			for _, a := range d.Endpoints.nodes[0].addresses {
				d.Ports = append(d.Ports, Entry[int]{Name: Scalar{a.Name.position, cmp.Or(a.Name.text, defaultPort)}})
			}
		}
	}
	switch {
	case len(d.Ports) == 0 && (d.nodesAreProvided() || len(d.Processes) == 0):
		d.Ports = Ordered[int]{{Name: Scalar{text: defaultPort}}}
	case len(d.Ports) == 0:
		// Senkei starts the processes itself, so it has to be told which ports they need.
		return d.System.errorf("ports is missing: name the ports of a node, such as ports: {client: 0}")
	}
	return nil
}

// defaultPort is the port name that is used if a description names no ports.
const defaultPort = "client"

// checkEndpoints validates the nodes in the endpoints section. Each node must have a valid name, and an
// address for every port that the description's requests use. It must not name an unknown port.
func (d *Description) checkEndpoints() error {
	ports := d.Ports.Names()
	for i, n := range d.RunningNodes() {
		e := d.Endpoints.nodes[i]
		if !safeName.MatchString(e.name.text) {
			return e.name.errorf("%q is not a valid node name: use letters, digits, dots, - and _", e.name)
		}
		for _, a := range e.addresses {
			if a.Name.text != "" && !slices.Contains(ports, a.Name.text) {
				return a.Name.errorf("unknown port %q; choose one of %s", a.Name, strings.Join(ports, ", "))
			}
		}
		for _, q := range d.allRequests() {
			if port := d.Port(q); n.Ports[port] == "" {
				return e.name.errorf("endpoint %s has no address for the port %s: write %[1]s: {%[3]s: HOST:PORT, …}",
					e.name, port, strings.Join(ports, ": HOST:PORT, "))
			}
		}
	}
	if d.IsRunning() {
		return d.checkKeysAreUsed()
	}
	return nil
}

// allRequests returns the template of every request that the description can send to a node.
func (d *Description) allRequests() []*RequestTemplate {
	all := []*RequestTemplate{{}} // an empty template stands for the clients' port, which a client program uses too
	for i := range d.Ready {
		all = append(all, &d.Ready[i])
	}
	for i := range d.Form {
		all = append(all, &d.Form[i].RequestTemplate)
	}
	if d.Leader != nil {
		all = append(all, &d.Leader.RequestTemplate, cmp.Or(d.Leader.Claims, &RequestTemplate{}))
	}
	if d.HasReplicas() {
		all = append(all, &d.Replicas.RequestTemplate)
	}
	for _, m := range d.Maintenance {
		for _, step := range slices.Concat(m.Value.Requests(), m.Value.Undo.Requests(), m.Value.Promote.Requests()) {
			all = append(all, &step.RequestTemplate)
		}
		if m.Value.List != nil {
			all = append(all, &m.Value.List.RequestTemplate)
		}
	}
	for _, o := range d.Objects {
		for i := range o.Value {
			all = append(all, o.Value[i].Value.Requests()...)
		}
	}
	return all
}

// checkKeysAreUsed returns an error if an operation's requests do not contain its key. On a cluster that is
// already running, Senkei adds a prefix to its keys to stay clear of other people's data. An operation that
// ignores its key would bypass that protection.
func (d *Description) checkKeysAreUsed() error {
	taken := d.FormValues()
	for _, o := range d.Objects {
		if history.Object(o.Name.text) == history.OnIDs {
			continue // no key is needed: generated IDs must be unique regardless of existing data
		}
		for i := range o.Value {
			f, op := o.Value[i].Name, &o.Value[i].Value
			if reflect.DeepEqual(op.sampleRequests(f.text, "a", taken), op.sampleRequests(f.text, "b", taken)) {
				return f.errorf("%s %s does not use its key, so it would touch what the running cluster already "+
					"holds: put {{.Key}} into its request", o.Name, f)
			}
		}
	}
	return nil
}

// sampleRequests returns the requests that the operation would send for the function f and the given key, with made-up
// values.
func (o *Operation) sampleRequests(f, key string, taken map[string]string) []protocol.Request {
	in := history.Input{F: history.Func(f), Key: key, Value: "1", Expect: "2"}
	switch in.F {
	case history.Txn:
		in = history.Input{F: in.F, Value: history.Transaction(history.Micro{F: history.Read, Key: key})}
	case history.Batch:
		in.Value = changes.Batch(changes.Update{Key: key + "1", Value: "1"}, changes.Update{Key: key + "2"})
	case history.Range:
		in.Value = changes.Query{Prefix: key, Revision: 1}.Value()
	}
	scope := operationData("n1", in).with(taken)
	var all []protocol.Request
	for _, q := range o.Requests() {
		r, _ := q.Fill(scope) // checkObjects has reported any error
		all = append(all, r)
		scope = scope.with(q.CaptureDefaults())
	}
	return all
}
