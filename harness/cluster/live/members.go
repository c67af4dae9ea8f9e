package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file implements membership changes and leadership transfers for real nodes. Each operation polls the leader's
// status, and repeats its request until the status shows the wanted result. The reply to a request is never trusted,
// because a request that failed may still take effect.

const (
	// changePollInterval is the polling interval during a membership or leadership change.
	changePollInterval = 50 * time.Millisecond
	// statusTimeout limits one round of status queries, because a paused node never responds.
	statusTimeout = 400 * time.Millisecond
	// leaveTimeout is the time limit for removing one node, and also for a leadership transfer. joinTimeout is the time
	// limit for adding one node. If a change takes longer, the cluster presumably lacks a quorum.
	leaveTimeout = 5 * time.Second
	joinTimeout  = time.Minute
)

var (
	errNoLeader    = errors.New("no leader answers")
	errUncommitted = errors.New("the leader's configuration is not committed yet")
	errRequested   = errors.New("the leader was asked, and has not done it yet")
)

// members wraps a cluster to add membership changes. It implements cluster.Members.
type members struct {
	observer
	sys cluster.Membership
}

// Remove removes the nodes from the cluster, one after the other.
func (m members) Remove(ctx context.Context, nodes ...history.NodeID) error {
	tryRemove := func(ctx context.Context, n history.NodeID, leader cluster.Status) error {
		if _, member := findMember(leader, n); !member {
			return nil
		}
		return pendingError(m.sys.RemoveMember(ctx, m.leaderNode(leader), n))
	}
	return m.changeEach(ctx, leaveTimeout, nodes, tryRemove)
}

// Add adds nodes back into the cluster after they were removed. It adds one node at a time, and waits until
// that node has become a voting member.
func (m members) Add(ctx context.Context, nodes ...history.NodeID) error {
	tryAdd := func(ctx context.Context, n history.NodeID, leader cluster.Status) error {
		held, member := findMember(leader, n)
		switch {
		case held.Voter:
			return nil
		case member:
			return errors.New("it has not caught up with the log yet")
		}
		return pendingError(m.sys.AddMember(ctx, m.leaderNode(leader), n, m.shell.addrs[n].Nodes))
	}
	return m.changeEach(ctx, joinTimeout, nodes, tryAdd)
}

// leadership wraps a cluster to add leadership transfers. It implements cluster.Leadership.
type leadership struct {
	observer
	sys cluster.LeaderTransfer
}

// Transfer makes the given node the leader. It keeps asking the current leader to hand over, until the given
// node reports that it leads. It gives up after leaveTimeout, the same limit as for removing a node.
func (l leadership) Transfer(ctx context.Context, to history.NodeID) error {
	tryTransfer := func(ctx context.Context, to history.NodeID, leader cluster.Status) error {
		if leader.Node == to {
			return nil
		}
		return pendingError(l.sys.Transfer(ctx, l.leaderNode(leader), to))
	}
	return l.changeEach(ctx, leaveTimeout, []history.NodeID{to}, tryTransfer)
}

// changeEach makes a membership or leadership change for each node in turn. The time limit "within" applies to
// each node separately.
//
// For each node, changeEach keeps calling tryChange with the leader's latest status. That callback must return
// nil if the status shows that the change is complete. Otherwise the callback should ask the leader for the
// change if necessary, and return an error so that it is called again.
func (o observer) changeEach(ctx context.Context, within time.Duration, nodes []history.NodeID,
	tryChange func(ctx context.Context, n history.NodeID, leader cluster.Status) error) error {
	for _, n := range nodes {
		if _, ok := o.shell.addrs[n]; !ok {
			return fmt.Errorf("%q is not a node of this cluster", n)
		}
		err := Poll(ctx, within, changePollInterval, func(ctx context.Context) error {
			leader, err := o.committedLeader(ctx)
			if err != nil {
				return err
			}
			return tryChange(ctx, n, leader)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	return nil
}

// committedLeader returns the status of the leader. If several nodes claim to lead, it picks the one with the
// highest term. It fails if there is no leader, or if the leader's latest membership change is not committed
// yet.
func (o observer) committedLeader(ctx context.Context) (cluster.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	// Ignore errors. A node that does not answer gets an empty status, so it does not count as a leader.
	all, _ := Gather(slices.Collect(maps.Keys(o.shell.addrs)), func(n history.NodeID) (cluster.Status, error) {
		return o.Status(ctx, n)
	})
	var leader cluster.Status
	for _, status := range all {
		if status.IsLeader && status.Term > leader.Term {
			leader = status
		}
	}
	switch {
	case leader.Node == "":
		return leader, errNoLeader
	case leader.Commit < leader.Configuration:
		return leader, errUncommitted
	}
	return leader, nil
}

// leaderNode returns the address of the leader, for requesting a membership or leadership change.
//
// Never send these requests through a follower. A paused or partitioned follower could forward a request much
// later, when the change is no longer wanted.
func (o observer) leaderNode(leader cluster.Status) cluster.Node {
	return cluster.Node{ID: leader.Node, Ports: o.shell.addrs[leader.Node].Harness}
}

// pendingError turns a nil error into errRequested, so that observer.changeEach polls again instead of
// finishing. The leader may accept a request and never carry it out. Only a later status shows whether the
// change happened.
func pendingError(err error) error { return cmp.Or(err, errRequested) }

func findMember(s cluster.Status, n history.NodeID) (cluster.Member, bool) {
	for _, m := range s.Members {
		if m.Node == n {
			return m, true
		}
	}
	return cluster.Member{}, false
}
