package docker

import (
	"context"
	"errors"

	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/live"
	"senkei/history"
)

var _ live.Silencer = (*Cluster)(nil)

// KillSilently implements [live.Silencer].
func (c *Cluster) KillSilently(ctx context.Context, kill func() error, ids ...history.NodeID) error {
	err := c.setPower(ctx, agent.PowerFailing, ids...)
	if err == nil {
		err = kill()
	}
	if err != nil {
		return errors.Join(err, c.setPower(ctx, agent.PowerOn, ids...))
	}
	return c.setPower(ctx, agent.PowerOff, ids...)
}

// setPower tells the nodes' agents the stage of a power cut, unless they know it.
func (c *Cluster) setPower(ctx context.Context, power agent.Power, ids ...history.NodeID) error {
	c.rulesMu.Lock()
	defer c.rulesMu.Unlock()
	return live.Each("switch the power of", ids, c.nodes, func(n *node) error {
		if n.rules.power == power && !n.rules.powerInDoubt {
			return nil
		}
		n.rules.power = power
		err := n.agent.Apply(ctx, c.agentRules(n))
		n.rules.powerInDoubt = err != nil
		return err
	})
}
