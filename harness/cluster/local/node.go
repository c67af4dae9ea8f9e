package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// node is one node: programs that run, stop and fail together.
type node struct {
	id       history.NodeID
	programs []*program
	// serves is called once all programs run, and returns when the node serves, or has stopped.
	serves func(ctx context.Context) error
	slowed chore

	mu sync.Mutex // held by one action at a time
	// preparing is held while programs come, as others may be asked already who dialled.
	preparing sync.RWMutex
}

// start runs what does not run, and returns when the node serves.
func (n *node) start(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.programs {
		if p.running() {
			continue
		}
		if err := p.begin(); err != nil {
			return err
		}
	}
	return n.serves(ctx)
}

// upgrade lets the node be started from a version of its programs that have two.
func (n *node) upgrade(to cluster.Version) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.programs {
		if p.running() {
			return errors.New(p.called("running"))
		}
		p.upgraded = p.Upgrade != "" && to == cluster.New
	}
	return nil
}

// stopped says how the node exited, and returns nil while all of it runs.
func (n *node) stopped(context.Context) error {
	for _, p := range n.programs {
		if !p.running() {
			status, _ := p.current.onItsOwn()
			return fmt.Errorf("%s: %s; %s%w", p.called("exited"), status, live.LastWords(p.lastLines(live.LinesTold)), cluster.ErrExited)
		}
	}
	return nil
}

// Exited says how a node that does not run any more has ended.
func (c *Cluster) Exited(ctx context.Context, id history.NodeID) error {
	if err := c.nodes[id].stopped(ctx); err != nil {
		return fmt.Errorf("%s %w", id, err)
	}
	return nil
}

// Said returns the end of the log of each of a node's programs.
func (c *Cluster) Said(_ context.Context, id history.NodeID, lines int) string {
	var all []string
	for _, p := range c.nodes[id].programs {
		all = append(all, p.lastLines(lines))
	}
	return strings.Join(all, "\n")
}

// on does something to all of the running node, and to nothing of one that does not run as a
// whole.
func (n *node) on(ctx context.Context, do func(*process, context.Context) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	var all []*process
	for _, program := range n.programs {
		p, err := program.alive()
		if err != nil {
			return err
		}
		all = append(all, p)
	}
	return live.SideBySide(all, func(p *process) error { return do(p, ctx) })
}

// end makes sure that the node does not run.
func (n *node) end(ctx context.Context) error {
	n.throttle(0)
	n.mu.Lock()
	defer n.mu.Unlock()
	var failed []error
	for _, p := range n.programs {
		if p.current == nil {
			continue
		}
		if err := p.current.kill(ctx); err != nil && !errors.Is(err, os.ErrProcessDone) {
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// excuse says whether the node may stop on its own, in this life and in later ones.
func (n *node) excuse(may bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.programs {
		if p.excused = may; p.current != nil {
			p.current.excuse(may)
		}
	}
}

// allCrashes describes each time that one of the node's programs ended without being killed.
func (n *node) allCrashes() []string {
	var all []string
	for _, p := range n.programs {
		all = append(all, p.allCrashes()...)
	}
	return all
}

// pids are the processes of the node that were started and run.
func (n *node) pids() []int {
	n.preparing.RLock()
	defer n.preparing.RUnlock()
	var all []int
	for _, p := range n.programs {
		if pid := p.pid.Load(); pid != 0 {
			all = append(all, int(pid))
		}
	}
	return all
}
