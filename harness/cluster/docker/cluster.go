package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/docker/docker/client"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/harness/cluster/traits"
	"senkei/history"
	"senkei/internal/base/redact"
)

// stopTimeout limits how long it may take to collect the exits and the logs of a run's containers.
const stopTimeout = time.Minute

// maxIdleAgentConns is how many connections to one agent are kept for later commands. A partition tests many links of a
// node at once, and each new connection costs a round trip through the daemon.
const maxIdleAgentConns = 16

// Cluster is a running set of nodes in containers. The embedded Shell runs the client operations. The fault
// methods are in the other files of this package, such as faults.go and network.go.
type Cluster struct {
	*live.Shell
	*live.Clocks
	cli     *client.Client
	http    *http.Client // for requests to the agents
	sys     cluster.System
	secrets *redact.Redactor // of sys
	scratch scratchLog
	// object is the kind of object that clients operate on.
	object    history.Object
	run       string
	runDir    string // see Options.Dir
	agentPort int    // see chooseAgentPort

	order []history.NodeID
	nodes map[history.NodeID]*node

	layout         *services.Layout // nil unless the nodes come from a compose file
	helpers        []*node          // compose services that are not nodes; faults never hit them
	unwatchHelpers func()           // nil until watchHelpers is called

	relay     *agent.Relay // nil until startRelay is called
	hasBridge bool         // the containers can be dialled directly; otherwise clients go through the relay
	udp       udpProxy

	failure        atomic.Pointer[error] // see RuntimeFailure
	isDisconnected atomic.Bool           // the relay was closed on purpose

	sandbox *sandbox // nil if the nodes come from a compose file

	dir   owner.Dir  // directory that holds the fault-injecting disks, and the sandbox's copies
	disks live.Disks // nil if the nodes use ordinary volumes

	// SwapAddresses locks addressMu and then rulesMu, so either guards the nodes' ip, agent and netStarted.
	addressMu sync.RWMutex
	rulesMu   sync.Mutex    // guards the rules of all nodes
	linkTests atomic.Uint64 // number of link tests so far; provides session IDs
	pins      atomic.Uint64 // number of images pinned so far
	closeOnce sync.Once
	closeErr  error                     // result of the first Close or Detach
	kept      map[history.NodeID]string // the addresses that Detach returns
}

func newCluster(
	cli *client.Client, sys cluster.System, object history.Object, opts Options, ids []history.NodeID,
) *Cluster {
	c := &Cluster{
		cli: cli, sys: sys, object: object, run: opts.Run, runDir: opts.Dir,
		order: slices.Clone(ids),
		nodes: map[history.NodeID]*node{},
	}
	c.http = &http.Client{Transport: &http.Transport{DialContext: c.dialAgent, MaxIdleConnsPerHost: maxIdleAgentConns}}
	for _, id := range ids {
		c.nodes[id] = &node{
			id:    id,
			rules: rules{cut: map[history.NodeID]bool{}, shaped: map[history.NodeID]cluster.Traffic{}},
		}
		c.nodes[id].setPorts(cluster.PortsOf(sys, id))
	}
	if composed, err := cluster.SystemAs[services.Composed](sys); err == nil {
		c.adoptServices(composed.Services())
	}
	c.secrets = traits.SecretsOf(sys)
	c.agentPort = chooseAgentPort(c.nodesAndHelpers())
	c.Clocks = live.NewClocks(c.processes)
	return c
}

// Nodes returns the nodes in the order in which Start was given them.
func (c *Cluster) Nodes() []history.NodeID { return slices.Clone(c.order) }

// Close ends all operations and removes the containers, network and volumes.
//
// It returns an error for each node that exited unexpectedly, with the exit code and the last log line. It
// also returns any [Cluster.RuntimeFailure].
func (c *Cluster) Close() error {
	c.closeOnce.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		c.closeErr = errors.Join(c.stop(ctx), c.release())
	})
	return c.closeErr
}

// Detach ends all operations, but leaves the containers as they are: cut links stay cut, and paused nodes
// stay paused. The [Heal] function can remove the containers after this process has exited. Calling Close
// after Detach does nothing.
//
// Detach returns the nodes' client addresses, and the same errors as Close. These are the ports that Docker
// publishes, so there are no addresses if the daemon runs on another machine.
func (c *Cluster) Detach() (map[history.NodeID]string, error) {
	c.closeOnce.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		stopErr := c.stop(ctx)
		var err error
		c.kept, err = c.publishedAddresses(ctx)
		c.closeErr = errors.Join(stopErr, err, c.dir.Keep(), c.closeConnections())
	})
	return c.kept, c.closeErr
}

// stop ends all operations and returns an error for each container that exited unexpectedly.
func (c *Cluster) stop(ctx context.Context) error {
	c.Shell.Close()
	var failed []error
	for _, id := range c.order {
		n := c.nodes[id]
		for _, p := range n.programs {
			_, err := c.state(ctx, p)
			for _, crash := range p.crashes {
				crash.Node = id
				failed = append(failed, crash)
			}
			failed = append(failed, err)
		}
	}
	return errors.Join(append(failed, c.checkOwnContainers(ctx), c.releaseHelpers(ctx))...)
}

// cleanUpFailedStart removes the resources of a failed start. It uses a fresh context, so that the cleanup also works
// after the run was interrupted.
func (c *Cluster) cleanUpFailedStart(cause error) error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(cause, c.releaseHelpers(ctx), c.release())
}

func (c *Cluster) release() error {
	return errors.Join(c.removeResources(), c.disks.Close(), c.dir.Remove(), c.closeConnections())
}

// closeConnections closes the connections to the agents, the relay, the nodes and the daemon.
func (c *Cluster) closeConnections() error {
	c.isDisconnected.Store(true)
	c.http.CloseIdleConnections()
	var err error
	if c.relay != nil {
		err = c.relay.Close()
	}

	c.udp.close()

	// The gates come after the relay, whose end interrupts the connections that wait for a stalled daemon.
	for _, n := range c.nodes {
		for _, g := range n.gates {
			g.close()
		}
	}
	return errors.Join(err, c.cli.Close())
}

// Log writes the node's complete log to w. If the node consists of several programs, their logs are written one
// after another, not interleaved.
func (c *Cluster) Log(ctx context.Context, id history.NodeID, w io.Writer) error {
	n, ok := c.nodes[id]
	if !ok {
		return fmt.Errorf("log of %q: not a node of this cluster", id)
	}
	for _, p := range n.programs {
		if err := c.logs(ctx, p, w); err != nil {
			return fmt.Errorf("log of %s: %w", p.name, err)
		}
	}
	return nil
}
