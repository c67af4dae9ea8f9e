package cluster

import (
	"context"

	"senkei/history"
)

// ReplicaState identifies the state of one replica. Two replicas with the same Index must have the same Hash.
type ReplicaState struct {
	Index uint64 // of the last log entry that the state reflects
	Hash  string
}

// ReplicaView is an optional interface of a System whose nodes can report their state. The replicas are the nodes that
// serve clients.
type ReplicaView interface {
	// HasReplicaState reports whether ReplicaState can be called.
	HasReplicaState() bool
	// ReplicaState returns an error that wraps errors.ErrUnsupported if the node is well, but its state cannot be
	// compared.
	ReplicaState(ctx context.Context, at Node) (ReplicaState, error)
}

// ReplicaReader is an optional interface of a Cluster. It asks one node for its state, if the system has a
// [ReplicaView].
type ReplicaReader interface {
	ReplicaState(ctx context.Context, n history.NodeID) (ReplicaState, error)
}
