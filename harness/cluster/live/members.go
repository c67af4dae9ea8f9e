package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file removes members, and finds out whether a change is complete. join.go adds them again.
//
//	voting --> leaving --> removed --> stopped --> installed --> voting
//	                          |                                    ^
//	                          +------ if it keeps running ---------+
//
// A node never goes back. Once a removal may have reached the leader's log, it can be committed at any later time. So
// even the healing of a removal that failed first completes it.

// memberStage says how far a node has got on its way out of the cluster and back. The code compares stages.
type memberStage uint8

const (
	voting    memberStage = iota
	leaving               // a request to remove it may take effect
	removed               // its removal is committed
	stopped               // all voters know of its removal, and its processes are gone for good
	installed             // it has an empty disk, and is joining as a new server
)

// memberState holds the progress of one node. Only the fault that occupies the node touches its requests.
type memberState struct {
	// These are guarded by memberLog.mu, because changes of other nodes read them.
	stage               memberStage
	hasUncertainRemoval bool // a request to remove the node has had an unknown outcome

	remove, add, promote repeatedRequest
}

// memberLog holds the progress of all nodes.
type memberLog struct {
	states          map[history.NodeID]*memberState // has every node from the start
	leaderSightings atomic.Int64                    // how many polls have found a leader

	retiring sync.Mutex // held while removed nodes are stopped, so that none of them begins to join meanwhile

	mu      sync.Mutex
	changes int
}

func (l *memberLog) stage(n history.NodeID) memberStage {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.states[n].stage
}

// nodesAt returns the nodes that are at a stage.
func (l *memberLog) nodesAt(stage memberStage) []history.NodeID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.states)), func(n history.NodeID) bool { return l.stage(n) != stage })
}

// advance moves node n to a stage, and counts the change of the members that this completes.
func (l *memberLog) advance(n history.NodeID, to memberStage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if to != l.states[n].stage && (to == removed || to == voting) {
		l.changes++
	}
	l.states[n].stage = to
}

// ChangeCount implements [cluster.MemberReporter].
func (l *memberLog) ChangeCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changes
}

// UnsettledNodes implements [cluster.MemberReporter].
func (l *memberLog) UnsettledNodes() []history.NodeID {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.states)), func(n history.NodeID) bool {
		return l.states[n].stage == voting && !l.states[n].hasUncertainRemoval
	})
}

// noteRemoval records the result of a request to remove node n.
func (l *memberLog) noteRemoval(n history.NodeID, result error) {
	if errors.Is(result, cluster.ErrNoEffect) {
		return
	}
	l.advance(n, leaving)

	l.mu.Lock()
	defer l.mu.Unlock()
	if result != nil {
		l.states[n].hasUncertainRemoval = true
	}
}

// members wraps a cluster to add membership changes.
type members struct {
	observer
	*memberLog
	sys    cluster.Membership
	lister cluster.MemberLister // nil if the status lists the members, and tells whether they are committed

	order     cluster.JoinOrder
	installer Installer // nil if removed nodes keep running
}

var (
	_ cluster.Members        = members{}
	_ cluster.MemberReporter = members{}
)

func newMembers(o observer, sys cluster.Membership) members {
	log := &memberLog{states: map[history.NodeID]*memberState{}}
	for n := range o.shell.addrs {
		log.states[n] = &memberState{}
	}

	m := members{observer: o, memberLog: log, sys: sys, order: cluster.JoinOrderOf(o.shell.sys)}
	m.lister, _ = cluster.SystemAs[cluster.MemberLister](o.shell.sys)
	if m.order != cluster.KeepsRunning {
		m.installer, _ = cluster.As[Installer](o.Cluster) // without one, the runtime does not offer the capability
	}
	return m
}

// Remove removes the nodes from the cluster, one after the other.
func (m members) Remove(ctx context.Context, nodes ...history.NodeID) error {
	return m.shell.forEachNode(nodes, func(n history.NodeID) error {
		if m.stage(n) >= removed {
			return nil
		}
		return m.remove(ctx, n)
	})
}

// remove asks for the removal of node n until that is committed.
func (m members) remove(ctx context.Context, n history.NodeID) error {
	if m.installer != nil { // such a store's nodes often exit once they are removed
		m.installer.Excuse(n, true)
	}

	request := &m.states[n].remove
	var transfer repeatedRequest
	err := Poll(ctx, m.shell.changeTimeout(), changePollInterval, func(ctx context.Context) error {
		v, err := m.look(ctx)
		if err != nil {
			return err
		}

		_, isListed := findMember(v.leader.Members, n)
		if !isListed && m.isCommitted(ctx, v, n, request) {
			return nil
		}
		successors := slices.DeleteFunc(votersOf(v.leader.Members), func(o history.NodeID) bool { return o == n })
		if len(successors) == 0 {
			return errors.New("it is the only voter")
		}

		leader := v.leader.Node
		err = request.send(leader, func() error {
			err := m.sys.RemoveMember(ctx, m.shell.at(leader), n)
			m.noteRemoval(n, err)
			return err
		})

		// Some leaders refuse to remove themselves. The refusal is the error to report, whatever the transfer does.
		sys, lacks := leaderTransferOf(m.shell.sys)
		if leader == n && lacks == nil && errors.Is(err, cluster.ErrNoEffect) {
			_ = transfer.send(leader, func() error { return sys.Transfer(ctx, m.shell.at(leader), successors[0]) })
		}
		return err
	})
	if err == nil {
		m.advance(n, removed)
	}
	return err
}

// memberView holds the answers of one poll.
type memberView struct {
	leader   cluster.Status // with its members
	statuses []cluster.Status
}

// LeaderStatus implements [cluster.MemberReporter].
func (m members) LeaderStatus(ctx context.Context) (cluster.Status, error) {
	v, err := m.ask(ctx)
	return v.leader, err
}

// VotersMin implements [cluster.MemberReporter].
func (m members) VotersMin() int {
	if m.lister == nil {
		return 0
	}
	return m.lister.VotersMin()
}

// ask polls the nodes, and gets the members from the leader.
func (m members) ask(ctx context.Context) (v memberView, err error) {
	v.statuses = m.statuses(ctx)

	// A removed leader may never learn that it was replaced.
	v.leader, err = pickLeader(slices.DeleteFunc(slices.Clone(v.statuses), func(s cluster.Status) bool {
		return m.stage(s.Node) == removed && s.IsLeader && !m.hasFollower(s.Node, v.statuses)
	}))
	if err != nil {
		return v, err
	}
	m.leaderSightings.Add(1)
	if m.lister == nil {
		return v, nil
	}

	v.leader.Members, err = m.lister.ListMembers(ctx, m.shell.at(v.leader.Node))
	if err != nil {
		return v, fmt.Errorf("ask %s for the members: %w", v.leader.Node, err)
	}
	return v, nil
}

// hasFollower reports whether a node that has not been removed names n as its leader.
func (m members) hasFollower(n history.NodeID, all []cluster.Status) bool {
	return slices.ContainsFunc(all, func(s cluster.Status) bool { return s.Leader == n && m.stage(s.Node) < removed })
}

// look is like ask, but fails if the leader is known to be in the middle of a change.
func (m members) look(ctx context.Context) (memberView, error) {
	v, err := m.ask(ctx)
	if err == nil && v.leader.Commit < v.leader.Configuration {
		err = errors.New("the leader's configuration is not committed yet")
	}
	return v, err
}

// isCommitted reports whether the place of node n in the leader's list is there to stay. A leader that is cut off may
// list a change that it will never commit. So the request for that change must have been acknowledged, or else all voters
// must agree. Only a removal is followed by a wipe, so only that needs an answer from each of them.
func (m members) isCommitted(ctx context.Context, v memberView, n history.NodeID, request *repeatedRequest) bool {
	_, isAddition := findMember(v.leader.Members, n)
	return m.lister == nil || request.wasAccepted() || m.checkAgreement(ctx, v, n, isAddition) == nil
}

// checkAgreement returns nil if every voter follows the leader, and lists node n as the leader does. If mayRefuse is set,
// it is enough for a follower to refuse the question, as it does in a store where only the leader tells.
func (m members) checkAgreement(ctx context.Context, v memberView, n history.NodeID, mayRefuse bool) error {
	want, _ := findMember(v.leader.Members, n)
	return SideBySide(votersOf(v.leader.Members), func(voter history.NodeID) error {
		i := slices.IndexFunc(v.statuses, func(s cluster.Status) bool { return s.Node == voter })
		switch {
		case voter == v.leader.Node:
			return nil
		case i < 0 || v.statuses[i].Leader != v.leader.Node:
			return fmt.Errorf("%s does not follow the leader %s", voter, v.leader.Node)
		}

		listed, err := v.statuses[i].Members, error(nil)
		if m.lister != nil {
			listed, err = m.lister.ListMembers(ctx, m.shell.at(voter))
		}
		got, _ := findMember(listed, n)
		switch {
		case mayRefuse && errors.Is(err, cluster.ErrNotLeader):
			return nil
		case err != nil:
			return fmt.Errorf("ask %s for the members: %w", voter, err)
		case got != want:
			return fmt.Errorf("%s has not learned of the change yet", voter)
		}
		return nil
	})
}

// checkAllVote returns nil if one of the nodes lists them all as voters.
func checkAllVote(ctx context.Context, lister cluster.MemberLister, nodes []cluster.Node) error {
	var cause error
	for _, at := range nodes {
		listed, err := lister.ListMembers(ctx, at)
		voters := votersOf(listed)
		missing := slices.IndexFunc(nodes, func(n cluster.Node) bool { return !slices.Contains(voters, n.ID) })
		switch {
		case err == nil && missing < 0:
			return nil
		case err == nil:
			cause = fmt.Errorf("%s does not list %s as a voter", at.ID, nodes[missing].ID)
		case cause == nil || errors.Is(cause, cluster.ErrNotLeader):
			cause = fmt.Errorf("ask %s for the members: %w", at.ID, err)
		}
	}
	return cause
}

func findMember(all []cluster.Member, n history.NodeID) (cluster.Member, bool) {
	for _, m := range all {
		if m.Node == n {
			return m, true
		}
	}
	return cluster.Member{}, false
}

func votersOf(all []cluster.Member) (voters []history.NodeID) {
	for _, m := range all {
		if m.Voter {
			voters = append(voters, m.Node)
		}
	}
	return voters
}
