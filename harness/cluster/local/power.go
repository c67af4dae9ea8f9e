package local

import (
	"context"

	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file hides a node's death from its peers while it has no power. That is independent of cuts, which may begin and
// end meanwhile. Clients dial the node directly, so they see a plain kill.

var _ live.Silencer = (*Cluster)(nil)

// KillSilently implements [live.Silencer].
func (c *Cluster) KillSilently(_ context.Context, kill func() error, ids ...history.NodeID) error {
	c.eachLinkOf(ids, (*link).beginOutage)
	if err := kill(); err != nil {
		c.eachLinkOf(ids, (*link).endOutage)
		return err
	}
	c.eachLinkOf(ids, func(l *link, _ history.NodeID) { l.discardSilenced() })
	return nil
}

// startNode gives a node power, and starts it.
func (c *Cluster) startNode(ctx context.Context, n *node) error {
	c.eachLinkOf([]history.NodeID{n.id}, (*link).endOutage)
	return c.StartAfterRoles(ctx, n.id, c, func() error { return n.start(ctx) })
}

// eachLinkOf calls do for the links from and to each of the nodes.
func (c *Cluster) eachLinkOf(ids []history.NodeID, do func(*link, history.NodeID)) {
	for _, id := range ids {
		for ends, l := range c.links {
			if ends.From == id || ends.To == id {
				do(l, id)
			}
		}
	}
}

// beginOutage keeps the link's connections from ending, because one of its nodes is about to lose power. Data still flows.
func (l *link) beginOutage(id history.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unpowered[id] = true
	for r := range l.relays {
		r.pair.silence()
	}
}

// discardSilenced drops the delayed and the future data of the connections that an outage has hit.
func (l *link) discardSilenced() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for r := range l.relays {
		if r.pair.silent.Load() {
			r.discard()
		}
	}
}

// endOutage resets the old connections if both nodes have power again. If the link is cut, mend does that later.
//
// Linux would wait for their next segment. But the proxy answers keep-alives, so an idle connection would never end.
func (l *link) endOutage(id history.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	wasLast := l.unpowered[id] && len(l.unpowered) == 1
	delete(l.unpowered, id)
	if !wasLast {
		return
	}
	for r := range l.relays {
		if r.pair.isLinkTest {
			continue
		}
		r.discard()
		r.pair.silent.Store(false)
		if !l.cut {
			r.resume()
		}

		// A dial would get through now, even if the way back is cut.
		if isDial := r.dst.conn == nil; isDial && !l.cut {
			r.makeSenderDial()
		}
	}
}

func (p *connPair) silence() { p.silent.Store(!p.isLinkTest) }

// discard makes the relay drop all further data for good.
func (r *relay) discard() {
	r.stop()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lost = true
}
