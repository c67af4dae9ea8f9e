package declared

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file finds the leader of a store whose followers refuse operations with an answer that a rule calls not-leader.
//
// Such an answer promises that the request had no effect, so the same operation may go to another node. Every operation
// still asks the client's own node first. A follower that wrongly serves, or a second leader, would not show otherwise.

// askOtherNodes offers an operation of type f to each other node in turn, until one takes it up. The node "first" has
// refused it with the error refusal, which stands if all others refuse too, or are down.
func (s *System) askOtherNodes(
	ctx context.Context, f history.Func, first cluster.Node, refusal error, ask askFunc,
) (history.Output, error) {
	others := s.leaderCandidates(first.ID)
	for i, at := range others {
		cluster.NoteRedirect(ctx, at.ID)
		out, err := ask(at)

		next := &others[(i+1)%len(others)].ID
		isSilent := cluster.OutcomeOf(err) == history.Unknown || ctx.Err() != nil
		switch {
		case err == nil:
			s.likelyLeader.Store(&at.ID)
		case isSilent: // or a paused node would hold up every operation
			s.likelyLeader.Store(next)
		case errors.Is(err, cluster.ErrNotLeader) || isUnreachable(err):
			continue
		case s.d.Program != nil && f != history.CAS:
			// A program says "fail" also for a node that is down, which would then end every search. A compare-and-set
			// often fails on the leader, so it is no reason to look elsewhere.
			s.likelyLeader.Store(next)
		}
		return out, err
	}

	cluster.NoteRedirect(ctx, first.ID)
	return history.Output{}, refusal
}

// leaderCandidates returns the other nodes of n's role, in a ring that begins at the likely leader.
func (s *System) leaderCandidates(n history.NodeID) (others []cluster.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()

	ids := slices.Sorted(maps.Keys(s.nodes))
	if likely := s.likelyLeader.Load(); likely != nil {
		start, _ := slices.BinarySearch(ids, *likely)
		ids = slices.Concat(ids[start:], ids[:start])
	}

	role := s.d.ForNode(n)
	for _, id := range ids {
		if id != n && role.Includes(id) {
			others = append(others, s.nodes[id])
		}
	}
	return others
}

// isUnreachable reports whether an operation failed because its connection could not be made or used.
func isUnreachable(err error) bool {
	_, isNetworkError := errors.AsType[*net.OpError](err)
	return isNetworkError && errors.Is(err, cluster.ErrNoEffect)
}
