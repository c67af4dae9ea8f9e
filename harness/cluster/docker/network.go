package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file injects and measures network faults. The harness records which faults are in force for each node,
// and sends the complete set to the node's agent. The agent is the process that filters the node's packets;
// see net_container.go.

// rules holds the network faults of one node. A fault on a link is applied at the link's receiver, by the
// agent in that node's net container. The maps are therefore keyed by the sender. Cluster.rulesMu guards all
// fields.
type rules struct {
	cut        map[history.NodeID]bool
	shaped     map[history.NodeID]cluster.Traffic
	clientLoss cluster.ClientLoss

	power        agent.Power
	powerInDoubt bool // the agent may have missed its last change
}

// Cut makes each link's receiver drop the sender's packets, including those of established
// connections.
func (c *Cluster) Cut(ctx context.Context, links []cluster.Link) error {
	return c.updateRules(ctx, "cut", links, func(r *rules, from history.NodeID) { r.cut[from] = true })
}

// Mend undoes Cut. It has no effect on links that are not cut.
func (c *Cluster) Mend(ctx context.Context, links []cluster.Link) error {
	return c.updateRules(ctx, "mend", links, func(r *rules, from history.NodeID) { delete(r.cut, from) })
}

// Shape delays, drops or alters the packets on the given links, as t specifies. The rules are applied at the
// receiving end of each link.
func (c *Cluster) Shape(ctx context.Context, links []cluster.Link, t cluster.Traffic) error {
	return c.updateRules(ctx, "shape", links, func(r *rules, from history.NodeID) { r.shaped[from] = t })
}

// Unshape undoes Shape, and releases delayed packets immediately.
func (c *Cluster) Unshape(ctx context.Context, links []cluster.Link) error {
	return c.updateRules(ctx, "unshape", links, func(r *rules, from history.NodeID) { delete(r.shaped, from) })
}

// updateRules changes the network faults on the given links.
//
// A link's faults are stored in the rules of the receiving node. For each link, updateRules passes those
// rules and the sender's ID to the change callback. It then sends each affected node's complete rules to
// that node's agent. If sending fails, the change stays recorded, and the agent gets it with the next update.
func (c *Cluster) updateRules(
	ctx context.Context, verb string, links []cluster.Link, change func(r *rules, from history.NodeID),
) error {
	if err := c.checkLinks(verb, links); err != nil {
		return err
	}
	c.rulesMu.Lock()
	defer c.rulesMu.Unlock()

	affected := map[history.NodeID]bool{}
	for _, l := range links {
		change(&c.nodes[l.To].rules, l.From)
		affected[l.To] = true

		// The sender's agent must know whether its own cut is one of both ways.
		if c.nodes[l.From].rules.cut[l.To] {
			affected[l.From] = true
		}
	}

	return live.Each(verb+" the links to", slices.Sorted(maps.Keys(affected)), c.nodes, func(n *node) error {
		return n.agent.Apply(ctx, c.agentRules(n))
	})
}

func (c *Cluster) checkLinks(verb string, links []cluster.Link) error {
	for _, l := range links {
		if c.nodes[l.From] == nil || c.nodes[l.To] == nil || l.From == l.To {
			return fmt.Errorf("%s the link from %q to %q: no such link", verb, l.From, l.To)
		}
	}
	return nil
}

// LoseClients makes the nodes drop the requests from clients, the responses to clients, or both.
func (c *Cluster) LoseClients(ctx context.Context, lost cluster.ClientLoss, ids ...history.NodeID) error {
	c.rulesMu.Lock()
	defer c.rulesMu.Unlock()
	return live.Each("cut clients off from", ids, c.nodes, func(n *node) error {
		n.rules.clientLoss = lost
		n.losesAnswers.Store(lost.Answers) // the agent mutes no UDP
		if err := n.agent.Apply(ctx, c.agentRules(n)); err != nil {
			return err
		}

		// If the node has restarted meanwhile, its gates have yet to see it listen.
		if lost == (cluster.ClientLoss{}) {
			n.reopenGates(ctx)
		}
		return nil
	})
}

func (c *Cluster) isCutOffFromClients(n *node) bool {
	c.rulesMu.Lock()
	defer c.rulesMu.Unlock()
	return n.rules.clientLoss != cluster.ClientLoss{}
}

// agentRules converts a node's rules to the agent's format.
func (c *Cluster) agentRules(n *node) agent.Rules {
	r := agent.Rules{Shaped: map[netip.Addr]cluster.Traffic{}, Power: n.rules.power}
	for from := range n.rules.cut {
		r.Cut = append(r.Cut, c.nodes[from].ip)
		if c.nodes[from].rules.cut[n.id] {
			r.BothWays = append(r.BothWays, c.nodes[from].ip)
		}
	}
	for from, t := range n.rules.shaped {
		r.Shaped[c.nodes[from].ip] = t
	}

	if n.rules.clientLoss.Requests {
		r.Cut = append(r.Cut, n.clients)
	}
	if n.rules.clientLoss.Answers {
		r.Mute = append(r.Mute, n.clients)
	}
	if n.rules.clientLoss.Requests && n.rules.clientLoss.Answers {
		r.BothWays = append(r.BothWays, n.clients)
	}
	return r
}

// TestLinks measures each link by sending UDP packets from the sender's agent to the receiver's agent. If t.Connect is
// set, it opens a TCP connection instead.
func (c *Cluster) TestLinks(
	ctx context.Context, links []cluster.Link, t cluster.LinkTest,
) ([]cluster.LinkResult, error) {
	if err := c.checkLinks("test", links); err != nil {
		return nil, err
	}

	c.addressMu.RLock()
	defer c.addressMu.RUnlock()
	return live.Gather(links, func(l cluster.Link) (result cluster.LinkResult, err error) {
		from, to := c.nodes[l.From], c.nodes[l.To]
		if t.Connect {
			result, err = from.agent.Dial(ctx, agent.Dial{To: to.ip, WaitMS: int(t.Wait / time.Millisecond)})
		} else {
			result, err = testLink(ctx, from, to, c.linkTests.Add(1), t)
		}
		if err != nil {
			return result, fmt.Errorf("test the link from %s to %s: %w", l.From, l.To, err)
		}
		result.Link = l
		// The receiver counts corrupted packets from all senders together, so the count may be too high for
		// this link. A corrupted packet is never delivered, so cap the count at the number of packets that
		// went missing on this link.
		result.Corrupted = min(result.Corrupted, result.Sent-result.Received)
		return result, nil
	})
}

// testLink sends packets from one agent to another.
func testLink(ctx context.Context, from, to *node, session uint64, t cluster.LinkTest) (cluster.LinkResult, error) {
	err := to.agent.Expect(ctx, session)
	if err == nil {
		err = from.agent.Send(ctx, agent.Send{
			To: to.ip, Session: session, Packets: t.Packets, Bytes: t.Bytes, OverMS: int(t.Over / time.Millisecond),
		})
	}
	if err != nil {
		return cluster.LinkResult{}, err
	}
	return to.agent.Heard(ctx, agent.Hear{
		Session: session, Packets: t.Packets, Bytes: t.Bytes, WaitMS: int(t.Wait / time.Millisecond),
	})
}

// Inspect reports the node's state as the daemon sees it.
func (c *Cluster) Inspect(ctx context.Context, id history.NodeID) (cluster.NodeState, error) {
	n := c.nodes[id]
	if n == nil {
		return cluster.NodeState{}, fmt.Errorf("%q is not a node of this cluster", id)
	}
	n.installMu.RLock()
	defer n.installMu.RUnlock()

	var condition cluster.NodeState
	running, frozen, stopped := 0, 0, 0
	for _, p := range n.programs {
		info, err := c.cli.ContainerInspect(ctx, p.container)
		if err != nil {
			return condition, err
		}
		switch {
		case info.State.Paused:
			frozen++
		case info.State.Running:
			running++
		default:
			stopped++
			continue
		}
		condition.Limits, err = cgroupLimits(info.ID, info.State.Pid)
		if err != nil {
			condition.Limits = configuredLimits(info.HostConfig.Resources)
		}
		if p.upgrade != "" {
			condition.Version = cmp.Or(condition.Version, p.version(info))
		}
		condition.Lives += fmt.Sprintf("%.12s since %s ", info.ID, info.State.StartedAt)
	}
	condition.State = live.CombinedState(running, frozen, stopped)
	var err error
	condition.Place, err = c.networkIdentity(ctx, n)
	return condition, err
}
