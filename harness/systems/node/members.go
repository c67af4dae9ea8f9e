package node

import (
	"context"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/api"
	"senkei/node/raft"
)

// This file implements cluster.Membership and cluster.LeaderTransfer, through which faults change the
// cluster's members and its leader.

// AddMember asks the leader to add node n. peer holds the addresses at which the other nodes reach n.
func (System) AddMember(ctx context.Context, leader cluster.Node, n history.NodeID, peer cluster.Ports) error {
	return withClient(leader, func(c *api.Client) error {
		_, err := c.AddMember(ctx, raft.ID(n), peer[peerPort])
		return err
	})
}

// RemoveMember asks the leader to remove a node.
func (System) RemoveMember(ctx context.Context, leader cluster.Node, n history.NodeID) error {
	return withClient(leader, func(c *api.Client) error {
		_, err := c.RemoveMember(ctx, raft.ID(n))
		return err
	})
}

// Transfer asks the leader to hand its leadership to another node.
func (System) Transfer(ctx context.Context, leader cluster.Node, to history.NodeID) error {
	return withClient(leader, func(c *api.Client) error {
		_, err := c.TransferLeadership(ctx, raft.ID(to))
		return err
	})
}

// withClient calls ask with a new client for the given node, and closes the client afterwards.
func withClient(at cluster.Node, ask func(*api.Client) error) error {
	c := api.NewClient(at.Ports[clientPort], api.Options{})
	err := ask(c)
	_ = c.Close() // the outcome is already decided
	return err
}

// convertStatus converts a node's status to a cluster.Status.
func convertStatus(s api.Status) cluster.Status {
	members := make([]cluster.Member, 0, len(s.Configuration))
	for _, m := range s.Configuration {
		members = append(members, cluster.Member{Node: history.NodeID(m.ID), Voter: m.Voter})
	}
	return cluster.Status{
		Node: history.NodeID(s.ID), Leader: history.NodeID(s.Leader), Term: s.Term,
		IsLeader:  s.Role == raft.Leader.String(),
		Candidate: s.Role == raft.Candidate.String(), First: s.FirstIndex, LastTerm: s.LastTerm,
		Commit: s.Commit, Applied: s.Applied, Last: s.LastIndex, State: s.StateHash,
		Configuration: s.ConfigurationIndex, Members: members, Snapshots: s.SnapshotsInstalled,
	}
}
