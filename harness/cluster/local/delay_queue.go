package local

import (
	"math/rand/v2"
	"sync"
	"time"

	"senkei/harness/cluster"
)

// This file implements delays and bandwidth limits for the proxies. A relay, which copies one direction of a
// connection, splits its data into chunks and queues each chunk until it is due. The chunks of one connection must stay
// in order, because they form a TCP stream.

// maxQueuedBytes limits the bytes in one delayQueue. The sender blocks while the queue holds more.
const maxQueuedBytes = 1 << 20

// These constants set the size of the chunks into which a stream is split under a bandwidth limit. The size
// is chosen so that the link carries chunksPerSecond chunks per second, but is never less than minChunkBytes.
const (
	minChunkBytes   = 256
	chunksPerSecond = 50
)

// shape holds the delay and the bandwidth limit that are applied to a link. Shaping never reorders the data
// of a stream.
type shape struct {
	mu        sync.Mutex
	traffic   cluster.Traffic
	latency   cluster.Lateness
	busyUntil time.Time // when the link will have transmitted everything sent so far
}

// reserve returns the arrival time of a chunk of the given size that is sent at time "now". Under a bandwidth
// limit, it also marks the link as busy while the chunk is being transmitted, which delays later chunks.
func (s *shape) reserve(now time.Time, bytes int) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := now.Add(s.latency.At(now, s.traffic, rand.Int64N))
	if s.traffic.Bandwidth == 0 {
		return at
	}
	if s.busyUntil.Before(now) {
		s.busyUntil = now
	}
	s.busyUntil = s.busyUntil.Add(time.Duration(8*bytes) * time.Millisecond / time.Duration(s.traffic.Bandwidth))
	return at.Add(s.busyUntil.Sub(now))
}

// chunkSize returns the maximum chunk size in bytes.
func (s *shape) chunkSize() int {
	if s.traffic.Bandwidth == 0 {
		return maxQueuedBytes
	}
	return max(minChunkBytes, s.traffic.Bandwidth*1000/8/chunksPerSecond)
}

// A chunk is one entry of a delayQueue. It holds either a piece of a TCP stream or the error that ended the
// stream.
type chunk struct {
	data []byte
	due  time.Time
	end  error // if set, the stream ends here and data is empty
}

// A delayQueue delays the data in one direction of a proxied connection. It holds each chunk of data until
// the chunk is due, and delivers the chunks in order.
type delayQueue struct {
	deliver func([]byte)
	onEnd   func(error)

	mu     sync.Mutex
	room   *sync.Cond // signalled when a chunk leaves or the queue goes idle
	chunks []chunk
	bytes  int
	last   time.Time // when the latest chunk is due
	wake   chan struct{}
	busy   bool // the run goroutine is active
}

func newDelayQueue(deliver func([]byte), ended func(error)) *delayQueue {
	l := &delayQueue{deliver: deliver, onEnd: ended, wake: make(chan struct{}, 1)}
	l.room = sync.NewCond(&l.mu)
	return l
}

// send delivers b. If s is not nil, the data is delayed as s specifies. send blocks while the queue is full.
func (q *delayQueue) send(b []byte, s *shape) {
	for len(b) > 0 {
		n := len(b)
		if s != nil {
			n = min(n, s.chunkSize())
		}
		if direct := q.add(chunk{data: b[:n]}, s); direct {
			q.deliver(b[:n])
		}
		b = b[n:]
	}
}

// finish delivers the end of the stream, after any queued data.
func (q *delayQueue) finish(end error) {
	if direct := q.add(chunk{end: end}, nil); direct {
		q.onEnd(end)
	}
}

// The add method puts the chunk p in the queue, with the delay that s specifies.
//
// As a shortcut, p skips the queue if s is nil and the queue is idle. The result direct is then true, and
// the caller must deliver p itself.
func (q *delayQueue) add(p chunk, s *shape) (direct bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if s == nil && len(q.chunks) == 0 && !q.busy {
		return true
	}
	for q.bytes > maxQueuedBytes {
		q.room.Wait()
	}
	if now := time.Now(); s != nil {
		p.due = s.reserve(now, len(p.data))
	} else {
		p.due = now
	}
	if p.due.Before(q.last) {
		p.due = q.last
	}
	q.last = p.due
	p.data = append([]byte(nil), p.data...)
	q.chunks = append(q.chunks, p)
	q.bytes += len(p.data)
	if !q.busy {
		q.busy = true
		go q.run()
	}
	return false
}

// run delivers chunks as they become due, until the queue is empty.
func (q *delayQueue) run() {
	for {
		q.mu.Lock()
		if len(q.chunks) == 0 {
			q.busy = false
			q.mu.Unlock()
			q.room.Broadcast()
			return
		}
		wait := time.Until(q.chunks[0].due)
		if wait > 0 {
			q.mu.Unlock()
			select {
			case <-time.After(wait):
			case <-q.wake:
			}
			continue
		}
		p := q.chunks[0]
		q.chunks = q.chunks[1:]
		q.bytes -= len(p.data)
		q.mu.Unlock()
		q.room.Broadcast()
		if p.end != nil {
			q.onEnd(p.end)
		} else {
			q.deliver(p.data)
		}
	}
}

// drain waits until the queue is empty and the last delivery has finished.
func (q *delayQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.busy {
		q.room.Wait()
	}
}

// flush makes all queued chunks due immediately.
func (q *delayQueue) flush() { q.releaseBy(time.Now()) }

// releaseBy makes the queued chunks due at the given time, unless they are due earlier.
func (q *delayQueue) releaseBy(deadline time.Time) {
	q.mu.Lock()
	for i, c := range q.chunks {
		if c.due.After(deadline) {
			q.chunks[i].due = deadline
		}
	}
	if q.last.After(deadline) {
		q.last = deadline
	}
	q.mu.Unlock()

	select {
	case q.wake <- struct{}{}:
	default:
	}
}
