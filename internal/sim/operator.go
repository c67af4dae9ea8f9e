package sim

import (
	"cmp"
	"fmt"

	"senkei/history"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// operator simulates a careless administrator, who sends requests at bad moments. The fault schedule never does
// that: it waits for a ready leader before it asks for a transfer or a membership change (see World.pollLeader).
//
// At random times, the operator picks any server and does some of the following:
//   - It asks for a leadership transfer.
//   - It asks for a configuration change that leaves the set of members as it is.
//   - It sends a request that is just within or just beyond one of the node's limits.
//   - It tells the server, for a short while, that a peer runs an older version.
type operator struct {
	w      *World
	rounds uint64
}

// nonMemberID is the name of a server that never was a member.
const nonMemberID raft.ID = "stranger"

// run performs one to three actions, and schedules its own next call. All the actions go to the same server, so that
// they interact.
func (o *operator) run() {
	w := o.w
	if w.availability.settled {
		return
	}
	o.rounds++
	d := rng(draw(w.seed, drawCareless, 0, 0, o.rounds))
	w.Call(w.now+d.between(0, 2*w.opts.Visitors.Operator), o.run)
	s := w.currentLeader()
	if s == nil || d.chance(3000) {
		s = w.slots[d.below(len(w.slots))].server
	}
	for n := 1 + d.below(3); n > 0 && s.process != nil; n-- {
		switch d.below(6) {
		case 0:
			o.transfer(s, &d)
		case 1, 2:
			o.requestOddChange(s, &d)
		case 3:
			o.downgrade(s, &d)
		default:
			o.tryLimit(s, &d)
		}
	}
}

// report records an action that can disturb the cluster. The action appears in the history as a fault of zero duration.
// Its targets are the two servers, of which the second may not exist.
func (o *operator) report(s *server, other raft.ID, format string) {
	targets := []history.NodeID{s.slot.node}
	if n := o.w.nodeOf(other); n != "" && n != s.slot.node {
		targets = append(targets, n)
	}
	o.w.beginFault(kindOperator, fmt.Sprintf(format, s.id, cmp.Or(other, "any server")), targets...)()
}

func (o *operator) transfer(s *server, d *rng) {
	anyone := o.w.servers[d.below(len(o.w.servers))].id
	to := []raft.ID{raft.None, raft.None, anyone, anyone, s.id, nonMemberID}[d.below(6)]
	o.report(s, to, "%s is asked to hand over to %s")
	o.w.deliverRequest(s, o.w.wrapRequest(replica.Request{
		Transfer: &replica.Transfer{To: to}, Forward: d.chance(5000),
	}), func(reply) {})
}

// requestOddChange tests the edge cases of membership changes, without adding or removing a server. It asks s
// to do one of the following:
//   - remove a server that is not a member;
//   - remove the only member, which s must refuse;
//   - add an existing member again, with a new address.
func (o *operator) requestOddChange(s *server, d *rng) {
	r := replica.Request{
		Change: &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: nonMemberID}}, Forward: true,
	}
	switch members := s.status.Configuration.Servers; {
	case d.chance(5000):
	case len(o.w.slots) == 1:
		r.Change.Server.ID = s.id
	case s.status.Role == raft.Leader && !o.w.Changing():
		// Add an existing member again, with a new address. Only a leader is sent this request. A follower would
		// forward it, and it could then arrive late and bring back a member that a fault has since removed.
		member := raft.Server{ID: members[d.below(len(members))].ID, Addr: fmt.Sprintf("moved:%d", o.rounds)}
		r = replica.Request{Change: &raft.Change{Kind: raft.AddServer, Server: member}}
		o.report(s, member.ID, "%s is asked to give %s another address")
	}
	o.w.deliverRequest(s, o.w.wrapRequest(r), func(reply) {})
}

// downgrade exercises the code for rolling upgrades. It tells server s that a random peer runs an older version,
// which does not support leases. Up to three election timeouts later, a second notice tells s that the peer runs
// the newest version again.
func (o *operator) downgrade(s *server, d *rng) {
	w, life := o.w, s.epoch
	other := w.servers[d.below(len(w.servers))].id
	tell := func(g kv.Generation) {
		if s.epoch == life {
			w.enqueueInput(s, input{kind: inputRequest, request: replica.Knows{Server: other, Commands: g}})
		}
	}
	o.report(s, other, "%s hears that %s runs an older version")
	tell(kv.BeforeLeases)
	w.Call(w.now+d.between(0, 3*w.opts.Replica.ElectionTimeout), func() { tell(kv.Newest) })
}

// tryLimit tests one of the node's limits on requests. It sends s a request that is either just within that
// limit or just beyond it.
func (o *operator) tryLimit(s *server, d *rng) {
	over := d.below(2)
	r := boundaryRequests[d.below(len(boundaryRequests))](over)
	r.Forward = true
	o.w.deliverRequest(s, &referenceRequest{
		program: o.w.program.(*referenceProgram), request: r, malformed: over == 1,
	}, func(reply) {})
}
