package loop

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// pollState holds what the injector remembers from earlier polls of the nodes' status.
//
// A step of a fault schedule can wait for an event in the cluster, such as the election of a new leader. The
// method Injector.Answered detects these events by comparing each new poll with the pollState.
type pollState struct {
	term      uint64                    // the highest term in which a leader was seen
	committed uint64                    // the leader's commit index at the last poll
	behind    map[history.NodeID]bool   // nodes that did not answer, or had committed less than the leader
	last      map[history.NodeID]uint64 // the end of each node's log, when it last answered
}

// NeedsStatus reports whether any step of the schedule is triggered by an event that only status polls
// reveal, such as nemesis.NewLeader. If so, the caller must poll the nodes regularly from the start of the
// run, and pass the results to Answered.
func (inj *Injector) NeedsStatus() bool {
	return inj.faults.anyStep((*step).NeedsStatus)
}

// Answered processes the result of one status poll: the status of each node that answered. It detects the
// events of the nodes, such as nemesis.NewLeader, and notifies the steps that wait for them.
//
// A poll in which no node claims to lead is ignored.
func (inj *Injector) Answered(all []cluster.Status, now time.Duration) {
	var leader cluster.Status
	for _, s := range all {
		if s.IsLeader && s.Term > leader.Term {
			leader = s
		}
	}
	if !leader.IsLeader {
		return
	}
	for _, n := range inj.cluster.Nodes() {
		i := slices.IndexFunc(all, func(s cluster.Status) bool { return s.Node == n })
		behind := i < 0 || all[i].Commit < inj.nodes.committed
		if inj.nodes.behind[n] && !behind && all[i].Commit > 0 {
			inj.Happened(nemesis.CaughtUp, now)
		}
		inj.nodes.behind[n] = behind
	}
	inj.nodes.committed = leader.Commit
	if leader.Last > leader.Commit {
		inj.Happened(nemesis.Uncommitted, now)
	}
	if leader.Term > inj.nodes.term {
		if inj.nodes.term > 0 {
			inj.Happened(nemesis.NewLeader, now)
		}
		inj.nodes.term = leader.Term
	}
	inj.watchFollowers(all, leader, now)
}

// watchFollowers detects the events [nemesis.Rejoined] and [nemesis.Compacted] in a poll that has a leader.
func (inj *Injector) watchFollowers(all []cluster.Status, leader cluster.Status, now time.Duration) {
	following := inj.Crashed()
	for _, s := range all {
		inj.nodes.last[s.Node] = s.Last
		if s.Leader == leader.Node {
			following = append(following, s.Node)
		}
	}

	haveRejoined := true
	for _, n := range cluster.RolesOf(inj.cluster).LeaderNodes() {
		if slices.Contains(following, n) {
			continue
		}
		haveRejoined = false
		if inj.nodes.last[n]+1 < leader.First {
			inj.faults.notify(nemesis.Compacted, now)
		}
	}
	if haveRejoined {
		inj.faults.notify(nemesis.Rejoined, now)
	}
}
