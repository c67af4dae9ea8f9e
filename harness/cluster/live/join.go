package live

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
)

// This file adds removed members again. members.go has the stages through which a node goes. A call that fails leaves
// the node at its stage, and the next call goes on from there.

// Installer is the part of a runtime that puts a new server in the place of a node.
type Installer interface {
	Machines
	Witness
	// Reinstall sets up the stopped node n again, to join a cluster with the given members; see cluster.Endpoint.Members.
	// It empties the node's disk first, if wipe is set. It does not start the node.
	Reinstall(ctx context.Context, n history.NodeID, members []history.NodeID, wipe bool) error
}

// Add adds nodes back into the cluster after they were removed. It adds one node at a time, and waits until
// that node has become a voting member.
func (m members) Add(ctx context.Context, nodes ...history.NodeID) error {
	return m.shell.forEachNode(nodes, func(n history.NodeID) error {
		sightings := m.leaderSightings.Load()
		err := m.rejoin(ctx, n)
		if errors.Is(err, errNoLeader) && m.leaderSightings.Load() == sightings && m.couldVote(ctx, n) {
			// Whatever the members are by now, the store has all of them. So only the store is keeping the node out.
			return errmark.Mark(err, cluster.ErrSilent)
		}
		if err != nil {
			return err
		}

		if m.installer != nil {
			m.installer.Excuse(n, false)
		}
		m.advance(n, voting)
		state := m.states[n]
		state.remove, state.add, state.promote = repeatedRequest{}, repeatedRequest{}, repeatedRequest{}
		return nil
	})
}

// couldVote reports whether node n is there to vote, in case the cluster counts it as a member. That is not so between
// the stop of its old server and the start of the new one.
func (m members) couldVote(ctx context.Context, n history.NodeID) bool {
	if m.stage(n) <= removed {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), attemptTimeout)
	defer cancel()
	return m.stage(n) == installed && m.installer.Exited(ctx, n) == nil
}

// rejoin takes node n through its remaining stages, until it votes.
func (m members) rejoin(ctx context.Context, n history.NodeID) error {
	if m.stage(n) == voting {
		v, err := m.await(ctx, func(context.Context, memberView) error { return nil })
		if err != nil || slices.Contains(votersOf(v.leader.Members), n) {
			return err
		}
	}
	if m.stage(n) < removed {
		if err := m.remove(ctx, n); err != nil {
			return fmt.Errorf("complete its removal: %w", err)
		}
	}
	if m.installer != nil {
		if err := m.startEmpty(ctx, n); err != nil {
			return err
		}
	}

	_, err := m.await(ctx, func(ctx context.Context, v memberView) error {
		if err := m.checkJoiner(ctx, n); err != nil {
			return err
		}
		return m.makeVoter(ctx, v, n)
	})
	return err
}

// await polls the nodes until check returns nil, and returns the view that passed.
func (m members) await(ctx context.Context, check func(context.Context, memberView) error) (v memberView, err error) {
	err = Poll(ctx, joinTimeout, changePollInterval, func(ctx context.Context) (err error) {
		v, err = m.look(ctx)
		if err != nil {
			return err
		}
		return check(ctx, v)
	})
	return v, err
}

// startEmpty replaces the removed node n by a new server with an empty disk, and waits until that is ready.
func (m members) startEmpty(ctx context.Context, n history.NodeID) error {
	if m.stage(n) == removed {
		if err := m.retire(ctx, n); err != nil {
			return err
		}
	}

	// A new server that has exited gets the present members, which may have changed. It keeps its disk, because it may
	// already have voted.
	if m.stage(n) == stopped || m.installer.Exited(ctx, n) != nil {
		v, err := m.await(ctx, func(ctx context.Context, v memberView) error {
			if _, isListed := findMember(v.leader.Members, n); isListed || m.order == cluster.StartThenAdd {
				return nil
			}

			// A single voter may need the new server to commit its addition, and steps down if that stays away.
			err := m.requestAddition(ctx, v, n)
			isOpen := !errors.Is(err, errRequested) && !errors.Is(err, cluster.ErrNoEffect)
			if isOpen && len(votersOf(v.leader.Members)) == 1 {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
		if err := m.install(ctx, v, n); err != nil {
			return err
		}
	}

	if err := m.installer.Restart(ctx, n); err != nil {
		return joinError(err)
	}
	return nil
}

// retire stops the removed node n for good, once its disk may be wiped.
//
// An empty node votes for anybody. A node that has missed the removal could win an election with that vote, and overwrite
// committed entries. That would be our mistake, and not the store's. So all voters must know of the removal. A node that
// is out of the cluster may never learn of it, and is stopped too.
func (m members) retire(ctx context.Context, n history.NodeID) error {
	_, err := m.await(ctx, func(ctx context.Context, v memberView) error {
		if _, isListed := findMember(v.leader.Members, n); isListed {
			return fmt.Errorf("the leader %s lists it again", v.leader.Node)
		}
		for _, other := range m.nodesAt(leaving) {
			if !slices.Contains(votersOf(v.leader.Members), other) {
				return fmt.Errorf("the removal of %s is not complete", other)
			}
		}
		return m.checkAgreement(ctx, v, n, m.states[n].remove.wasAccepted())
	})
	if err != nil {
		return fmt.Errorf("wait until all voters know of its removal: %w", err)
	}

	m.retiring.Lock()
	defer m.retiring.Unlock()
	for _, out := range m.nodesAt(removed) {
		if err := m.installer.Stop(ctx, out); err != nil {
			return err
		}
	}

	joiner, _ := cluster.SystemAs[cluster.Joiner](m.shell.sys) // it has named the order
	joiner.BeginJoin(n)
	m.advance(n, stopped)
	return nil
}

// install sets node n up as a server that joins the leader's members.
func (m members) install(ctx context.Context, v memberView, n history.NodeID) error {
	names := []history.NodeID{n}
	for _, member := range v.leader.Members {
		names = append(names, member.Node)
	}
	slices.Sort(names)

	if err := m.installer.Stop(ctx, n); err != nil { // another of its programs may still run
		return err
	}
	if err := m.installer.Reinstall(ctx, n, slices.Compact(names), m.stage(n) == stopped); err != nil {
		return fmt.Errorf("set it up as a new server: %w", err)
	}
	m.advance(n, installed)
	return nil
}

// joinError returns the error for a new server that has exited or does not serve. It drops the marks that blame the
// store: a node may rightly refuse to join while its peers are away, or because its description is wrong.
func joinError(cause error) error { return fmt.Errorf("start it as a new server: %v", cause) }

// checkJoiner ends the wait for node n if its new server has exited. Otherwise it lets the system finish that server's
// start, which may have had to wait for its addition; see traits.StartObserver.
func (m members) checkJoiner(ctx context.Context, n history.NodeID) error {
	if m.installer == nil {
		return nil
	}
	if err := m.installer.Exited(ctx, n); err != nil {
		return Final{Err: joinError(err)}
	}
	return m.shell.Ready(ctx, n)
}

// makeVoter returns nil if node n is a voter for good. Otherwise it sends the request that is due.
func (m members) makeVoter(ctx context.Context, v memberView, n history.NodeID) error {
	state, leader := m.states[n], v.leader.Node
	member, isListed := findMember(v.leader.Members, n)
	promoter, lacks := cluster.SystemAs[cluster.Promoter](m.shell.sys)

	last := &state.add
	if state.promote.wasAccepted() {
		last = &state.promote
	}

	switch {
	case member.Voter && m.isCommitted(ctx, v, n, last):
		return nil
	case !isListed || member.Voter:
		return m.requestAddition(ctx, v, n)
	case lacks != nil:
		return errors.New("it has not caught up with the log yet")
	}

	// The addition made only a learner, so its answer says nothing about the vote.
	state.add = repeatedRequest{}
	return state.promote.send(leader, func() error { return promoter.PromoteMember(ctx, m.shell.at(leader), n) })
}

// requestAddition asks the leader to add node n; see [repeatedRequest.send].
func (m members) requestAddition(ctx context.Context, v memberView, n history.NodeID) error {
	leader := v.leader.Node
	return m.states[n].add.send(leader, func() error {
		return m.sys.AddMember(ctx, m.shell.at(leader), n, m.shell.addrs[n].Nodes)
	})
}
