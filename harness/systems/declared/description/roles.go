package description

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file handles clusters whose nodes are not all alike, such as database servers with separate coordinators. Each
// group of identical nodes is a role, and exactly one role serves clients. Most of the package knows nothing of roles.
// Instead, the method forRole makes a copy of the description with one role's settings at the top level, and the other
// code works on that copy.

// Role describes one group of identical nodes, in a cluster that has several kinds of node.
//
// Users write these YAML keys in their descriptions, so the keys must not change.
type Role struct {
	Count     int               `yaml:"count" doc:"how many nodes have this role; 3 if absent"`
	Like      Scalar            `yaml:"like" doc:"a known store that supplies the role's count, ports, processes, ready and form if they are omitted"`
	Vars      Ordered[Scalar]   `yaml:"vars" doc:"values for the vars of that known store"`
	After     []Scalar          `yaml:"after" doc:"the roles that must be ready before one of these nodes is started, also after a fault"`
	Quorum    Flag              `yaml:"quorum" doc:"true if the store serves only while a majority of these nodes is connected"`
	Ports     Ordered[int]      `yaml:"ports" doc:"the ports of each of these nodes, as at the top level"`
	Processes Ordered[Process]  `yaml:"processes" doc:"the programs of one of these nodes, as at the top level"`
	Ready     []RequestTemplate `yaml:"ready" doc:"a request that each of these nodes must answer before it counts as started"`
	Form      []Forming         `yaml:"form" doc:"requests to these nodes once all nodes are ready, before the form at the top level"`

	clients *Clients // client port and login from the description that Like names; nil if Like is unset
}

// maxNodes is the largest number of nodes in a role, or in a description without roles.
const maxNodes = 9

// roleName matches a valid role name. A role name followed by a number must be a valid host name.
var roleName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,30}$`)

// resolveRoles validates the "roles" section, which divides the nodes into groups, and fills in its omitted
// fields.
func (d *Description) resolveRoles() error {
	if len(d.Roles) == 0 {
		for _, role := range []Scalar{d.Clients.Role, d.leaderRole()} {
			if role.text != "" {
				return role.errorf("role: the description has no roles; omit it")
			}
		}
		return nil
	}
	if d.Nodes != 0 || d.Ports != nil || d.Processes != nil || d.Ready != nil || d.Quorum.isSet() {
		return d.Roles[0].Name.errorf("with roles, each role has its own count, ports, processes, ready and " +
			"quorum: move them there from the top level")
	}
	if d.nodesAreProvided() {
		return d.Roles[0].Name.errorf("roles describe nodes that Senkei starts from processes, and these nodes " +
			"come from elsewhere: omit roles")
	}
	for i := range d.Roles {
		if err := d.Roles[i].Value.resolve(d.Roles[i].Name, &d.secrets); err != nil {
			return err
		}
	}
	if err := d.checkRoleOrder(); err != nil {
		return err
	}
	names := strings.Join(d.Roles.Names(), ", ")
	if d.Clients.Role.text == "" && len(d.Roles) > 1 {
		return d.Roles[0].Name.errorf("say which role serves clients, as in clients: {role: %s}",
			d.Roles[len(d.Roles)-1].Name)
	}
	if d.Clients.Role.text == "" {
		d.Clients.Role = d.Roles[0].Name
	}
	if d.Leader != nil && d.Leader.Role.text == "" {
		d.Leader.Role = d.Clients.Role
	}
	for _, role := range []Scalar{d.Clients.Role, d.leaderRole()} {
		if _, ok := d.Roles.Get(role.text); !ok && role.text != "" {
			return role.errorf("unknown role %q; choose one of %s", role, names)
		}
	}
	if d.Leader != nil && d.AsksLeader() && d.Leader.Role.text != d.Clients.Role.text {
		return d.Clients.Of.errorf("clients ask the role %s, but the leader is of the role %s: write own, or "+
			"give both the same role", d.Clients.Role, d.Leader.Role)
	}

	// Operations go only to the nodes that serve clients. Copy those nodes' ports and processes into d itself,
	// so that the code for operations need not know about roles.
	served, _ := d.Roles.Get(d.Clients.Role.text)
	d.Ports, d.Processes = served.Ports, served.Processes
	return d.checkNodeNames()
}

// leaderRole returns the role whose nodes can lead, or the zero Scalar if the description has no leader
// section.
func (d *Description) leaderRole() Scalar {
	if d.Leader == nil {
		return Scalar{}
	}
	return d.Leader.Role
}

// resolve completes and validates the settings for one group of nodes. If the user wrote something like "like:
// etcd", the omitted fields are first copied from Senkei's built-in YAML file for etcd. Fields that are still
// missing get defaults. It is an error if a field without a default is missing.
func (r *Role) resolve(name Scalar, s *secrets) error {
	if !roleName.MatchString(name.text) {
		return name.errorf("%q is not a valid role name: use lowercase letters, digits and hyphens", name)
	}
	if err := r.inherit(s); err != nil {
		return err
	}
	if r.Count == 0 {
		r.Count = cmp.Or(listedNodes(r.Ports), 3)
	}
	switch {
	case r.Count < 1 || r.Count > maxNodes:
		return name.errorf("role %s: count: %d is not between 1 and %d", name, r.Count, maxNodes)
	case len(r.Processes) == 0:
		return name.errorf("role %s: say what its nodes run, by processes or like", name)
	case len(r.Ports) == 0:
		return name.errorf("role %s: name the ports of its nodes, such as ports: {client: 0}", name)
	}
	return checkPorts(r.Ports)
}

// inherit implements a setting such as "like: etcd" for a group of nodes. It copies each field that the user has
// omitted from Senkei's built-in YAML file for that store. If that file takes values from the environment, such
// as a password, they are added to s so that they get masked.
func (r *Role) inherit(s *secrets) error {
	if r.Like.text == "" {
		if len(r.Vars) > 0 {
			return r.Vars[0].Name.errorf("a role's vars are values for the store that it is like: add like, or " +
				"move them to the top level")
		}
		return nil
	}
	body, vars, err := parseBuiltIn(r.Like)
	if err != nil {
		return err
	}
	vars.makeSecretsOptional() // a role borrows only part of the description, and may not need its secrets
	for _, v := range r.Vars {
		if err := vars.override(map[string]string{v.Name.text: v.Value.text}); err != nil {
			return v.Name.errorf("like: %s: %v", r.Like, err)
		}
	}
	if err := s.resolve(vars); err != nil {
		return r.Like.errorf("like: %s%v", r.Like, formatWithPosition(err))
	}
	base, err := decodeKnown(r.Like, body, vars)
	if err != nil {
		return err
	}
	fillUnset(r, &Role{
		Count: base.Nodes, Ports: base.Ports, Processes: base.Processes, Ready: base.Ready, Form: base.Form,
	})
	r.clients = &base.Clients
	return nil
}

// NodesOf returns the names of a role's nodes. The role pg has the nodes pg1, pg2 and so on. A role name that ends in a
// digit gets a hyphen, so the role s3 has the nodes s3-1 and s3-2.
func NodesOf(role Entry[Role]) []history.NodeID {
	prefix := role.Name.text
	if strings.TrimRight(prefix, "0123456789") != prefix {
		prefix += "-"
	}
	var nodes []history.NodeID
	for i := range role.Value.Count {
		nodes = append(nodes, history.NodeID(fmt.Sprint(prefix, i+1)))
	}
	return nodes
}

// checkNodeNames returns an error if two roles would give their nodes the same names, as the roles "s3" and "s3-"
// would.
func (d *Description) checkNodeNames() error {
	var firsts []history.NodeID
	for _, role := range d.Roles {
		first := NodesOf(role)[0]
		if slices.Contains(firsts, first) {
			return role.Name.errorf("two roles would have a node %s: rename one", first)
		}
		firsts = append(firsts, first)
	}
	return nil
}

// ClusterRoles returns the groups of nodes for a runtime. Without a roles section, the result is nil, or a single unnamed
// group if that is needed to report the nodes' names, or to say that the store needs no majority.
func (d *Description) ClusterRoles() cluster.Roles {
	hasQuorum := !d.Quorum.isSet() || d.Quorum.isTrue()
	if nodes := d.listedNodeNames(); nodes != nil {
		return cluster.Roles{{
			Nodes: nodes, Clients: true, Leader: d.Leader != nil, Quorum: hasQuorum, NodePorts: portsByNode(d.Ports, nodes),
		}}
	}

	// The result is also our only way to tell the harness two other things: the names of the nodes, if someone
	// else started them, and that the store works without a majority. If either applies, return one group of all
	// nodes, even though the YAML file defines no groups.
	if d.IsRunning() || !hasQuorum {
		return cluster.Roles{{Nodes: d.endpointNames(), Clients: true, Leader: d.Leader != nil, Quorum: hasQuorum}}
	}
	var roles cluster.Roles
	for _, role := range d.Roles {
		roles = append(roles, cluster.Role{
			Name:    role.Name.text,
			Nodes:   NodesOf(role),
			Clients: role.Name.text == d.Clients.Role.text,
			Leader:  role.Name.text == d.leaderRole().text,
			Quorum:  role.Value.Quorum.isTrue(),
			After:   role.Value.neededRoles(),
			Ports:   ClusterPorts(role.Value.Ports),

			NodePorts: portsByNode(role.Value.Ports, NodesOf(role)),
		})
	}
	return roles
}

// neededRoles returns the names in r.After.
func (r Role) neededRoles() (names []string) {
	for _, after := range r.After {
		names = append(names, after.text)
	}
	return names
}

// forRole returns a copy of the description as it applies to the nodes of one role. The role's own settings
// replace the top-level ones: its ports, its processes, its readiness checks, and the requests that join its
// nodes into a cluster.
func (d *Description) forRole(role Entry[Role]) *Description {
	view, r := *d, role.Value
	view.role, view.members = role.Name.text, NodesOf(role)
	view.Ports, view.Processes, view.Ready, view.Form = r.Ports, r.Processes, r.Ready, r.Form
	if role.Name.text == d.Clients.Role.text {
		view.Form = slices.Concat(r.Form, d.Form)
		return &view
	}
	view.tls.ports = nil // another role's ports may have the same names
	if r.clients != nil {
		view.Clients = *r.clients
	} else {
		view.Clients.Port = Scalar{}
	}
	return &view
}

// PerRole returns one copy of d for each group of nodes (each role), with that group's ports, processes and
// readiness checks filled in. The group that serves clients comes last. If the nodes are not divided into
// groups, the only element is d itself.
func (d *Description) PerRole() []*Description {
	if len(d.Roles) == 0 {
		return []*Description{d}
	}
	var others, served []*Description
	for _, role := range d.Roles {
		if role.Name.text == d.Clients.Role.text {
			served = append(served, d.forRole(role))
		} else {
			others = append(others, d.forRole(role))
		}
	}
	return append(others, served...)
}

// ForNode returns the result of forRole for the role of node n. An unknown node is taken to have the first role. If
// there are no roles, ForNode returns d.
func (d *Description) ForNode(n history.NodeID) *Description {
	if len(d.Roles) == 0 {
		return d
	}
	i := slices.IndexFunc(d.Roles, func(role Entry[Role]) bool { return slices.Contains(NodesOf(role), n) })
	return d.forRole(d.Roles[max(i, 0)])
}

// RoleOf returns the name of the role of node n, or "" if there are no roles.
func (d *Description) RoleOf(n history.NodeID) string { return d.ForNode(n).role }

// Includes reports whether d applies to node n. A copy made by forRole applies only to the nodes of its role. Any other
// description applies to all nodes.
func (d *Description) Includes(n history.NodeID) bool {
	return d.members == nil || slices.Contains(d.members, n)
}

// allProcesses returns the processes of all roles.
func (d *Description) allProcesses() Ordered[Process] {
	var all Ordered[Process]
	for _, view := range d.PerRole() {
		all = append(all, view.Processes...)
	}
	return all
}
