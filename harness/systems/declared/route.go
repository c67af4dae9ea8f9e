package declared

import (
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file chooses the node that a client asks, if clients ask the leader. For a store that names its leader only by
// refusing, see not_leader.go.
//
// A client looks for the leader again after each operation that does not succeed. But the clients of a node that has
// served as the leader stay with it while it is merely silent. Otherwise a paused leader would wake up with no request
// to answer, and its stale reads would never show.
//
// Clients also return to their own node as soon as a poll shows that it leads. An old leader may go on serving without
// any error, and a second leader would then never be asked.

// route chooses the node for the operations of one client.
type route struct {
	s      *System
	at     cluster.Node // the client's own node
	leader cluster.Node // cached leader, if clients send their requests to the leader
}

// askFunc performs an operation on one node.
type askFunc func(at cluster.Node) (history.Output, error)

// invoke performs an operation of type f by calling ask for the right node.
func (r *route) invoke(ctx context.Context, f history.Func, ask askFunc) (history.Output, error) {
	at, err := r.target(ctx, f)
	if err != nil {
		return history.Output{}, err
	}

	out, err := ask(at)
	if f == history.Follow { // a watch belongs to its node, and says nothing about the leader
		return out, err
	}
	r.noteOutcome(ctx, err)

	if errors.Is(err, cluster.ErrNotLeader) {
		return r.s.askOtherNodes(ctx, f, at, err, ask)
	}
	if err == nil && !f.IsRead() {
		r.s.likelyLeader.Store(&at.ID)
	}
	return out, err
}

// target returns the node to ask for f: the client's own node, or the leader.
func (r *route) target(ctx context.Context, f history.Func) (cluster.Node, error) {
	if !r.s.d.AsksLeader() {
		return r.at, nil
	}
	mayMove := r.leader.ID == "" || f != history.Release // a lock may belong to the connection that took it
	if _, leads := r.s.incumbents.Load(r.at.ID); leads && mayMove {
		r.leader = r.at
	}
	if r.leader.ID == "" {
		id, err := r.s.Leader(ctx, r.at)
		if err != nil {
			return cluster.Node{}, noLeaderError(err)
		}
		r.leader = r.s.Node(id)
	}
	if r.leader.ID != r.at.ID {
		cluster.NoteRedirect(ctx, r.leader.ID)
	}
	return r.leader, nil
}

// noLeaderError returns the error of an operation that was not sent, because the search for the leader ended with cause.
func noLeaderError(cause error) error {
	err := protocol.MarkNoEffect(fmt.Errorf("nobody knows the leader: %w", cause))

	// If we did not understand the answer, the store may well have a leader, so this is no evidence of an outage.
	if _, isUnclear := errors.AsType[*protocol.UnclearError](cause); isUnclear || protocol.IsProtocolError(cause) {
		return fmt.Errorf("%w: %w", cluster.ErrNotAsked, err)
	}
	return err
}

// noteOutcome updates what is known of the leader after an operation, which ran with ctx and ended with err.
func (r *route) noteOutcome(ctx context.Context, err error) {
	if r.leader.ID == r.at.ID {
		// A connection's deadline can pass just before ctx notices.
		deadline, hasDeadline := ctx.Deadline()
		timedOut := hasDeadline && !time.Now().Before(deadline)
		if err == nil {
			r.s.incumbents.Store(r.at.ID, true)
		} else if !timedOut {
			r.s.incumbents.Delete(r.at.ID)
		}
	}
	if err != nil {
		r.leader = cluster.Node{}
	}
}
