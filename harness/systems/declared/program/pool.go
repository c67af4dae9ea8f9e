package program

import (
	"context"
	"sync"

	"senkei/history"
)

// maxConcurrentStarts limits how many client programs start at once, so that they do not starve each other.
const maxConcurrentStarts = 8

// Pool keeps idle client programs for reuse, because a program can be slow to start. When a client is
// closed, the pool keeps its program for the next client of the same node.
type Pool struct {
	starting chan struct{} // semaphore; one slot per program that is still starting

	mu      sync.Mutex
	nodes   map[history.NodeID]*nodePrograms
	clients int // number of open clients
}

// nodePrograms is one node's part of a [Pool].
type nodePrograms struct {
	idle    []*Instance
	warming warmingPrograms
	clients int // number of open clients
}

// NewPool returns a pool without programs or clients.
func NewPool() *Pool {
	return &Pool{starting: make(chan struct{}, maxConcurrentStarts), nodes: map[history.NodeID]*nodePrograms{}}
}

// addClient counts a newly opened client of a node.
func (pool *Pool) addClient(id history.NodeID) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if pool.nodes[id] == nil {
		pool.nodes[id] = &nodePrograms{}
	}
	pool.nodes[id].clients++
	pool.clients++
}

// removeClient counts a closed client. When the last one closes, all idle programs are killed. So are the warming
// ones, unless that client has timed out: a run replaces such a client, and its successor needs them.
func (pool *Pool) removeClient(id history.NodeID, hasTimedOut bool) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	pool.nodes[id].clients--
	pool.clients--
	if pool.clients > 0 {
		return
	}

	for _, node := range pool.nodes {
		for _, p := range node.idle {
			p.kill()
		}
		node.idle = nil

		if !hasTimedOut {
			node.warming.killAll()
		}
	}
}

// warmUp takes over a program whose first answer is overdue. It reports false if each of the node's clients has left
// one already.
func (pool *Pool) warmUp(id history.NodeID, p *Instance) bool {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	node := pool.nodes[id]
	return node.warming.add(p, node.clients)
}

// put returns a program to the node's pool. The program must have no request outstanding.
func (pool *Pool) put(id history.NodeID, p *Instance) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	pool.nodes[id].idle = append(pool.nodes[id].idle, p)
}

// get returns an idle program for the node. If there is none, get starts a new program and waits until that program
// begins to read its input.
func (pool *Pool) get(
	ctx context.Context, id history.NodeID, start func() (*Instance, error),
) (*Instance, error) {
	if p := pool.popIdle(id); p != nil {
		return p, nil
	}
	select {
	case pool.starting <- struct{}{}:
		defer func() { <-pool.starting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p, err := start()
	if err != nil {
		return nil, err
	}
	if err := p.waitUntilReading(ctx); err != nil {
		p.kill()
		return nil, err
	}
	return p, nil
}

// popIdle removes and returns an idle program of the node, or nil if there is none.
func (pool *Pool) popIdle(id history.NodeID) *Instance {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	node := pool.nodes[id]
	if p := node.warming.take(); p != nil {
		return p
	}

	all := node.idle
	if len(all) == 0 {
		return nil
	}
	node.idle = all[:len(all)-1]
	return all[len(all)-1]
}
