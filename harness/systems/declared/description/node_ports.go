package description

import (
	"slices"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file reads and checks the ports of a store that is written for one machine. Each of its nodes has numbers of its
// own, as in ports: {peer: [8001, 8002, 8003]}, and finds the others at localhost.

// nodeNumbers holds the number of one port for each node of a role. It is a pointer, so that an Entry stays comparable.
type nodeNumbers struct{ list *[]int }

func (numbers *nodeNumbers) decode(n ast.Node) error {
	var list []int
	err := yaml.NodeToValue(n, &list, yaml.Strict())
	isNoPort := func(number int) bool { return number < 1 || number > 65535 }
	if err != nil || len(list) == 0 || len(list) > maxNodes || slices.ContainsFunc(list, isNoPort) {
		return positionOf(n).errorf("list a port number for each of 1 to %d nodes, such as [8001, 8002, 8003]", maxNodes)
	}
	numbers.list = &list
	return nil
}

func (numbers nodeNumbers) all() []int {
	if numbers.list == nil {
		return nil
	}
	return *numbers.list
}

// listedNodes returns the number of nodes for which the first list among the ports has numbers, or 0 if there is none.
func listedNodes(ports Ordered[int]) int {
	for _, p := range ports {
		if count := len(p.numbers.all()); count > 0 {
			return count
		}
	}
	return 0
}

// listedNodeNames returns the nodes of a description without roles whose ports are lists. It returns nil for any other.
func (d *Description) listedNodeNames() []history.NodeID {
	if len(d.Roles) > 0 {
		return nil
	}
	return cluster.NodeNames(listedNodes(d.Ports))
}

// portsOfNode returns the ports of the node at the given position, with its own numbers in place of the lists.
func portsOfNode(ports Ordered[int], position int) Ordered[int] {
	ports = slices.Clone(ports)
	for i, p := range ports {
		if numbers := p.numbers.all(); position < len(numbers) {
			ports[i].Value = numbers[position]
		}
	}
	return ports
}

// portsByNode returns the value for cluster.Role.NodePorts, which is nil unless the ports are lists.
func portsByNode(ports Ordered[int], nodes []history.NodeID) map[history.NodeID][]cluster.Port {
	if listedNodes(ports) == 0 {
		return nil
	}

	all := map[history.NodeID][]cluster.Port{}
	for i, n := range nodes {
		all[n] = ClusterPorts(portsOfNode(ports, i))
	}
	return all
}

// checkNodePorts validates the lists of ports, if there are any: every port of every node must have a number of its own.
func (d *Description) checkNodePorts() error {
	views := d.PerRole()
	if !slices.ContainsFunc(views, func(view *Description) bool { return listedNodes(view.Ports) > 0 }) {
		return nil
	}
	if d.IsRunning() || d.ComposeFile() != "" {
		return d.Ports[0].Name.errorf("a list of ports applies only to nodes that start from processes: write one number")
	}
	if d.Nodes == 0 && len(d.Roles) == 0 {
		d.Nodes = listedNodes(d.Ports)
	}

	taken := map[int]bool{}
	for _, view := range views {
		count := max(d.Nodes, len(view.members))
		for _, p := range view.Ports {
			if p.offset.from.text == "" && len(p.numbers.all()) != count {
				return p.Name.errorf("port %s: the nodes share localhost, so list a number for each of the %d, "+
					"or let it follow from such a port", p.Name, count)
			}
		}

		for position := range count {
			ports := portsOfNode(view.Ports, position)
			for _, p := range ports {
				resolved, err := resolvePort(ports, p)
				if err != nil {
					return err
				}
				if taken[resolved.Number] {
					return p.Name.errorf("port %s: %d occurs twice, but the nodes share localhost: change one", p.Name, resolved.Number)
				}
				taken[resolved.Number] = true
			}
		}
	}
	return nil
}
