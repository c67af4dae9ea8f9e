package declared

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file finds the leader of a store whose nodes cannot name the leader. Each node only answers the question "do you
// lead?", and a yes is called a claim. Two nodes may claim at the same time, because a deposed leader may not know yet
// that it was deposed.

// claimMaxAge is how long clients trust a node's claim to be the leader before they ask again. They seldom
// need to ask during a run, because the harness polls the nodes more often than this, and each poll refreshes
// the claim.
const claimMaxAge = 500 * time.Millisecond

// claimTable records which nodes claimed to lead when they were last asked.
type claimTable struct {
	mu     sync.Mutex
	claims []claim   // in the order in which the nodes began to claim
	vacant time.Time // when a client last asked all nodes, and none claimed to lead
}

// vacancyMaxAge is how long clients assume that there is no leader after a search has found none. Without this pause,
// every operation would query every node while the nodes are busy with a failover.
const vacancyMaxAge = 250 * time.Millisecond

func (t *claimTable) recordVacancy() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.vacant = time.Now()
}

func (t *claimTable) isVacant() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.vacant) < vacancyMaxAge
}

// claim records a node's statement that it is the leader, and the time when the node last confirmed it.
type claim struct {
	node    history.NodeID
	renewed time.Time
}

func (t *claimTable) record(n history.NodeID, leads bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch i := slices.IndexFunc(t.claims, func(c claim) bool { return c.node == n }); {
	case i >= 0 && leads:
		t.claims[i].renewed = time.Now()
	case i >= 0:
		t.claims = slices.Delete(t.claims, i, i+1)
	case leads:
		t.claims = append(t.claims, claim{n, time.Now()})
	}
}

// leaderFor returns the leader from the point of view of node n. If n itself claims to lead, the result is n,
// even if n has been deposed. Otherwise it is the node that began to claim most recently, or "" if no node
// claims to lead.
//
// Claims that were last renewed before the time "since" are ignored.
func (t *claimTable) leaderFor(n history.NodeID, since time.Time) history.NodeID {
	t.mu.Lock()
	defer t.mu.Unlock()
	var leader history.NodeID
	for _, c := range t.claims {
		if !c.renewed.Before(since) && leader != n {
			leader = c.node
		}
	}
	return leader
}

// askClaim asks a node whether it leads, and records the answer. It returns an error if the node does not answer.
func (s *System) askClaim(ctx context.Context, at cluster.Node) (bool, error) {
	err := s.ExpectOK(ctx, at, s.d.Leader.Claims)
	if errors.Is(ctx.Err(), context.Canceled) {
		return false, ctx.Err() // a cancellation says nothing about the node, so record nothing
	}
	s.claims.record(at.ID, err == nil)
	if _, refused := errors.AsType[*refusalError](err); refused {
		return false, nil
	}
	return err == nil, err
}

// statusByClaims returns a node's status, for a store whose nodes can only answer the yes-or-no question "are
// you the leader?". A node that says no cannot name the leader. In that case, Status.Leader is the node that
// most recently started to say yes.
func (s *System) statusByClaims(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	leads, err := s.askClaim(ctx, at)
	if err != nil {
		return cluster.Status{}, err
	}
	return cluster.Status{Node: at.ID, IsLeader: leads, Leader: s.claims.leaderFor(at.ID, time.Time{})}, nil
}

// leaderByClaims returns a node that says it is the leader, or an error if no node says so. It uses a recent
// cached answer if there is one, and otherwise asks the nodes. "No leader" is cached briefly too.
func (s *System) leaderByClaims(ctx context.Context, at cluster.Node) (history.NodeID, error) {
	since := time.Now().Add(-claimMaxAge)
	leader := s.claims.leaderFor(at.ID, since)
	if leader == "" && !s.claims.isVacant() {
		s.askAllClaims(ctx)
		leader = s.claims.leaderFor(at.ID, since)
		if leader == "" {
			s.claims.recordVacancy()
		}
	}
	if leader == "" {
		return "", fmt.Errorf("no node says ok to the claims in %s", s.d.Leader.Claims.Where())
	}
	return leader, nil
}

// askAllClaims asks the nodes concurrently whether they lead, and records their answers. It skips nodes whose
// role cannot lead. It returns as soon as one node says yes, so an unresponsive node does not delay the
// search.
func (s *System) askAllClaims(ctx context.Context) {
	s.mu.Lock()
	nodes := slices.Collect(maps.Values(s.nodes))
	s.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var asking sync.WaitGroup
	for _, n := range nodes {
		if s.d.RoleOf(n.ID) != s.d.Leader.Role.String() {
			continue
		}
		asking.Go(func() {
			if leads, _ := s.askClaim(ctx, n); leads { // ignore the error, since a node may be down
				cancel()
			}
		})
	}
	asking.Wait()
}
