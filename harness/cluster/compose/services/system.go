package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// Choice holds the user's settings for the [Layout] of a compose project. Every field is optional. If Nodes
// or Port is not set, Senkei guesses it.
type Choice struct {
	Nodes []string // the services that clients use
	Port  int      // the number of the nodes' client port inside their containers
	// Data is the folder in which a node keeps its data. Disk faults need it.
	Data string
}

// Layout divides the services of a project into nodes and helpers. Faults are injected only into nodes.
// Helpers, such as a proxy or an init job, are started and then left alone.
//
// [NewLayout] guesses which services are nodes, unless the user names them. The [System] type presents a
// Layout to the harness.
type Layout struct {
	Project *Project
	// Roles divides the nodes into groups. Roles[0] is the store under test, which the clients talk to.
	//
	// Any other group is a cluster that this store depends on, such as etcd for Patroni. This package calls
	// that cluster a "second tier".
	Roles   cluster.Roles
	Data    string // see Choice.Data
	Guessed bool   // the user did not name the nodes

	ports     map[history.NodeID][]cluster.Port
	sentinels map[history.NodeID]history.NodeID // see pairSentinels
}

// maxNodes is the maximum number of nodes in the store under test. Supporting services do not count, such as
// the etcd cluster that Patroni needs. The same limit applies to systems that Senkei starts without a compose
// file.
const maxNodes = 9

// NewLayout chooses the project's nodes and their ports. sys describes the store under test, and supplies the
// clients.
func NewLayout(p *Project, sys cluster.System, choice Choice) (*Layout, error) {
	role := clientRole(sys)
	groups := p.Groups(sys.Name(), role.Ports[0].Number)
	store, err := chooseStore(p, groups, choice.Nodes)
	if err != nil {
		return nil, err
	}
	l := &Layout{
		Project: p,
		Data:    choice.Data,
		Guessed: len(choice.Nodes) == 0,
		ports:   map[history.NodeID][]cluster.Port{},
	}
	role.Name = cmp.Or(role.Name, store.Name)
	role.Nodes = nodeIDs(store.Services)
	for _, s := range store.Services {
		l.ports[history.NodeID(s.Name)], err = numberPorts(s, role.Ports, choice.Port)
		if err != nil {
			return nil, err
		}
	}
	l.Roles = cluster.Roles{role}
	for _, g := range groups {
		if isSecondTier(g, store) && g.Name != role.Name {
			l.Roles = append(l.Roles, cluster.Role{
				Name:   g.Name,
				Nodes:  nodeIDs(g.Services),
				Quorum: g.isCoordinator(),
				Ports:  []cluster.Port{},
			})
		}
	}
	l.pairSentinels(role.Ports)
	for _, n := range l.Roles.Nodes() {
		if strings.HasPrefix(string(n), "-") || strings.HasPrefix(string(n), ".") {
			return nil, fmt.Errorf("the service %s is a node, so its name goes into file names and commands; "+
				"let it start with a letter or a digit", n)
		}
	}
	return l, nil
}

// clientRole returns the role whose nodes serve clients. The role's ports default to sys.Ports().
func clientRole(sys cluster.System) cluster.Role {
	roles := cluster.DeclaredRoles(sys).For(nil)
	role := roles[max(0, slices.IndexFunc(roles, func(r cluster.Role) bool { return r.Clients }))]
	if role.Ports == nil {
		role.Ports = sys.Ports()
	}
	return role
}

// chooseStore returns the services that form the store under test. names holds the user's choice of
// services. If it is empty, chooseStore returns the best guess, groups[0].
func chooseStore(p *Project, groups []Group, names []string) (Group, error) {
	var store Group
	for _, name := range names {
		s := p.Service(name)
		if s == nil {
			all := Group{Services: p.Services}.Names()
			return store, fmt.Errorf("no service is named %q; the services are %s", name, strings.Join(all, ", "))
		}
		if slices.Contains(store.Services, s) {
			return store, fmt.Errorf("the service %s is named twice", name)
		}
		store.Name = cmp.Or(store.Name, stem(name))
		store.Services = append(store.Services, s)
	}
	if len(names) == 0 && len(groups) > 0 {
		store = groups[0]
	}
	if len(store.Services) == 0 {
		return store, errors.New("no service looks like a node; name the nodes with --compose-nodes")
	}
	if len(store.Services) > maxNodes {
		return store, fmt.Errorf("%d services are nodes; name at most %d with --compose-nodes",
			len(store.Services), maxNodes)
	}
	return store, nil
}

// isSecondTier reports whether g looks like another replicated store, separate from the store under test. An
// example is the etcd cluster in a Patroni project.
func isSecondTier(g, store Group) bool {
	overlaps := slices.ContainsFunc(g.Services, func(s *Service) bool { return slices.Contains(store.Services, s) })
	isReplicated := len(g.Services) > 1 || g.Name == sentinelName
	return isReplicated && !overlaps && !looksLikeHelper(g.Services[0])
}

func nodeIDs(services []*Service) []history.NodeID {
	var ids []history.NodeID
	for _, s := range services {
		ids = append(ids, history.NodeID(s.Name))
	}
	return ids
}

// numberPorts decides which port numbers to use for the service s. described lists the ports from the store's
// YAML file, with the client port first. Their numbers may be 0, which means unspecified.
//
// The client port gets the first number that is available from these sources: chosen (the value of
// --compose-port), the YAML file, or the service's first port in the compose file. It is an error if there is
// none. The other ports are returned only if the YAML file gives their numbers, or their distance from the client port.
func numberPorts(s *Service, described []cluster.Port, chosen int) ([]cluster.Port, error) {
	client := described[0]
	// --compose-port overrides the declared number. If neither is set, use the service's first port.
	client.Number = cmp.Or(chosen, client.Number)
	if client.Number == 0 && len(s.Ports) == 0 {
		return nil, fmt.Errorf("the service %s publishes no port; name the client port with --compose-port", s.Name)
	}
	if client.Number == 0 {
		client.Number = s.Ports[0]
	}

	described = slices.Clone(described)
	members, offsets := cluster.PortGroup(described, client)
	for i, member := range members {
		described[member].Number = client.Number - client.Offset + offsets[i]
	}

	ports := []cluster.Port{client}
	for _, p := range described[1:] {
		if p.Number != 0 {
			ports = append(ports, p)
		}
	}
	return ports, nil
}

// Ports returns the ports of node n. It returns nil if Senkei sends n no requests.
func (l *Layout) Ports(n history.NodeID) []cluster.Port { return l.ports[n] }

// Helpers returns the services that are not nodes.
func (l *Layout) Helpers() []*Service {
	nodes := l.Roles.Nodes()
	return slices.DeleteFunc(slices.Clone(l.Project.Services), func(s *Service) bool {
		return slices.Contains(nodes, history.NodeID(s.Name))
	})
}

// MovableNodes returns the nodes to which the compose file gives no fixed address.
func (l *Layout) MovableNodes() []history.NodeID {
	isFixed := func(n history.NodeID) bool { return l.Project.Service(string(n)).Address.IsValid() }
	return slices.DeleteFunc(l.Roles.Nodes(), isFixed)
}

// Describe returns lines that tell the user how Senkei will use the services of the compose file: which of them
// are nodes, on which ports, and which are merely started alongside.
func (l *Layout) Describe() []string {
	var nodes []string
	for _, n := range l.Roles[0].Nodes {
		nodes = append(nodes, fmt.Sprintf("%s:%d", n, l.ports[n][0].Number))
	}
	lines := []string{"Nodes: " + strings.Join(nodes, ", ")}
	if l.Guessed {
		lines[0] += " (a guess; --compose-nodes and --compose-port override it)"
	}
	for _, r := range l.Roles[1:] {
		var names []string
		for _, n := range r.Nodes {
			names = append(names, string(n))
		}
		lines = append(lines, "Hit by faults, but not used by clients: "+strings.Join(names, ", "))
	}
	if helpers := l.Helpers(); len(helpers) > 0 {
		lines = append(lines, "Also started: "+strings.Join(Group{Services: helpers}.Names(), ", "))
	}
	restarts := func(n history.NodeID) bool { return cmp.Or(l.Project.Service(string(n)).Restart, "no") != "no" }
	if slices.ContainsFunc(l.Roles.Nodes(), restarts) {
		lines = append(lines, "Docker does not restart nodes here, because that would hide a crash")
	}
	return append(lines, l.Project.Notes...)
}

// System adapts a cluster.System to a compose project. The wrapped system provides the clients, and the project's
// services are the nodes.
type System struct {
	cluster.System
	Layout *Layout
}

// Composed is implemented by a system whose nodes are the services of a compose project. Test for it with
// cluster.SystemAs, because the system may be wrapped.
type Composed interface{ Services() *Layout }

// Services implements Composed.
func (s System) Services() *Layout { return s.Layout }

// Unwrap returns the system that provides the clients.
func (s System) Unwrap() cluster.System { return s.System }

var _ traits.VersionWarner = System{}

// VersionWarnings hides those of the wrapped system. They are about its processes, which the services replace.
func (System) VersionWarnings() []string { return nil }

// Lacks implements [cluster.Restricted].
func (s System) Lacks(can cluster.Capability) error {
	if can == cluster.CanChangeMembers && cluster.JoinOrderOf(s.System) != cluster.KeepsRunning {
		return errors.New("the service of a compose file cannot start as a new server, which `join` asks for")
	}
	restricted, err := cluster.SystemAs[cluster.Restricted](s.System)
	if err != nil {
		return nil
	}
	return restricted.Lacks(can)
}

// Roles implements cluster.RoleView.
func (s System) Roles() cluster.Roles { return s.Layout.Roles }

// Ready runs the readiness check of s.System on a node that serves clients.
//
// Some nodes serve no clients, such as the etcd servers that the store under test depends on. Senkei cannot
// check those nodes, so it treats them as ready.
func (s System) Ready(ctx context.Context, at cluster.Node) error {
	if !s.servesClients(at.ID) {
		return nil
	}
	return s.System.Ready(ctx, at)
}

// Form implements cluster.Former. It forms the cluster from only those nodes that serve clients.
func (s System) Form(ctx context.Context, nodes []cluster.Node) error {
	former, err := cluster.SystemAs[cluster.Former](s.System)
	if err != nil {
		return nil // there is nothing to form
	}
	isSecondTier := func(n cluster.Node) bool { return !s.servesClients(n.ID) }
	return former.Form(ctx, slices.DeleteFunc(slices.Clone(nodes), isSecondTier))
}

func (s System) servesClients(n history.NodeID) bool {
	return slices.Contains(s.Layout.Roles[0].Nodes, n)
}

// Launch returns only the node's Docker image, or its build context if the service has one. The Docker
// runtime reads all other settings from the compose project in s.Layout.
func (s System) Launch(e cluster.Endpoint) cluster.Launch {
	if len(e.Nodes) > 0 && s.servesClients(e.ID) {
		e.Nodes = s.Layout.Roles[0].Nodes
		s.System.Launch(e) // the system learns the nodes' addresses and host names from e
	}
	service := s.Layout.Project.Service(string(cmp.Or(e.ID, s.Layout.Roles[0].Nodes[0])))
	process := cluster.Process{Image: service.Image}
	if service.Build != nil {
		process = cluster.Process{Build: service.Build.Context}
	}
	return cluster.Launch{Processes: []cluster.Process{process}}
}
