package cluster

import (
	"context"

	"senkei/history"
)

// This file holds the optional interfaces through which faults change a cluster's members and its leader.

// Membership is an optional interface of a System that can add and remove members while it runs. The "at"
// argument of each method is the node that receives the request. It must be the leader, because other nodes
// refuse membership changes.
//
// After an error that does not wrap [ErrNoEffect], the change may still take effect.
type Membership interface {
	// AddMember adds node n to the cluster. peer holds the addresses at which the other nodes reach n. The
	// new node becomes a voter once it has caught up, and LeaderView.Status then lists it as a voter.
	AddMember(ctx context.Context, at Node, n history.NodeID, peer Ports) error
	RemoveMember(ctx context.Context, at Node, n history.NodeID) error
}

// MemberLister is an optional interface of a [Membership] whose Status lists no members.
type MemberLister interface {
	// ListMembers returns the members that a node knows, which may include a change that is not committed. If the node
	// refuses to tell, the error wraps [ErrNotLeader].
	ListMembers(ctx context.Context, at Node) ([]Member, error)
	// VotersMin returns the fewest voters that removals may leave, or 0 if the store sets no limit.
	VotersMin() int
}

// Promoter is an optional interface of a [Membership] whose learners do not become voters by themselves.
type Promoter interface {
	// PromoteMember asks the leader to make the learner n a voter.
	PromoteMember(ctx context.Context, at Node, n history.NodeID) error
}

// Joiner is an optional interface of a [Membership] whose removed members may have to return as new servers.
type Joiner interface {
	JoinOrder() JoinOrder
	// BeginJoin is called once node n has been stopped for good, before its successor is added or started.
	BeginJoin(n history.NodeID)
}

// JoinOrder says how a removed member returns. The values are the words that descriptions use.
type JoinOrder string

const (
	// KeepsRunning means that the node keeps its processes and its data.
	KeepsRunning JoinOrder = ""
	// StartThenAdd means that the node starts with an empty disk, and is then added.
	StartThenAdd JoinOrder = "start-then-add"
	// AddThenStart means that the node is added, and then starts with an empty disk.
	AddThenStart JoinOrder = "add-then-start"
)

// JoinOrderOf returns how the removed members of sys return.
func JoinOrderOf(sys System) JoinOrder {
	joiner, err := SystemAs[Joiner](sys)
	if err != nil {
		return KeepsRunning
	}
	return joiner.JoinOrder()
}

// LeaderTransfer is an optional interface of a System whose leader can hand its leadership to another node.
type LeaderTransfer interface {
	Transfer(ctx context.Context, leader Node, to history.NodeID) error
}

// Restricted is an optional interface of a System that has the methods of [Membership] and [LeaderTransfer], but whose
// settings decide whether they work.
type Restricted interface {
	// Lacks returns the reason why the system cannot provide [CanChangeMembers] or [CanTransfer], or nil if it can.
	Lacks(can Capability) error
}

// Members changes the cluster's membership, one node at a time. Both methods return once the new
// configuration is committed. They ignore nodes that are already in the requested state, so they are safe to
// repeat.
type Members interface {
	Remove(ctx context.Context, nodes ...history.NodeID) error
	// Add returns once the nodes are voters.
	Add(ctx context.Context, nodes ...history.NodeID) error
}

// MemberReporter is an optional interface of a Cluster that changes its members by requests, which may go unanswered.
type MemberReporter interface {
	// LeaderStatus returns the status of the leader, including its members.
	LeaderStatus(ctx context.Context) (Status, error)
	// VotersMin is as in [MemberLister].
	VotersMin() int
	// ChangeCount returns how many removals and additions have been completed.
	ChangeCount() int
	// UnsettledNodes returns the nodes that may be out of the cluster at our request. Either they have not been added
	// again, or a removal whose outcome is unknown may still arrive after their addition.
	UnsettledNodes() []history.NodeID
}

// Leadership lets the harness choose the leader. A call to Transfer blocks until the chosen node is the
// leader.
type Leadership interface {
	Transfer(ctx context.Context, to history.NodeID) error
}
