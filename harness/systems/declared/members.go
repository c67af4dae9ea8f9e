package declared

import (
	"context"
	"errors"
	"fmt"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
)

// This file carries out the built-in faults member and transfer with the maintenance requests of those names. Each method
// sends its requests once. Package live repeats them, and finds out what they have done.

var _ interface {
	cluster.Restricted
	cluster.Membership
	cluster.MemberLister
	cluster.Promoter
	cluster.Joiner
	cluster.LeaderTransfer
} = (*System)(nil)

// Lacks implements [cluster.Restricted].
func (s *System) Lacks(can cluster.Capability) error { return s.d.LacksCapability(can) }

// RemoveMember implements [cluster.Membership].
func (s *System) RemoveMember(ctx context.Context, leader cluster.Node, n history.NodeID) error {
	m, _ := s.d.Maintenance.Get(description.MemberRequest)
	return s.change(ctx, &m, &m.Procedure, leader, n)
}

// AddMember implements [cluster.Membership].
func (s *System) AddMember(ctx context.Context, leader cluster.Node, n history.NodeID, _ cluster.Ports) error {
	defer s.starts.release(n)

	m, _ := s.d.Maintenance.Get(description.MemberRequest)
	if m.Undo == nil {
		return errmark.Mark(errors.New("it has not joined by itself yet"), cluster.ErrNoEffect)
	}
	return s.change(ctx, &m, m.Undo, leader, n)
}

// PromoteMember implements [cluster.Promoter].
func (s *System) PromoteMember(ctx context.Context, leader cluster.Node, n history.NodeID) error {
	m, _ := s.d.Maintenance.Get(description.MemberRequest)
	if m.Promote == nil {
		return errmark.Mark(errors.New("the store has not made it a voter yet"), cluster.ErrNoEffect)
	}
	return s.change(ctx, &m, m.Promote, leader, n)
}

// Transfer implements [cluster.LeaderTransfer].
func (s *System) Transfer(ctx context.Context, leader cluster.Node, to history.NodeID) error {
	if s.Lacks(cluster.CanChangeMembers) == nil { // the list has the target's present ID
		if _, err := s.ListMembers(ctx, leader); err != nil {
			return err
		}
	}
	m, _ := s.d.Maintenance.Get(description.TransferRequest)
	return s.change(ctx, &m, &m.Procedure, leader, to)
}

// change sends the requests of a procedure, for a caller that has just found the leader.
func (s *System) change(
	ctx context.Context, m *description.Maintenance, p *description.Procedure, leader cluster.Node, target history.NodeID,
) error {
	return s.runProcedure(ctx, procedureCall{
		maintenance: m, procedure: p, target: target,
		leader: func(context.Context) (cluster.Node, error) { return leader, nil },
	})
}

// VotersMin implements [cluster.MemberLister].
func (s *System) VotersMin() int {
	m, _ := s.d.Maintenance.Get(description.MemberRequest)
	return m.VotersMin
}

// JoinOrder implements [cluster.Joiner].
func (s *System) JoinOrder() cluster.JoinOrder { return s.d.JoinOrder() }

// BeginJoin implements [cluster.Joiner].
func (s *System) BeginJoin(n history.NodeID) {
	s.mu.Lock()
	s.joins[n]++
	s.mu.Unlock()

	// A new server cannot be unsealed or logged in to before it belongs to the cluster.
	if m, _ := s.d.Maintenance.Get(description.MemberRequest); s.JoinOrder() == cluster.StartThenAdd && m.Undo != nil {
		s.starts.hold(n)
	}
}

// ListMembers implements [cluster.MemberLister].
func (s *System) ListMembers(ctx context.Context, at cluster.Node) ([]cluster.Member, error) {
	m, _ := s.d.Maintenance.Get(description.MemberRequest)
	members, err := s.listMembers(ctx, at, &m)
	if err != nil {
		err = fmt.Errorf("list in %s: %w", s.d.FileAndLine(&m.List.RequestTemplate), s.d.StoreError(err))
	}
	return members, err
}

func (s *System) listMembers(ctx context.Context, at cluster.Node, m *description.Maintenance) ([]cluster.Member, error) {
	q, scope := &m.List.RequestTemplate, s.clusterRequestData(at)
	a, err := s.send(ctx, at, q, scope, sendOptions{user: m.User.String(), password: m.Password.String()})
	if err != nil {
		return nil, err
	}
	if err := s.requireOK(q, a, scope); err != nil {
		if isRejection(description.FirstMatch(q.Answers, a, scope), a) {
			err = errmark.Mark(err, cluster.ErrNotLeader)
		}
		return nil, err
	}
	listed, err := m.List.Read(a)
	if err != nil {
		return nil, err
	}

	members, err := s.resolveMembers(listed)
	if errors.Is(err, errUnknownMember) && s.d.Leader.Self.String() != "" {
		// The members may be named by their own IDs, which only the nodes' answers about the leader tell.
		for _, n := range s.allNodes() {
			_, _, _ = s.queryLeader(ctx, n)
		}
		members, err = s.resolveMembers(listed)
	}
	return members, err
}

var errUnknownMember = errors.New("is none of the nodes: let `name` be the path of a node's name, address or own ID")

// resolveMembers returns the nodes among the listed members, and notes their IDs.
//
// An unknown voter is an error. It may be a node under a name that we do not know, which would then pass for removed.
func (s *System) resolveMembers(listed []description.ListedMember) (members []cluster.Member, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, m := range listed {
		n := s.resolveName(m.Name)
		switch {
		case n != "":
			members = append(members, cluster.Member{Node: n, Voter: m.Voter})
			s.memberIDs[n] = m.ID
		case m.Voter:
			return nil, fmt.Errorf("the voter %s %w", protocol.Truncate(protocol.FormatValue(m.Name)), errUnknownMember)
		}
	}
	return members, nil
}
