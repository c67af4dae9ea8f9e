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

const (
	// askEvery is the wait between two looks at a cluster that changes.
	askEvery = 50 * time.Millisecond
	// lookWithin bounds one look: a node that is paused answers nothing.
	lookWithin = 400 * time.Millisecond
	// leaveWithin bounds the removal of one node and the transfer of a leadership, joinWithin an
	// addition. Where it takes longer, too few nodes are there to decide.
	leaveWithin = 5 * time.Second
	joinWithin  = time.Minute
)

var (
	errNoLeader    = errors.New("no leader answers")
	errUncommitted = errors.New("the leader's configuration is not committed yet")
	errRequested   = errors.New("the leader was asked, and has not done it yet")
)

// members implements cluster.Members.
type members struct {
	observer
	sys cluster.Membership
}

// Remove removes the nodes from the cluster, one after the other.
func (m members) Remove(ctx context.Context, nodes ...history.NodeID) error {
	return m.change(ctx, leaveWithin, nodes, func(ctx context.Context, n history.NodeID, leader cluster.Status) error {
		if _, member := find(leader, n); !member {
			return nil
		}
		return requested(m.sys.RemoveMember(ctx, m.at(leader), n))
	})
}

// Add adds the nodes to the cluster again, one after the other, and waits until each one votes.
func (m members) Add(ctx context.Context, nodes ...history.NodeID) error {
	return m.change(ctx, joinWithin, nodes, func(ctx context.Context, n history.NodeID, leader cluster.Status) error {
		held, member := find(leader, n)
		switch {
		case held.Voter:
			return nil
		case member:
			return errors.New("it has not caught up with the log yet")
		}
		return requested(m.sys.AddMember(ctx, m.at(leader), n, m.shell.addrs[n].Nodes))
	})
}

// leadership implements cluster.Leadership.
type leadership struct {
	observer
	sys cluster.LeaderTransfer
}

// Transfer hands the leadership to the node. A request that failed may be carried out yet,
// so it is repeated until it has been, or cannot be any more.
func (l leadership) Transfer(ctx context.Context, to history.NodeID) error {
	return l.change(ctx, leaveWithin, []history.NodeID{to}, func(ctx context.Context, to history.NodeID, leader cluster.Status) error {
		if leader.Node == to {
			return nil
		}
		return requested(l.sys.Transfer(ctx, l.at(leader), to))
	})
}

// change shows the leader to step again and again until that is satisfied, for one of the nodes
// after the other.
func (o observer) change(ctx context.Context, within time.Duration, nodes []history.NodeID,
	step func(ctx context.Context, n history.NodeID, leader cluster.Status) error) error {
	for _, n := range nodes {
		if _, ok := o.shell.addrs[n]; !ok {
			return fmt.Errorf("%q is not a node of this cluster", n)
		}
		err := Poll(ctx, within, askEvery, func(ctx context.Context) error {
			leader, err := o.decided(ctx)
			if err != nil {
				return err
			}
			return step(ctx, n, leader)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	return nil
}

// decided returns the status of the node that leads in the highest term, if the
// configuration that it works with is committed.
func (o observer) decided(ctx context.Context) (cluster.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	// A node that does not answer has an empty status, so it does not lead.
	all, _ := Gather(slices.Collect(maps.Keys(o.shell.addrs)), func(n history.NodeID) (cluster.Status, error) { return o.Status(ctx, n) })
	var leader cluster.Status
	for _, status := range all {
		if status.Leads && status.Term > leader.Term {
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

// at is where requests to the leader are put, and to nobody else: a node that is paused, or
// cut off, might pass it on when nobody wants it any more.
func (o observer) at(leader cluster.Status) cluster.Node {
	return cluster.Node{ID: leader.Node, Ports: o.shell.addrs[leader.Node].Harness}
}

// requested is the answer to a step that has put a request: whether it was carried out, the next
// look at the leader tells.
func requested(err error) error { return cmp.Or(err, errRequested) }

func find(s cluster.Status, n history.NodeID) (cluster.Member, bool) {
	for _, m := range s.Members {
		if m.Node == n {
			return m, true
		}
	}
	return cluster.Member{}, false
}
