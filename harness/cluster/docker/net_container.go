package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/go-connections/nat"

	"senkei/harness/agent"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
)

// This file starts the net containers. Each node has one net container, which owns the node's network namespace and
// runs the agent. The agent injects the network faults. A net container lives for the whole run, so the node keeps its
// address and its network faults when the node's programs restart.

// startNets starts the net containers of all nodes and helpers, and waits until their agents answer.
func (c *Cluster) startNets(ctx context.Context, image string, progress func(string)) error {
	token := rand.Text()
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
	for _, group := range [][]*node{fixed, others} {
		err := live.SideBySide(group, func(n *node) error {
			if err := c.startNet(ctx, n, image, token); err != nil {
				return fmt.Errorf("net container of %s: %w", n.id, err)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := c.ensureReachable(ctx, image, progress); err != nil {
		return err
	}
	return live.Each("net container of", c.order, c.nodes, func(n *node) error {
		return live.Poll(ctx, stateTimeout, statePollInterval, n.agent.Holds)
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
	for _, p := range append(slices.Collect(maps.Values(n.portNumbers)), c.agentPort) {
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
	if err := c.cli.ContainerStart(ctx, n.net, container.StartOptions{}); err != nil {
		return err
	}
	n.agent.Token, n.agent.HTTP = token, c.http
	return c.awaitPorts(ctx, n, publishTimeout)
}

// publishTimeout is how long a daemon may take to report a container's published ports. The wait is needed because
// Docker Desktop reports the ports only some time after the container has started.
const publishTimeout = 5 * time.Second

var errUnpublished = errors.New("is not published")

// awaitPorts waits up to limit for the daemon to publish a node's ports, and records their addresses.
//
// If the time runs out, awaitPorts sets n.unpublished and returns nil. The harness then reaches the nodes
// through a relay instead; see ensureReachable.
func (c *Cluster) awaitPorts(ctx context.Context, n *node, limit time.Duration) error {
	for deadline := time.Now().Add(limit); ; time.Sleep(statePollInterval) {
		err := c.recordAddresses(ctx, n)
		n.unpublished = errors.Is(err, errUnpublished)
		if !n.unpublished {
			return err
		}
		if time.Now().After(deadline) {
			return nil
		}
	}
}

// recordAddresses stores node n's IP address and published ports. They come from the container that owns the
// node's network namespace, and stay fixed while that container runs.
func (c *Cluster) recordAddresses(ctx context.Context, n *node) error {
	info, err := c.cli.ContainerInspect(ctx, n.net)
	if err != nil {
		return err
	}
	endpoint := info.NetworkSettings.Networks[c.networkName()]
	if !info.State.Running || endpoint == nil {
		return fmt.Errorf("it is not running: exit code %d %s", info.State.ExitCode, info.State.Error)
	}
	n.ip, err = netip.ParseAddr(endpoint.IPAddress)
	if err != nil {
		return fmt.Errorf("its address: %w", err)
	}
	// Docker forwards connections to published ports through the network's gateway. To the node, all client
	// packets therefore seem to come from the gateway's address.
	n.clients, err = netip.ParseAddr(endpoint.Gateway)
	if err != nil {
		return fmt.Errorf("the gateway of its network: %w", err)
	}
	published := func(port int) (string, error) {
		for _, b := range info.NetworkSettings.Ports[tcp(port)] {
			if b.HostPort != "" && b.HostPort != "0" {
				return net.JoinHostPort(b.HostIP, b.HostPort), nil
			}
		}
		return "", fmt.Errorf("port %d %w", port, errUnpublished)
	}
	n.ports = cluster.Ports{}
	for name, number := range n.portNumbers {
		var e error
		n.ports[name], e = published(number)
		err = errors.Join(err, e)
	}
	var agentErr error
	n.agent.Addr, agentErr = published(c.agentPort)
	return errors.Join(err, agentErr)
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

// assignPortNumbers returns the number that each of a node's ports has inside the container, by port name.
func assignPortNumbers(ports []cluster.Port) map[string]int {
	numbers := map[string]int{}
	for i, p := range ports {
		numbers[p.Name] = cmp.Or(p.Number, firstPort+i)
	}
	return numbers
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
