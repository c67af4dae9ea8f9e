package cluster

import (
	"context"

	"senkei/history"
)

// RepeatingClient is a [Client] that can send a command twice, because its store promises to apply it once.
type RepeatingClient interface {
	// InvokeOrRepeat is like Invoke. But if the client's own node is slow, or leaves the outcome unknown, it repeats the
	// command at the fallback node, and calls [NoteRedirect].
	InvokeOrRepeat(ctx context.Context, in history.Input, fallback Node) (history.Output, error)
}

// Deduplicator is implemented by a [System] whose clients are all a [RepeatingClient].
type Deduplicator interface{ DeduplicatesCommands() }

// Repeater is an optional interface of a [Cluster]. It must be used from the goroutine that calls Invoke.
type Repeater interface {
	// CanRepeat reports whether the system is a [Deduplicator].
	CanRepeat() bool
	// SetFallback lets the next operation of process p be repeated at node n.
	SetFallback(p history.Process, n history.NodeID)
}

// RepeaterOf returns the Repeater of c, or nil if its clients cannot repeat commands.
func RepeaterOf(c Cluster) Repeater {
	r, err := As[Repeater](c)
	if err != nil || !r.CanRepeat() {
		return nil
	}
	return r
}
