package declared

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file keeps the HTTP stream of a lasting watch open from one follow operation to the next. The streams belong to
// the system, because a client is replaced whenever one of its operations times out.

// watchPool holds the lasting watches between their operations. It closes them with the last client.
type watchPool struct {
	mu      sync.Mutex
	idle    map[uint64]*protocol.WatchConn // by Cursor.Watch
	clients map[*client]bool
}

func (p *watchPool) join(c *client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients[c] = true
}

func (p *watchPool) leave(c *client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.clients, c)
	if len(p.clients) == 0 {
		for _, id := range slices.Sorted(maps.Keys(p.idle)) {
			p.idle[id].Close()
		}
		clear(p.idle)
	}
}

// swap stores w, which may be nil, and returns the previous connection of that watch, or nil.
func (p *watchPool) swap(watch uint64, w *protocol.WatchConn) *protocol.WatchConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous := p.idle[watch]
	p.idle[watch] = w
	return previous
}

// follow performs a follow operation. It continues the watch's stream if that stands exactly at the operation's cursor.
func (c *client) follow(
	ctx context.Context, at cluster.Node, op *description.Operation, in history.Input,
) (history.Output, error) {
	cursor := in.Value.Cursor()
	in.Value = history.Value(strconv.FormatUint(cursor.After, 10))
	if !op.Stream.IsLasting() {
		return c.runOperation(ctx, at, op, in)
	}
	port := c.s.d.Port(&op.RequestTemplate)
	position := protocol.WatchPosition{Address: at.Ports[port], Prefix: in.Key, After: cursor.After}
	w := c.s.watches.swap(cursor.Watch, nil)
	if w == nil || w.Position != position {
		w.Close()
		w = protocol.NewWatchConn(c.s.connConfig(c.s.d, at, port), position)
	}
	c.watch = w
	out, err := c.runSteps(ctx, at, op, in)
	c.watch = nil
	isCut := false
	if err == nil {
		out.Value, isCut = w.MarkMessages(out.Value, c.s.d.Promise.Watches.String() == "atomic")
	}
	if w.Oldest > 0 && !isCut {
		out.Revision = w.Oldest
	}
	if err != nil || isCut || !w.CanContinue() {
		w.Close()
		return out, err
	}
	for change := range out.Value.Changes() {
		w.Position.After = change.Revision
	}
	c.s.watches.swap(cursor.Watch, w).Close() // a replay may overlap the operations of one watch
	return out, nil
}
