package cluster

import (
	"context"

	"senkei/history"
)

// MaintenanceRequest asks for an operator's task on one node, such as a compaction.
type MaintenanceRequest struct {
	Name   string
	Target history.NodeID
	Undo   bool // reverse the task, as by adding a removed member again
}

// Maintainable is an optional interface of a System that has maintenance requests.
type Maintainable interface {
	// Maintain sends r to the cluster of the given nodes. It returns an error if the store did not get the request, or
	// refused it. A task whose answer is lost counts as done, because a fault may have been aimed into it. An undo
	// must be acknowledged.
	Maintain(ctx context.Context, r MaintenanceRequest, nodes []Node) error
}

// Maintainer is an optional interface of a Cluster. It sends the requests of a [Maintainable] system.
type Maintainer interface {
	// Maintain sends the requests at the same time.
	Maintain(ctx context.Context, requests ...MaintenanceRequest) error
}
