package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// This file makes the nodes of a compose file swap their IP addresses. Docker frees the address of a container that
// stops, and gives the lowest free one to a container that starts. So it is enough to stop the nodes' net containers,
// and to start them in another order.
//
// Reconnecting a running container would be quicker. But its interface would no longer be named eth0, on which some
// stores are told to listen.

// checkAddressSwaps returns the reason why the nodes of sys cannot swap their addresses, or nil if some can.
func checkAddressSwaps(sys cluster.System) error {
	composed, err := cluster.SystemAs[services.Composed](sys)
	if err != nil {
		return errors.New("its nodes are told each other's IP addresses; only those of a compose file can swap them")
	}
	if len(composed.Services().MovableNodes()) < 2 {
		return errors.New("fewer than two nodes are without an ipv4_address")
	}

	announcer, err := cluster.SystemAs[traits.AddressAnnouncer](sys)
	if err == nil && announcer.AnnouncesAddresses() {
		return errors.New("the description tells the nodes each other's IP addresses, with {{.Announced}}")
	}
	return nil
}

// SwapAddresses implements [cluster.AddressSwapper].
func (c *Cluster) SwapAddresses(ctx context.Context, ids ...history.NodeID) error {
	if err := checkAddressSwaps(c.sys); err != nil {
		return err
	}
	var nodes []*node
	for _, id := range c.layout.MovableNodes() {
		if slices.Contains(ids, id) {
			nodes = append(nodes, c.nodes[id])
		}
	}
	if len(nodes) < 2 {
		return errors.New("a swap takes at least two targets without an ipv4_address")
	}

	c.addressMu.Lock()
	defer c.addressMu.Unlock()
	c.rulesMu.Lock()
	defer c.rulesMu.Unlock()

	// A swap that ends halfway leaves nodes without a network, which must not pass for an outage of the store.
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	err := c.rotateAddresses(ctx, nodes)
	if err != nil {
		c.recordFailure(fmt.Errorf("swap the nodes' addresses: %w", err))
	}
	return err
}

// rotateAddresses gives each of the nodes the address of another. Cluster.addressMu and Cluster.rulesMu must be held.
func (c *Cluster) rotateAddresses(ctx context.Context, nodes []*node) error {
	c.http.CloseIdleConnections()
	err := live.SideBySide(nodes, func(n *node) error { return c.cli.ContainerStop(ctx, n.net, container.StopOptions{}) })
	if err != nil {
		return err
	}

	// The node with the lowest address starts last, and each other one moves down.
	slices.SortFunc(nodes, func(a, b *node) int { return a.ip.Compare(b.ip) })
	for _, n := range slices.Concat(nodes[1:], nodes[:1]) {
		old := n.ip
		if err := c.startAgent(ctx, n); err != nil {
			return fmt.Errorf("net container of %s: %w", n.id, err)
		}
		if n.ip == old {
			return fmt.Errorf("the daemon gave %s its old address again", n.id)
		}
	}
	c.launches() // the system learns the new addresses, by which a store may name its leader

	// The new agents have no rules, and those of the other agents name the old addresses.
	return live.Each("restore the network faults of", c.order, c.nodes, func(n *node) error {
		if err := c.awaitAgent(ctx, n); err != nil {
			return err
		}
		return n.agent.Apply(ctx, c.agentRules(n))
	})
}
