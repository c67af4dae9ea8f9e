package api

import (
	"context"
	"time"
)

// A Fallback is a second server, at which a [Client] repeats a write whose outcome the first server leaves in doubt. The
// write keeps its sequence number, so it takes effect at most once (thesis §6.3).
type Fallback struct {
	Addr  string        // host:port
	After time.Duration // how long the first server may take to answer
	Used  bool          // set by the client once it has repeated a write
}

// SetFallback gives the following writes a fallback, or none if f is nil.
func (c *Client) SetFallback(f *Fallback) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fallback = f
}

// attemptWithFallback is like attempt, but uses the client's fallback if it has one.
func attemptWithFallback[T any](ctx context.Context, c *Client, call call) (T, *Error) {
	// The first write of a session is not repeated. If the store forgot the session, a late copy would open it again.
	if c.fallback == nil || !call.inSession || !c.session.known {
		return attempt[T](ctx, c, call)
	}

	impatient, cancel := context.WithTimeout(ctx, c.fallback.After)
	defer cancel()
	reply, first := attempt[T](impatient, c, call)
	if first == nil || first.Definite || !first.mayRetry() || ctx.Err() != nil {
		return reply, first
	}

	defer c.moveTo(c.addr)
	c.moveTo(c.fallback.Addr)
	c.fallback.Used = true
	reply, second := attempt[T](ctx, c, call)
	if second != nil {
		// Whatever the second server says, the first attempt may still take effect.
		return reply, first
	}
	return reply, nil
}
