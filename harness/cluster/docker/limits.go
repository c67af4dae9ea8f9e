package docker

import (
	"context"
	"errors"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// cpuPeriod is the scheduler period to which a container's CPU quota applies, in microseconds.
const cpuPeriod = 100_000

const (
	mebibyte = 1 << 20
	// unlimited is a memory limit so high that it has no effect. The daemon cannot remove a limit, so a limit is lifted
	// by setting it to this value.
	unlimited = 1 << 40
)

// Limit caps the CPU and memory of each program on the nodes. If l is zero, it lifts the caps and restarts
// any program that was killed for using too much memory.
func (c *Cluster) Limit(ctx context.Context, l cluster.Limits, ids ...history.NodeID) error {
	update := container.UpdateConfig{
		Resources: container.Resources{CPUPeriod: cpuPeriod, CPUQuota: -1, Memory: unlimited, MemorySwap: unlimited},
	}
	if l.CPU > 0 {
		update.CPUQuota = cpuPeriod * int64(l.CPU) / 100
	}
	if l.Memory > 0 {
		update.Memory = mebibyte * int64(l.Memory)
		update.MemorySwap = update.Memory // no swap
	}
	lift := l == (cluster.Limits{})
	return live.Each("limit", ids, c.nodes, func(n *node) error {
		err := n.each(func(p *program) error {
			if l.Memory > 0 {
				p.memoryLimited.Store(true)
			}
			_, err := c.cli.ContainerUpdate(ctx, p.container, update)
			if err != nil && l.Memory > 0 {
				err = c.restartWithLimit(ctx, p, update)
			}
			return err
		})
		if err != nil || !lift {
			return errors.Join(err, c.Started(ctx, n.id)) // restartWithLimit may have restarted a program
		}
		if err := c.Restart(ctx, n.id); err != nil {
			return err
		}
		for _, p := range n.programs {
			p.memoryLimited.Store(false)
		}
		return nil
	})
}

// configuredLimits converts a container's resource settings, as the daemon reports them, into a
// cluster.Limits.
func configuredLimits(r container.Resources) cluster.Limits {
	l := cluster.Limits{CPU: int(r.CPUQuota * 100 / cpuPeriod)}
	if r.Memory < unlimited {
		l.Memory = int(r.Memory / mebibyte)
	}
	return l
}

// restartWithLimit kills the program, sets its memory limit, and starts it again. It is for a program that
// already uses more memory than the new limit allows. The kernel refuses to set such a limit while the
// program runs. The program is started again even if the limit is still refused.
func (c *Cluster) restartWithLimit(ctx context.Context, p *program, update container.UpdateConfig) error {
	if err := c.signal(ctx, p, "SIGKILL"); err != nil {
		s, stateErr := c.state(ctx, p)
		if stateErr != nil || s.Running {
			return err
		}

		// The program has stopped meanwhile, perhaps from the part of the limit that the kernel accepted. It stays down, like
		// any program that its limit or another fault has killed.
		_, err = c.cli.ContainerUpdate(ctx, p.container, update)
		return err
	}

	_, err := c.cli.ContainerUpdate(ctx, p.container, update)
	return errors.Join(err, c.restart(ctx, p))
}
