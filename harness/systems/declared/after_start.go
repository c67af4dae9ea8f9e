package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// This file repeats steps of form after each later start of a node. They are a part of its readiness check, because a
// node that is still sealed serves nobody.

var _ traits.StartObserver = (*System)(nil)

// startLog tracks the nodes that are owed such steps.
type startLog struct {
	mu      sync.Mutex
	pending map[history.NodeID]*pendingStart
	held    map[history.NodeID]bool // the steps must wait until the node has been added to the cluster
}

// pendingStart is the progress of the steps after one start.
type pendingStart struct {
	mu   sync.Mutex // held while steps are sent, because a probe may check the node at the same time
	done int        // the number of steps that have succeeded
}

func (l *startLog) hold(n history.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[n] = true
}

func (l *startLog) release(n history.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.held, n)
}

// due returns the latest start of node n, or nil if no step may be sent for it.
func (l *startLog) due(n history.NodeID) *pendingStart {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held[n] {
		return nil
	}
	return l.pending[n]
}

// NoteStart implements [traits.StartObserver]. It ignores a node's first start, after which Form sends all steps.
func (s *System) NoteStart(n history.NodeID) {
	if !s.isFormed.Load() {
		return
	}
	s.starts.mu.Lock()
	defer s.starts.mu.Unlock()
	s.starts.pending[n] = &pendingStart{}
}

// finishStart sends the steps that a node is owed since its latest start. If one fails, the next call resumes there.
func (s *System) finishStart(ctx context.Context, at cluster.Node) error {
	start, d := s.starts.due(at.ID), s.d.ForNode(at.ID)
	if start == nil || !d.RepeatsSteps() {
		return nil
	}
	if !start.mu.TryLock() {
		return errors.New("the steps after its start are under way")
	}
	defer start.mu.Unlock()

	nodes := slices.DeleteFunc(s.allNodes(), func(n cluster.Node) bool { return !d.Includes(n.ID) })
	requests := slices.DeleteFunc(formRequests(d.Form, nodes), func(r formRequest) bool {
		return !r.Repeats() || r.to.ID != at.ID
	})
	for ; start.done < len(requests); start.done++ {
		r := requests[start.done]
		if err := s.sendFormRequest(ctx, r, nodes); err != nil {
			return fmt.Errorf("form in %s: %w", s.d.FileAndLine(&r.RequestTemplate), s.d.StoreError(err))
		}
	}
	return nil
}
