package declared

import (
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// commandData returns the template data for node n.
func (s *System) commandData(n history.NodeID) description.CommandData {
	nodes := s.Roles().Nodes()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(nodes) == 0 { // the description does not name the nodes, so use those of the run
		for id := range s.nodes {
			nodes = append(nodes, id)
		}
		slices.Sort(nodes)
	}
	return s.d.CommandData(n, nodes, s.nodes[n].Ports)
}

// FaultCommands implements cluster.FaultSource.
func (s *System) FaultCommands(fault string, n history.NodeID) (cluster.FaultCommands, error) {
	f, ok := s.d.Faults.Get(fault)
	if !ok {
		return cluster.FaultCommands{}, fmt.Errorf("%s defines no fault %s", s.Name(), fault)
	}
	return s.d.FaultCommands(f, s.commandData(n))
}

// FaultOffers implements cluster.FaultSource.
func (s *System) FaultOffers() cluster.Offers { return s.d.FaultOffers() }
