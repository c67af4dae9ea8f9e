package declared

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/program"
	"senkei/history"
)

// This file builds the command that starts a client program or a workload program. The command tells the
// program the addresses of all nodes, through templates and through its environment.

// programNode is an element of SENKEI_NODES. Users' programs depend on the names of the JSON fields.
type programNode struct {
	Name  history.NodeID `json:"name"`
	Role  string         `json:"role"`
	Ports cluster.Ports  `json:"ports"`
}

// programCommand returns the command that starts a new instance of a program, whose own node is "at".
func (s *System) programCommand(p description.UserProgram, at cluster.Node) (program.Command, error) {
	d := s.d
	nodes := s.programNodes(at)

	e := cluster.Endpoint{ID: at.ID, Peers: map[history.NodeID]cluster.Ports{}}
	for _, n := range nodes {
		e.Peers[n.Name] = n.Ports
		if d.ForNode(at.ID).Includes(n.Name) {
			e.Nodes = append(e.Nodes, n.Name)
		}
	}
	words, env, err := d.FillProgram(p, e)
	if err != nil {
		return program.Command{}, err
	}
	listed, err := json.Marshal(nodes)
	if err != nil {
		return program.Command{}, err
	}
	env = append(env,
		"SENKEI_NODES="+string(listed),
		"SENKEI_NODE="+string(at.ID),
		fmt.Sprint("SENKEI_CLIENT=", s.clientIDs.Next()),
	)

	if !p.IsBuilt() {
		return program.Command{Path: d.Executable(words[0]), Args: words[1:], Env: env, Dir: d.Folder()}, nil
	}
	path := s.o.Binaries[p.Process]
	if path == "" {
		return program.Command{}, fmt.Errorf("its package %s has not been built", p.Package)
	}
	return program.Command{Path: path, Args: words, Env: env, Dir: d.Folder()}, nil
}

// programNodes returns all nodes in their order, with the addresses at which clients reach them.
func (s *System) programNodes(own cluster.Node) []programNode {
	s.mu.Lock()
	defer s.mu.Unlock()

	// A program that answers "ready" may start before some nodes have been asked anything. Only the addresses that
	// their peers got are known then.
	launched := s.launched[own.ID]
	ports := map[history.NodeID]cluster.Ports{}
	maps.Copy(ports, launched.Peers)
	maps.Copy(ports, launched.Direct)
	for id, n := range s.nodes {
		ports[id] = n.Ports
	}
	ports[own.ID] = own.Ports

	// Libraries often know a node by its position, so the order is that of the nodes' own templates.
	order := s.d.ClusterRoles().Nodes()
	if len(order) == 0 {
		order = launched.Nodes
	}
	if len(order) == 0 {
		order = slices.Sorted(maps.Keys(ports))
	}

	nodes := make([]programNode, len(order))
	for i, id := range order {
		nodes[i] = programNode{Name: id, Role: s.d.RoleOf(id), Ports: ports[id]}
	}
	return nodes
}

// launcher returns the launcher of the system's programs.
func (s *System) launcher() program.Launcher {
	return program.Launcher{Start: s.o.StartProgram, Secrets: s.d.Secrets(), Checks: &s.checks}
}
