package cluster

import (
	"context"
	"errors"

	"senkei/history"
)

// MaintenanceRequest asks for an operator's task on one node, such as a compaction.
type MaintenanceRequest struct {
	Name   string
	Target history.NodeID
	Undo   bool // reverse the task, as by adding a removed member again
}

// ErrUnanswered means that a maintenance request was sent, but no answer came. The store may have carried it out. A run
// goes on as if it had, because a fault may have been aimed into the task.
var ErrUnanswered = errors.New("the request was not answered")

// Maintainable is an optional interface of a System that has maintenance requests.
type Maintainable interface {
	// Maintain sends r to the cluster of the given nodes. It returns an error if the store did not get the request, or
	// refused it. If the answer to a task is lost, the error is [ErrUnanswered]. An undo must be acknowledged.
	Maintain(ctx context.Context, r MaintenanceRequest, nodes []Node) error
}

// Maintainer is an optional interface of a Cluster. It sends the requests of a [Maintainable] system.
type Maintainer interface {
	// Maintain sends the requests at the same time. It returns [ErrUnanswered] only if that is true of them all.
	Maintain(ctx context.Context, requests ...MaintenanceRequest) error
}
