package node

import (
	"context"
	"iter"

	"senkei/node/api"
	"senkei/node/kv"
)

// stream is a client's watch, over one connection. An operation that continues where the previous one ended
// reuses it. So the watch lives through faults, as a real client's does.
type stream struct {
	query  kv.Query
	told   uint64 // revision of the latest event, or where the watch began
	at     uint64 // up to which there is no other event
	next   func() (api.Changes, error, bool)
	stop   func()
	cancel context.CancelFunc // interrupts next
}

// watch returns the next changes.
func (c *client) watch(ctx context.Context, w kv.Watch) (kv.Result, error) {
	if s := c.stream; s == nil || s.query != w.Query || w.After < s.told || w.After > s.at {
		c.unwatch()
		own, cancel := context.WithCancel(context.WithoutCancel(ctx))
		c.stream = &stream{query: w.Query, told: w.After, at: w.After, cancel: cancel}
		c.stream.next, c.stream.stop = iter.Pull2(c.api.Watch(own, w.Query, w.After))
	}
	s := c.stream
	interrupted := context.AfterFunc(ctx, s.cancel)
	changes, err, _ := s.next() // which ends with an error only
	if !interrupted() || err != nil {
		c.unwatch()
	}
	if err != nil {
		return kv.Result{}, err
	}
	found := kv.Result{Code: kv.Done, Revision: changes.Revision}
	for _, e := range changes.Events {
		found.Events = append(found.Events, kv.Event(e))
		s.told = e.Revision
	}
	s.at = changes.Revision
	return found, nil
}

// unwatch ends the latest watch.
func (c *client) unwatch() {
	if c.stream != nil {
		c.stream.cancel()
		c.stream.stop()
		c.stream = nil
	}
}
