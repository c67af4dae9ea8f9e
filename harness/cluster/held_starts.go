package cluster

import (
	"errors"
	"time"

	"senkei/history"
	"senkei/internal/base/errmark"
)

// ErrHeldBack means that [Killer.Restart] has not started a node, because a role that it needs stayed out of its reach;
// see [Role.After]. It wraps [ErrSilent], since the node is as little to blame as one that waits for its peers.
var ErrHeldBack = errmark.Mark(errors.New("it was not started"), ErrSilent)

// HeldStart is a restart that was disturbed because the node could not reach a role that it needs. The node was down
// from From to To on the run's clock, although its own fault had ended.
//
// It is stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type HeldStart struct {
	Node history.NodeID `json:"node"`
	From time.Duration  `json:"from"`
	To   time.Duration  `json:"to"`
	// Exits counts the times that the role went away while the node was starting, and the node then exited.
	Exits int `json:"exits,omitempty"`
}

// StartHolder is an optional interface of a Cluster whose restarts heed [Role.After].
type StartHolder interface {
	// HeldStarts returns the disturbed restarts so far. One that still waits lasts until now.
	HeldStarts() []HeldStart
}
