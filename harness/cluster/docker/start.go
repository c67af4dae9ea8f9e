package docker

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/docker/docker/api/types/network"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/harness/cluster/traits"
	"senkei/history"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/errmark"
)

// This file starts a cluster. A system is described either by a cluster.Launch (see launch.go) or by a
// compose file (see services.go), and the steps here are common to both.
//
// The file also names and labels the run's Docker resources. Cleanup finds resources only by their labels, so
// every new resource must carry them.

const (
	// firstPort is the base for default port numbers. If the system under test does not choose a number for
	// its i-th port, that port gets the number firstPort+i; see [live.PortNumbers]. Each node has its own IP
	// address, so all nodes can use the same numbers.
	firstPort = 7000
	dataDir   = "/data"
	// The UID and GID of the Unix user "nobody", which by default runs the programs given as Process.Binary.
	nobody = 65534
	// createTimeout limits how long the daemon may take to create the resources of one node. Making an image has no
	// time limit.
	createTimeout = 2 * time.Minute
	// stateTimeout limits the wait for a container to change state. statePollInterval is the polling interval.
	stateTimeout      = 30 * time.Second
	statePollInterval = 20 * time.Millisecond
)

// Suffixes of container names.
const (
	netSuffix      = "-net"   // the container that owns a node's network namespace
	inactiveSuffix = "-other" // the container for the program version that is not selected
)

// nodeLabel names the node to which a container or a volume belongs.
const nodeLabel = "senkei.node"

func (c *Cluster) labels() map[string]string {
	return map[string]string{dockerapi.RunLabel: c.run, dockerapi.OwnerLabel: owner.Self()}
}

func (c *Cluster) nodeLabels(n *node) map[string]string {
	labels := c.labels()
	labels[nodeLabel] = string(n.id)
	return labels
}

func (c *Cluster) networkName() string       { return "senkei-" + c.run }
func (c *Cluster) nodeName(n *node) string   { return "senkei-" + c.run + "-" + string(n.id) }
func (c *Cluster) netName(n *node) string    { return c.nodeName(n) + netSuffix }
func (c *Cluster) volumeName(n *node) string { return c.nodeName(n) }

// tempVolumeName returns the name of the volume for the node's temporary folder with the index i; see tempFolders.
func (c *Cluster) tempVolumeName(n *node, i int) string {
	return fmt.Sprintf("%s.tmp-%d", c.volumeName(n), i)
}

// programContainerName returns the name of the container that runs one of node n's processes. The result never
// ends in netSuffix or inactiveSuffix, so it cannot clash with the node's other containers.
func (c *Cluster) programContainerName(n *node, process string) string {
	name := c.nodeName(n) + "-" + process
	if strings.HasSuffix(name, netSuffix) || strings.HasSuffix(name, inactiveSuffix) {
		return name + ".program"
	}
	return name
}

// detachedContext returns a context for requests that create resources. It ends after createTimeout, but not
// when ctx is cancelled. Cancelling such a request is unsafe: the daemon may still create the resource, after
// the cleanup has already run, and the resource would leak.
func detachedContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), createTimeout)
}

func (c *Cluster) createNetwork(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	options := network.CreateOptions{Driver: "bridge", Labels: c.labels(), IPAM: c.addressPool()}
	created, err := c.cli.NetworkCreate(ctx, c.networkName(), options)
	if err != nil && options.IPAM != nil {
		return fmt.Errorf("create network %s: %w; only one network at a time can have the fixed subnet %s",
			c.networkName(), err, c.layout.Project.Subnet)
	}
	if err != nil {
		// Daemons agree on neither a status nor a text for an exhausted address pool.
		return fmt.Errorf("create network %s: %w; if the daemon has no subnet left, `senkei heal` removes the networks "+
			"of ended runs, and `docker network prune` all unused ones", c.networkName(), err)
	}
	c.hasBridge = hasBridge(created.ID)
	return nil
}

// start creates the containers, forms the cluster and starts the run's clock.
func (c *Cluster) start(ctx context.Context, opts Options) error {
	agentRef, err := c.ensureImage(ctx, agentRecipe(opts.AgentBinary), opts.Progress)
	if err != nil {
		return err
	}
	if opts.Disks {
		c.disks, err = live.NewDisks(c.dir, c.order)
		if err != nil {
			return err
		}
	}
	if c.layout != nil {
		err = c.startServices(ctx, agentRef, opts)
	} else {
		err = c.startLaunches(ctx, agentRef, opts)
	}
	if err != nil {
		return c.sandbox.advise(err)
	}
	addrs := map[history.NodeID]live.Address{}
	for id, n := range c.nodes {
		addrs[id] = live.Address{Harness: n.ports, Nodes: n.addressesOn(n.ip.String()), Listens: c.listens(n)}
	}
	if err := live.Form(ctx, c.sys, c.order, addrs, c); err != nil {
		return c.sandbox.advise(err)
	}
	c.Shell = live.New(c.sys, c.object, addrs, opts.OpTimeout)
	return nil
}

// launches returns the launch configuration of each node. The addresses of all nodes must be known.
func (c *Cluster) launches() map[history.NodeID]cluster.Launch {
	all := map[history.NodeID]cluster.Launch{}
	for _, id := range c.order {
		all[id] = c.sys.Launch(c.endpoint(id))
	}
	return all
}

// endpoint returns the addresses and the data directory with which a node starts.
func (c *Cluster) endpoint(id history.NodeID) cluster.Endpoint {
	e := cluster.Endpoint{
		ID:        id,
		Nodes:     c.order,
		Listen:    c.nodes[id].addressesOn("0.0.0.0"),
		Peers:     map[history.NodeID]cluster.Ports{},
		HostNames: map[history.NodeID][]string{},
		DataDir:   dataDir,
	}
	for _, n := range c.nodes {
		e.Peers[n.id] = n.addressesOn(n.ip.String())
		if n.service != nil {
			e.HostNames[n.id] = append([]string{n.ip.String()}, n.service.Aliases...)
		}
	}
	return e
}

// awaitReady waits until the node is ready, and fails if the node exits first. It also reapplies the node's
// clock fault, if any, which a restart would otherwise undo.
func (c *Cluster) awaitReady(ctx context.Context, n *node) error {
	return c.While(ctx, n.id, func(ctx context.Context) error {
		at := cluster.Node{ID: n.id, Ports: n.ports, Listens: c.listens(n)}
		stopped := func(ctx context.Context) error { return cmp.Or(c.exitError(ctx, n), c.RuntimeFailure()) }
		if c.isCutOffFromClients(n) {
			traits.NoteStart(c.sys, n.id)
			time.Sleep(traits.UnseenStartTime)
			return stopped(ctx)
		}

		err := live.Serves(ctx, c.sys, at, stopped, c)
		if err != nil {
			return err
		}

		// The readiness check may use another port than the clients.
		n.reopenGates(ctx)
		return nil
	})
}

// exitError returns nil if all programs of the node are running. Otherwise it returns an error about the first stopped
// program, with the tail of that program's log.
func (c *Cluster) exitError(ctx context.Context, n *node) error {
	for _, p := range n.programs {
		if s, err := c.state(ctx, p); err == nil && !s.Running {
			log := live.FormatExitTail(func(count int) string { return c.lastLines(ctx, p, count) })
			return errmark.Mark(fmt.Errorf("%s exited with code %d; %s", p.name, s.ExitCode, log), cluster.ErrExited)
		}
	}
	return nil
}

// Exited returns an error that describes the node's exit, or nil if it is running.
func (c *Cluster) Exited(ctx context.Context, id history.NodeID) error {
	return c.exitError(ctx, c.nodes[id])
}

// Said returns the last lines that each of the node's programs has logged.
func (c *Cluster) Said(ctx context.Context, id history.NodeID, lines int) string {
	var all []string
	for _, p := range c.nodes[id].programs {
		all = append(all, c.lastLines(ctx, p, lines))
	}
	return strings.Join(all, "\n")
}
