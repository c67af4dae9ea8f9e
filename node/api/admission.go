package api

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"senkei/node/limits"
	"senkei/node/replica"
)

// This file limits the memory that requests use. Before a request proceeds, it reserves its size in bytes
// from a quota. If the quota is used up, the request waits in a queue. A burst of requests is therefore
// slowed down first, and refused only when the queue is full or the wait is too long.

const (
	// queueTimeout limits the total time that a request waits for quotas.
	//
	// A request may have to wait before its whole body is read, so the wait uses up part of the
	// HTTP server's read timeout of 30 s. Even after the longest wait, the client has about 10 s left to send
	// the body.
	queueTimeout = 20 * time.Second
	// overloadPause is the delay before retrying a write that the leader refused as overloaded.
	overloadPause = 50 * time.Millisecond
	// largeWriteBytes is the size from which Handler.submit retries a write that the leader refused as
	// overloaded.
	//
	// Smaller writes are not retried. If the leader has no room even for a small write, the likely cause is
	// that it has lost its quorum and cannot commit anything. The client should learn that without delay.
	largeWriteBytes = 16 << 10
)

// quota is a pool of bytes from which requests reserve memory. When too few bytes are free, requests wait in
// order of arrival. At most waitingMax requests may wait.
type quota struct {
	*semaphore.Weighted
	waiting    atomic.Int64
	waitingMax int64
}

func newQuota(bytes, waitingMax int64) *quota {
	return &quota{Weighted: semaphore.NewWeighted(bytes), waitingMax: waitingMax}
}

// take reserves the given number of bytes, and waits if too few are free. It returns false if too many
// requests are already waiting, or if the deadline passes or ctx ends during the wait.
func (q *quota) take(ctx context.Context, bytes int64, deadline time.Time) bool {
	if q.TryAcquire(bytes) {
		return true
	}
	waiting := q.waiting.Add(1)
	defer q.waiting.Add(-1)
	if waiting > q.waitingMax {
		return false
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	return q.Acquire(ctx, bytes) == nil
}

// submit passes a request to the store, and returns the reply.
//
// A write first waits for room in the memory quota h.writes. An overloaded leader may still refuse the write.
// submit then retries a large write (see largeWriteBytes), but not a small one. A leader without room even for a
// small write has probably lost its quorum, and the client should learn that without delay.
//
// The deadline limits only the wait for memory and the retrying. Once the store has received an attempt, submit
// waits for the reply even past the deadline.
func (h *Handler) submit(ctx context.Context, req replica.Request, deadline time.Time) replica.Reply {
	size := int64(min(req.Command.Bytes(), limits.WritesBytesMax))
	if size == 0 {
		return h.store.Do(ctx, req)
	}
	if !h.writes.take(ctx, size, deadline) {
		return replica.Reply{Err: &replica.Error{Code: replica.Overloaded, Definite: true}}
	}
	defer h.writes.Release(size)
	for {
		reply := h.store.Do(ctx, req)
		refused := reply.Err != nil && reply.Err.Code == replica.Overloaded && reply.Err.Definite
		if !refused || size < largeWriteBytes || time.Until(deadline) < overloadPause {
			return reply
		}
		select {
		case <-time.After(overloadPause):
		case <-ctx.Done():
			return reply
		}
	}
}
