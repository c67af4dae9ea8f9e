package docker

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"senkei/harness/agent"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// rules are what a node's agent shall do to packets, by the nodes that they come from.
// Cluster.ruling guards them.
type rules struct {
	cut    map[history.NodeID]bool
	shaped map[history.NodeID]cluster.Traffic
	lost   cluster.ClientLoss
}

// Cut makes each link's receiver drop what comes from its sender, on established
// connections too.
func (c *Cluster) Cut(ctx context.Context, links []cluster.Link) error {
	return c.rule(ctx, "cut", links, func(r *rules, from history.NodeID) { r.cut[from] = true })
}

// Mend lets the receivers hear the senders again. What is whole stays as it is.
func (c *Cluster) Mend(ctx context.Context, links []cluster.Link) error {
	return c.rule(ctx, "mend", links, func(r *rules, from history.NodeID) { delete(r.cut, from) })
}

// Shape makes each link's receiver hold back, lose and change what comes from its sender.
func (c *Cluster) Shape(ctx context.Context, links []cluster.Link, t cluster.Traffic) error {
	return c.rule(ctx, "shape", links, func(r *rules, from history.NodeID) { r.shaped[from] = t })
}

// Unshape lets the receivers take packets as they come, those that were held back at once.
func (c *Cluster) Unshape(ctx context.Context, links []cluster.Link) error {
	return c.rule(ctx, "unshape", links, func(r *rules, from history.NodeID) { delete(r.shaped, from) })
}

// rule changes the rules of every receiver among the links and tells it all of them. If that
// fails, they stay as asked, so that a later call repairs it.
func (c *Cluster) rule(ctx context.Context, verb string, links []cluster.Link, change func(r *rules, from history.NodeID)) error {
	if err := c.check(verb, links); err != nil {
		return err
	}
	c.ruling.Lock()
	defer c.ruling.Unlock()
	var receivers []history.NodeID
	for _, l := range links {
		change(&c.nodes[l.To].rules, l.From)
		if !slices.Contains(receivers, l.To) {
			receivers = append(receivers, l.To)
		}
	}
	return live.Each(verb+" the links to", receivers, c.nodes, func(n *node) error { return n.agent.Apply(ctx, c.told(n)) })
}

func (c *Cluster) check(verb string, links []cluster.Link) error {
	for _, l := range links {
		if c.nodes[l.From] == nil || c.nodes[l.To] == nil || l.From == l.To {
			return fmt.Errorf("%s the link from %q to %q: no such link", verb, l.From, l.To)
		}
	}
	return nil
}

// LoseClients makes the nodes drop what comes from outside their network, or goes there.
func (c *Cluster) LoseClients(ctx context.Context, lost cluster.ClientLoss, ids ...history.NodeID) error {
	c.ruling.Lock()
	defer c.ruling.Unlock()
	return live.Each("cut clients off from", ids, c.nodes, func(n *node) error {
		n.rules.lost = lost
		return n.agent.Apply(ctx, c.told(n))
	})
}

// told puts the rules of a node into the words of its agent.
func (c *Cluster) told(n *node) agent.Rules {
	r := agent.Rules{Shaped: map[netip.Addr]cluster.Traffic{}}
	for from := range n.rules.cut {
		r.Cut = append(r.Cut, c.nodes[from].ip)
	}
	for from, t := range n.rules.shaped {
		r.Shaped[c.nodes[from].ip] = t
	}
	if n.rules.lost.Requests {
		r.Cut = append(r.Cut, n.clients)
	}
	if n.rules.lost.Answers {
		r.Mute = append(r.Mute, n.clients)
	}
	return r
}

// TestLinks has each sender's agent send UDP packets to the receiver's agent.
func (c *Cluster) TestLinks(ctx context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	if err := c.check("test", links); err != nil {
		return nil, err
	}
	return live.Gather(links, func(l cluster.Link) (result cluster.LinkResult, err error) {
		from, to := c.nodes[l.From], c.nodes[l.To]
		if t.Connect {
			result, err = from.agent.Dial(ctx, agent.Dial{To: to.ip, WaitMS: int(t.Wait / time.Millisecond)})
		} else {
			result, err = testLink(ctx, from, to, c.tests.Add(1), t)
		}
		if err != nil {
			return result, fmt.Errorf("test the link from %s to %s: %w", l.From, l.To, err)
		}
		result.Link = l
		result.Corrupted = min(result.Corrupted, result.Sent-result.Heard) // others go to the same node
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

// Inspect asks the daemon what the containers of the node's programs do.
func (c *Cluster) Inspect(ctx context.Context, id history.NodeID) (cluster.Condition, error) {
	n := c.nodes[id]
	if n == nil {
		return cluster.Condition{}, fmt.Errorf("%q is not a node of this cluster", id)
	}
	var is cluster.Condition
	running, frozen, stopped := 0, 0, 0
	for _, p := range n.programs {
		info, err := c.cli.ContainerInspect(ctx, p.container)
		if err != nil {
			return is, err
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
		if is.Limits, err = heldTo(info.ID, info.State.Pid); err != nil {
			is.Limits = cluster.Limits{CPU: int(info.HostConfig.CPUQuota * 100 / cpuPeriod), Memory: int(info.HostConfig.Memory / mebibyte)}
		}
		if p.upgrade != "" {
			is.Version = cmp.Or(is.Version, p.version(info))
		}
		is.Lives += fmt.Sprintf("%.12s since %s ", info.ID, info.State.StartedAt)
	}
	is.Motion = live.Motion(running, frozen, stopped)
	var err error
	is.Place, err = c.network(ctx, n)
	return is, err
}
