package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/go-connections/nat"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/live"
)

// This file starts the net containers. Each node has one net container, which owns the node's network namespace and
// runs the agent. The agent injects the network faults. A net container outlives the node's programs, so the node keeps
// its address and its network faults when they restart. Only addresses.go restarts a net container.

// startNets starts the net containers of all nodes and helpers, and the relay. It waits until the nodes' agents answer,
// and opens the gates for their clients.
func (c *Cluster) startNets(ctx context.Context, image string, progress func(string)) error {
	token := rand.Text()
	start := func(n *node) error {
		if err := c.startNet(ctx, n, image, token); err != nil {
			return fmt.Errorf("net container of %s: %w", n.id, err)
		}
		return nil
	}

	// Start the containers with fixed addresses first, so that the daemon does not assign one of those addresses to
	// another container.
	var fixed, others []*node
	for _, n := range c.nodesAndHelpers() {
		if n.service != nil && n.service.Address.IsValid() {
			fixed = append(fixed, n)
		} else {
			others = append(others, n)
		}
	}
	if err := live.SideBySide(fixed, start); err != nil {
		return err
	}

	var relayIP netip.Addr
	var relayErr error
	var starting sync.WaitGroup
	starting.Go(func() { relayIP, relayErr = c.startRelay(ctx, image) })
	err := live.SideBySide(others, start)
	starting.Wait()
	if relayErr != nil {
		err = errors.Join(err, fmt.Errorf("start a relay to the nodes: %w", relayErr))
	}

	if err == nil {
		err = live.Each("net container of", c.order, c.nodes, func(n *node) error { return c.awaitAgent(ctx, n) })
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w\nSenkei's own containers need NET_ADMIN, and a kernel with nftables. If this daemon cannot "+
			"run them, choose --runtime local", err)
	}
	if err != nil {
		return err
	}

	c.hasBridge = c.hasBridge || hasPodmanBridge(ctx, c.cli, c.nodes[c.order[0]].clients)
	if !c.hasBridge {
		progress("the nodes' network is out of reach from here: clients go through the Docker API")
		for _, n := range c.nodes {
			n.clients = relayIP
		}
	}
	return c.openGates()
}

// awaitAgent waits until the node's agent answers. It gives up at once if the agent or the relay has stopped.
func (c *Cluster) awaitAgent(ctx context.Context, n *node) error {
	return live.Poll(ctx, stateTimeout, statePollInterval, func(ctx context.Context) error {
		if _, err := c.inspectNet(ctx, n); err != nil {
			return err
		}
		if c.relay.HasEnded() {
			return live.Final{Err: c.RuntimeFailure()}
		}
		return n.agent.Holds(ctx)
	})
}

// startNet creates and starts the node's net container, which owns the node's network namespace and runs the
// agent.
func (c *Cluster) startNet(ctx context.Context, n *node, image, token string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	config := &container.Config{
		Image:        image,
		Hostname:     string(n.id),
		Env:          []string{agent.TokenEnv + "=" + token, agent.PortEnv + "=" + strconv.Itoa(c.agentPort)},
		ExposedPorts: nat.PortSet{},
		Labels:       c.nodeLabels(n),
	}
	host := &container.HostConfig{
		NetworkMode:    container.NetworkMode(c.networkName()),
		PortBindings:   nat.PortMap{},
		CapDrop:        []string{"ALL"},
		CapAdd:         []string{"NET_ADMIN", "NET_RAW"},
		SecurityOpt:    []string{"no-new-privileges"},
		ReadonlyRootfs: true,
	}
	// The store's ports are published for the user, who may keep the nodes after the run; see Cluster.Detach.
	for _, p := range n.portNumbers {
		host.PortBindings[tcp(p)] = []nat.PortBinding{{HostIP: "127.0.0.1"}} // the daemon picks a free port
		config.ExposedPorts[tcp(p)] = struct{}{}
	}
	var networking *network.NetworkingConfig
	if n.service != nil {
		networking = c.applyNetworkSettings(n.service, config, host)
	}
	created, err := c.cli.ContainerCreate(ctx, config, host, networking, nil, c.netName(n))
	if err != nil {
		return err
	}
	n.net = created.ID
	n.agent = agent.Client{Token: token, HTTP: c.http}
	return c.startAgent(ctx, n)
}

// startAgent starts the node's stopped net container, and records the addresses that the daemon gives it. They stay
// fixed while that container runs.
func (c *Cluster) startAgent(ctx context.Context, n *node) error {
	if err := c.cli.ContainerStart(ctx, n.net, container.StartOptions{}); err != nil {
		return err
	}

	n.netStarted = "" // this start is no failure
	info, err := c.inspectNet(ctx, n)
	if err != nil {
		return err
	}
	n.netStarted = info.State.StartedAt

	endpoint := info.NetworkSettings.Networks[c.networkName()]
	if endpoint == nil {
		return errors.New("it is not in the run's network")
	}
	n.ip, err = netip.ParseAddr(endpoint.IPAddress)
	if err != nil {
		return fmt.Errorf("its address: %w", err)
	}
	n.agent.Addr = addr(n.ip.String(), c.agentPort)
	n.gateTargets.Store(new(n.addressesOn(n.ip.String())))
	if n.clients.IsValid() {
		return nil // the clients have not moved
	}

	// The gateway is the address of the network's bridge, so it is the source of direct connections from this machine.
	n.clients, err = netip.ParseAddr(endpoint.Gateway)
	if err != nil {
		return fmt.Errorf("the gateway of its network: %w", err)
	}
	return nil
}

// chooseAgentPort returns the agents' control port. They also use the next port, and share both with the programs in
// their network namespace. So the result avoids every port that a node or service is known to use.
func chooseAgentPort(nodes []*node) int {
	var used []int
	for _, n := range nodes {
		used = slices.AppendSeq(used, maps.Values(n.portNumbers))
		if n.service != nil {
			used = append(used, n.service.Ports...)
		}
	}
	port := firstAgentPort
	for slices.Contains(used, port) || slices.Contains(used, port+1) {
		port++
	}
	return port
}

// firstAgentPort lies above Linux's ephemeral ports, and far from those that a store may use without listing them.
const firstAgentPort = 61070

// setPorts gives the node its ports, and each port its number inside the container.
func (n *node) setPorts(ports []cluster.Port) {
	n.described = ports
	n.portNumbers = map[string]int{}
	for i, number := range live.PortNumbers(ports, firstPort) {
		n.portNumbers[ports[i].Name] = number
	}
}

// addressesOn returns the address of each of the node's ports on the given host.
func (n *node) addressesOn(host string) cluster.Ports {
	all := cluster.Ports{}
	for name, number := range n.portNumbers {
		all[name] = addr(host, number)
	}
	return all
}

func tcp(port int) nat.Port { return nat.Port(strconv.Itoa(port) + "/tcp") }

func addr(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
