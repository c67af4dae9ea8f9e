package declared

import (
	"context"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Trial (see trial.go) that depend on the roles of nodes: choosing the node to
// send operations to, and testing the nodes that serve no clients.

// checkSupportingRoles pauses, kills and restarts one node of each role that serves no clients.
func (t *Trial) checkSupportingRoles(ctx context.Context, c cluster.Cluster) error {
	for _, role := range cluster.RolesOf(c) {
		if role.Clients || len(role.Nodes) == 0 {
			continue
		}
		t.logHeading("A node of the role %s:", role.Name)
		if err := t.checkSupportingNode(ctx, c, role.Nodes[0]); err != nil {
			return err
		}
	}
	return nil
}

func (t *Trial) checkSupportingNode(ctx context.Context, c cluster.Cluster, id history.NodeID) error {
	if p, err := cluster.As[cluster.Pauser](c); err == nil {
		if err := p.Pause(ctx, id); err != nil {
			return err
		}
		if err := p.Resume(ctx, id); err != nil {
			return err
		}
		t.logResult("paused and resumed", "")
	}
	k, err := cluster.As[cluster.Killer](c)
	if err != nil || t.isCrashStop() { // the store has lost a node for good already
		return nil
	}
	if err := k.Kill(ctx, id); err != nil {
		return err
	}
	once, cancel := context.WithTimeout(ctx, silentTimeout)
	defer cancel()
	if len(t.d.Roles) > 0 && len(t.d.forNode(id).Ready) > 0 && t.sys.Ready(once, t.inner().node(id)) == nil {
		t.reportProblem("ready: %s does not run, and counts as ready: is that the node that was asked?", id)
	}
	if t.restart(ctx, k, id) {
		t.logResult("killed and restarted", "")
	}
	return nil
}

// chooseNode returns the node that the trial sends operations to, and later pauses and kills. Normally that
// is the first node that serves clients.
//
// Some clients ask each node whether it leads (see claims.go), and then talk only to the leader. They would
// not notice a stopped follower, so in that case chooseNode returns the leader.
func (t *Trial) chooseNode(ctx context.Context, roles cluster.Roles) cluster.Node {
	s := t.inner()
	at := s.node(roles.ClientNodes()[0])
	if !t.d.asksLeader() || !t.d.Leader.isClaimsOnly() {
		return at
	}
	once, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	if leader, err := s.leader(once, at); err == nil {
		return s.node(leader)
	}
	return at
}
