package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds what membership changes and leadership transfers share. Each polls the nodes, and repeats its request
// until the leader shows the wanted result. A request that failed may still take effect, and one that was accepted may
// never do so.

const (
	// changePollInterval is the polling interval during a membership or leadership change.
	changePollInterval = 50 * time.Millisecond
	// resendInterval is how long a leader gets to carry out a request that it has accepted.
	resendInterval = time.Second
	// statusTimeout limits one round of status queries, because a paused node never responds.
	statusTimeout = 400 * time.Millisecond
	// leaveTimeout is the time limit for removing one node, and also for a leadership transfer. joinTimeout is the time
	// limit for each step of adding one node. If a change takes longer, the cluster presumably lacks a quorum.
	leaveTimeout = 5 * time.Second
	joinTimeout  = time.Minute
)

var (
	errNoLeader  = errors.New("no leader answers")
	errRequested = errors.New("the leader was asked, and has not done it yet")
)

// leadership wraps a cluster to add leadership transfers. It implements cluster.Leadership.
type leadership struct {
	observer
	sys cluster.LeaderTransfer
}

// Transfer makes the given node the leader. It keeps asking the current leader to hand over, until the given
// node reports that it leads.
func (l leadership) Transfer(ctx context.Context, to history.NodeID) error {
	var transfer repeatedRequest
	return l.shell.forEachNode([]history.NodeID{to}, func(history.NodeID) error {
		return Poll(ctx, l.shell.changeTimeout(), changePollInterval, func(ctx context.Context) error {
			leader, err := pickLeader(l.statuses(ctx))
			if err != nil || leader.Node == to {
				return err
			}
			return transfer.send(leader.Node, func() error { return l.sys.Transfer(ctx, l.shell.at(leader.Node), to) })
		})
	})
}

// changeTimeout returns the time limit for a removal or a transfer. Either may include an election, which takes a slow
// store as long as it holds its faults.
func (s *Shell) changeTimeout() time.Duration {
	timed, err := cluster.SystemAs[cluster.Timed](s.sys)
	if err != nil {
		return leaveTimeout
	}
	return max(leaveTimeout, 2*timed.Times().Hold)
}

// forEachNode calls change for one node after the other, until it fails.
func (s *Shell) forEachNode(nodes []history.NodeID, change func(history.NodeID) error) error {
	for _, n := range nodes {
		if _, err := s.node(n); err != nil {
			return err
		}
		if err := change(n); err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	return nil
}

// at returns the addresses of a node that is known to be in the cluster.
func (s *Shell) at(n history.NodeID) cluster.Node {
	node, _ := s.node(n)
	return node
}

// statuses returns the status of each node that answers in time, in the order of the nodes' names.
func (o observer) statuses(ctx context.Context) []cluster.Status {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	all, _ := Gather(slices.Sorted(maps.Keys(o.shell.addrs)), func(n history.NodeID) (cluster.Status, error) {
		return o.Status(ctx, n)
	})
	return slices.DeleteFunc(all, func(s cluster.Status) bool { return s.Node == "" })
}

// pickLeader returns the status of the leader. If several nodes claim to lead, it picks the one with the highest term.
// Among those, as in a store without terms, it picks the one with the most followers.
//
// Never send a change through a follower. A paused or partitioned follower could forward the request much later, when
// the change is no longer wanted.
func pickLeader(all []cluster.Status) (cluster.Status, error) {
	followers := map[history.NodeID]int{}
	for _, s := range all {
		followers[s.Leader]++
	}

	var leader cluster.Status
	for _, s := range all {
		hasMoreFollowers := s.Term == leader.Term && followers[s.Node] > followers[leader.Node]
		if s.IsLeader && (leader.Node == "" || s.Term > leader.Term || hasMoreFollowers) {
			leader = s
		}
	}
	if leader.Node == "" {
		return leader, errNoLeader
	}
	return leader, nil
}

// A repeatedRequest is one request that a poll sends again and again.
type repeatedRequest struct {
	acceptedBy history.NodeID // empty if no leader has accepted it
	acceptedAt time.Time
}

// send calls request, unless the leader has just accepted it. It never returns nil, so that the poll goes on: only a
// later status shows whether the change happened.
func (r *repeatedRequest) send(leader history.NodeID, request func() error) error {
	if r.acceptedBy == leader && time.Since(r.acceptedAt) < resendInterval {
		return errRequested
	}
	if err := request(); err != nil {
		return err
	}

	r.acceptedBy, r.acceptedAt = leader, time.Now()
	return errRequested
}

func (r *repeatedRequest) wasAccepted() bool { return r.acceptedBy != "" }
