package cluster

import (
	"context"
	"regexp"

	"senkei/history"
)

// This file defines the optional interfaces of a Cluster that let a fault wait for something that a node does.

// Watch waits for the first node to do something. It counts only what the nodes do after its creation, but that includes
// the nodes that start later.
type Watch interface {
	// Wait blocks until a node has done it, and returns that node. It fails once ctx ends or the watch is closed.
	Wait(ctx context.Context) (history.NodeID, error)
	// Close ends the watch. It does not block, and may be called during Wait.
	Close()
}

// LogWatcher watches the logs of all nodes for a line that matches a pattern. WatchLogs does not wait for the nodes, so
// the event loop may call it.
type LogWatcher interface {
	WatchLogs(pattern *regexp.Regexp) (Watch, error)
}

// Trapper holds goroutines inside a function of the nodes' programs. It sees a function only at its operations: taking a
// lock, using a channel, starting a goroutine and making a system call, also in the functions that it calls.
type Trapper interface {
	// WatchFunction watches for the first node that is about to make its count-th operation in the function. From then
	// on, until the watch is closed, that node's goroutines stop before each such operation. WatchFunction does not wait
	// for the nodes, so the event loop may call it.
	WatchFunction(function string, count int) (Watch, error)
	// StallFunction stops every goroutine of the nodes that is about to make an operation in the function. The stall
	// stays in force when a node restarts.
	StallFunction(ctx context.Context, function string, nodes ...history.NodeID) error
	// ResumeFunction ends that stall. It ignores nodes that have none, so it is safe to repeat.
	ResumeFunction(ctx context.Context, function string, nodes ...history.NodeID) error
	// FunctionStall reports whether node n has that stall, and whether the stall has stopped a goroutine yet.
	FunctionStall(n history.NodeID, function string) (inForce, reached bool)
}
