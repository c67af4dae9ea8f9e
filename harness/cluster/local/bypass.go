package local

import (
	"fmt"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/processes"
)

// directConnections lists the links on which two nodes are connected without a proxy in between, so that network
// faults have no effect. Each value describes one such connection by its two addresses, for the user.
//
// Nodes connect directly when they tell each other their real ports instead of their proxies' ports.
type directConnections map[cluster.Link]string

// findBypasses finds the connections between nodes that avoid the proxies. The proxies run inside the harness,
// so a proxied connection always has the harness at one end. A connection with a node at both ends must
// therefore be direct.
//
// It also lists the links on which such a connection may come and go unseen; see [addressWatch].
func (c *Cluster) findBypasses() (directConnections, error) {
	now, err := processes.Look()
	if err != nil {
		return nil, err
	}
	var all []int
	of := map[int]history.NodeID{}
	for id, n := range c.nodes {
		for _, p := range n.members(now) {
			all = append(all, p.ID)
			of[p.ID] = id
		}
	}
	holders, err := processes.Connections(all)
	if err != nil {
		return nil, err
	}
	found := c.exposedLinks()
	for e, holder := range holders {
		other, known := holders[processes.Ends{From: e.To, To: e.From}]
		if from, to := of[holder], of[other]; known && from != to {
			found[cluster.Link{From: from, To: to}] = fmt.Sprintf("from %s to %s", e.From, e.To)
		}
	}
	return found, nil
}
