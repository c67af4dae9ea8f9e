package systemcheck

import (
	"context"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the parts of a Validation that depend on the roles of nodes: choosing the node to
// send operations to, and testing the nodes that serve no clients.

// checkSupportingRoles pauses, kills and restarts one node of each role that serves no clients.
func (v *Validation) checkSupportingRoles(ctx context.Context, c cluster.Cluster) error {
	for _, role := range cluster.RolesOf(c) {
		if role.Clients || len(role.Nodes) == 0 {
			continue
		}
		v.logHeading("A node of the role %s:", role.Name)
		if err := v.checkSupportingNode(ctx, c, role.Nodes[0]); err != nil {
			return err
		}
	}
	return nil
}

func (v *Validation) checkSupportingNode(ctx context.Context, c cluster.Cluster, id history.NodeID) error {
	if p, err := cluster.As[cluster.Pauser](c); err == nil {
		if err := p.Pause(ctx, id); err != nil {
			return err
		}
		if err := p.Resume(ctx, id); err != nil {
			return err
		}
		v.logResult("paused and resumed", "")
	}
	k, err := cluster.As[cluster.Killer](c)
	if err != nil || v.isCrashStop() { // the store has lost a node for good already
		return nil
	}
	if err := k.Kill(ctx, id); err != nil {
		return err
	}
	once, cancel := context.WithTimeout(ctx, silentTimeout)
	defer cancel()
	if len(v.d.Roles) > 0 && len(v.d.ForNode(id).Ready) > 0 && v.sys.Ready(once, v.inner().Node(id)) == nil {
		v.reportProblem("ready: %s does not run, and counts as ready: is that the node that was asked?", id)
	}
	if v.restart(ctx, k, id) {
		v.logResult("killed and restarted", "")
	}
	return nil
}

// chooseNode returns the node that the validation sends operations to, and later pauses and kills. Normally that
// is the first node that serves clients.
//
// Some clients ask each node whether it leads , and then talk only to the leader. They would
// not notice a stopped follower, so in that case chooseNode returns the leader.
func (v *Validation) chooseNode(ctx context.Context, roles cluster.Roles) cluster.Node {
	s := v.inner()
	at := s.Node(roles.ClientNodes()[0])
	if !v.d.AsksLeader() || !v.d.Leader.IsClaimsOnly() {
		return at
	}
	once, cancel := context.WithTimeout(ctx, healthyTimeout)
	defer cancel()
	if leader, err := s.Leader(once, at); err == nil {
		return s.Node(leader)
	}
	return at
}
