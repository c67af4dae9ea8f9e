package replica

import (
	"slices"
	"time"

	"senkei/node/raft"
)

// This file guards membership changes against an operator's mistakes. Raft is safe without these guards, but one wrong
// change can stop a cluster for good: a configuration takes effect at once, and only its own majority can undo it.
//
// So before the leader removes or moves a voter, it holds a roll call: it begins a round of heartbeats, and waits until
// a majority of the new configuration has answered. Earlier answers do not count, because a member may have died a
// moment ago, and a new leader has not heard from every member yet.

// rollCall is the round of heartbeats that a membership change waits for.
type rollCall struct {
	term, round uint64
	until       time.Duration // when the leader stops waiting, and refuses the change
}

// submitChange submits a membership change, after a roll call if it needs one. This server must be the leader.
func (r *Replica) submitChange(req *request) {
	if r.joinsUnderTakenID(*req.change) {
		r.finish(req, Reply{Err: &Error{Code: AlreadyMember, Definite: true}})
		return
	}

	nextRound := r.raft.Round() + 1
	if len(r.raft.MissingVoters(*req.change, nextRound)) == 0 {
		r.submit(req)
		return
	}

	// A read begins the round. No request has the key 0, so nobody gets the read's result.
	r.raft.Read(0, false)

	// Leave time for a refusal to reach a follower that forwarded the request.
	wait := min(r.cfg.ElectionTimeout, (req.deadline-r.now)/2)
	req.stage = callingRoll
	req.rollCall = &rollCall{term: r.raft.Term(), round: nextRound, until: r.now + wait}
	r.rollCalls = append(r.rollCalls, req)
}

// joinsUnderTakenID reports whether a change that is meant for a new server would move a member.
func (r *Replica) joinsUnderTakenID(change raft.Change) bool {
	c, _ := r.raft.Configuration()
	held, member := c.Find(change.Server.ID)
	joins := change.Kind == raft.AddServer && change.Server.Learner
	return joins && member && held.Addr != change.Server.Addr
}

// endRollCalls submits each change that enough voters have answered for, and refuses each that has waited too long.
func (r *Replica) endRollCalls() {
	for _, req := range r.rollCalls {
		if !r.isCallingRoll(req) {
			continue
		}

		missing := r.raft.MissingVoters(*req.change, req.rollCall.round)
		switch {
		case len(missing) == 0:
			r.open.detach(req)
			r.submit(req)
		case r.now >= req.rollCall.until:
			refusal := &Error{Code: NoLiveMajority, Definite: true}
			r.finish(req, Reply{Err: refusal, Configuration: raft.NewConfiguration(missing...)})
		}
	}

	r.rollCalls = slices.DeleteFunc(r.rollCalls, func(req *request) bool { return !r.isCallingRoll(req) })
}

// isCallingRoll reports whether a request still waits for its roll call. A roll call ends with the leadership, and
// followLeadership then starts the request again.
func (r *Replica) isCallingRoll(req *request) bool {
	stillLeads := r.raft.Role() == raft.Leader && r.raft.Term() == req.rollCall.term
	return stillLeads && r.open.holds(req) && req.stage == callingRoll
}
