package docker

import (
	"context"
	"errors"
	"fmt"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster/live"
	"senkei/harness/cluster/traits"
)

// This file notices when Senkei's own containers fail. They are not restarted: a new net container would have another
// network namespace than its node, and the gap before a new relay would look like an outage of the store.

// relayTimeout limits the wait for the relay's answer to a dial. It is much longer than the relay's own timeout.
const relayTimeout = 20 * time.Second

var _ traits.FailureReporter = (*Cluster)(nil)

// RuntimeFailure returns the first failure of the relay, an agent or the UDP proxy, or nil. It does not block, and also
// works after Close. An agent's failure is noticed when its node is inspected.
func (c *Cluster) RuntimeFailure() error {
	if !c.isDisconnected.Load() && c.relay.HasEnded() {
		c.recordFailure(errors.New("the relay to the nodes has stopped, or its connection through the Docker API broke"))
	}

	if failure := c.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

func (c *Cluster) recordFailure(err error) { c.failure.CompareAndSwap(nil, &err) }

// checkOwnContainers looks at the relay and at every agent, and then returns [Cluster.RuntimeFailure].
func (c *Cluster) checkOwnContainers(ctx context.Context) error {
	for _, id := range c.order {
		_, _ = c.inspectNet(ctx, c.nodes[id]) // it records a failure
	}

	// A relay may hang while its connection stays open. If it works, it reports that this dial failed.
	ctx, cancel := context.WithTimeout(ctx, relayTimeout)
	defer cancel()
	_, err := c.relay.Dial(ctx, "")
	if errors.Is(err, context.DeadlineExceeded) {
		c.recordFailure(fmt.Errorf("the relay to the nodes did not answer within %v", relayTimeout))
	}
	return c.RuntimeFailure()
}

// inspectNet inspects the node's net container. If its agent has not run without a break, inspectNet records that
// failure, and returns it as a [live.Final].
func (c *Cluster) inspectNet(ctx context.Context, n *node) (container.InspectResponse, error) {
	info, err := c.cli.ContainerInspect(ctx, n.net)

	var how string
	switch {
	case cerrdefs.IsNotFound(err):
		how = "was removed"
	case err != nil:
		return info, err
	case !info.State.Running:
		lastLine := live.ExitLine(func(count int) string { return c.lastLines(ctx, &program{container: n.net}, count) })
		how = fmt.Sprintf("stopped with exit code %d; its last line: %s", info.State.ExitCode, lastLine)
	case n.netStarted != "" && n.netStarted != info.State.StartedAt:
		how = "was restarted"
	default:
		return info, nil
	}

	c.recordFailure(fmt.Errorf("the net container of %s %s", n.id, how))
	return info, live.Final{Err: errors.New("its agent " + how)}
}
