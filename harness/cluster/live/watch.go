package live

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"senkei/harness/cluster"
	"senkei/history"
)

// Watch is a [cluster.Watch] that is made of several waits, each for one node or one of its programs. The first wait to
// end decides it.
type Watch struct {
	waits    []nodeWait
	cleanups []func()

	closed    chan struct{}
	closeOnce sync.Once
}

var _ cluster.Watch = (*Watch)(nil)

type nodeWait struct {
	node history.NodeID
	wait func(context.Context) error
}

var errWatchClosed = errors.New("the watch was closed")

// NewWatch returns a watch without waits.
func NewWatch() *Watch { return &Watch{closed: make(chan struct{})} }

// Add adds a wait for node n. The function must return nil once the node has done what is watched for, and an error if its
// context ends first. Close calls cleanup, unless that is nil.
func (w *Watch) Add(n history.NodeID, wait func(context.Context) error, cleanup func()) {
	w.waits = append(w.waits, nodeWait{n, wait})
	if cleanup != nil {
		w.cleanups = append(w.cleanups, cleanup)
	}
}

// Wait implements [cluster.Watch].
func (w *Watch) Wait(ctx context.Context) (history.NodeID, error) {
	type result struct {
		node history.NodeID
		err  error
	}
	results := make(chan result, len(w.waits))

	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, each := range w.waits {
		waiting.Go(func() { results <- result{each.node, each.wait(ctx)} })
	}

	select {
	case first := <-results:
		if first.err != nil {
			return "", fmt.Errorf("watch %s: %w", first.node, first.err)
		}
		return first.node, nil
	case <-w.closed:
		return "", errWatchClosed
	}
}

// Close implements [cluster.Watch].
func (w *Watch) Close() {
	w.closeOnce.Do(func() {
		close(w.closed)
		for _, cleanup := range w.cleanups {
			cleanup()
		}
	})
}
