package transport

import (
	"context"
	"sync"

	"senkei/node/limits"
)

// queue holds the frames that wait for one peer.
type queue struct {
	ready chan struct{} // holds a token while there may be frames that the reader doesn't know about

	mu     sync.Mutex
	first  lane
	behind lane // goes out only a little at a time, so that what comes into first meanwhile passes it
}

// lane is frames in their order, bounded by number and size.
type lane struct {
	frames [][]byte
	bytes  int
}

func newQueue() queue { return queue{ready: make(chan struct{}, 1)} }

// push adds a frame, or returns false if it does not fit.
func (q *queue) push(frame []byte, behind bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := &q.first
	if behind {
		l = &q.behind
	}
	if len(frame) > limits.FrameBytesMax || len(l.frames) >= limits.QueuedFramesMax || l.bytes+len(frame) > limits.QueuedBytesMax {
		return false
	}
	l.frames = append(l.frames, frame)
	l.bytes += len(frame)
	q.tell()
	return true
}

func (q *queue) tell() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// behindBytes is how much of the frames behind goes out at once, unless the first alone is longer.
const behindBytes = 64 << 10

// take returns what is to go out next: of the frames behind, only the first ones.
func (q *queue) take() [][]byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	frames := q.first.frames
	q.first = lane{}
	n, size := 0, 0
	for n < len(q.behind.frames) && (n == 0 || size+len(q.behind.frames[n]) <= behindBytes) {
		size += len(q.behind.frames[n])
		n++
	}
	if n == 0 {
		return frames
	}
	frames = append(frames, q.behind.frames[:n]...)
	clear(q.behind.frames[:n]) // lets go of them
	q.behind = lane{frames: q.behind.frames[n:], bytes: q.behind.bytes - size}
	if len(q.behind.frames) > 0 {
		q.tell()
	}
	return frames
}

// drop empties the queue and returns how many frames that were.
func (q *queue) drop() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.first.frames) + len(q.behind.frames)
	q.first, q.behind = lane{}, lane{}
	return n
}

// await returns once the queue is not empty, or false if ctx ends before.
func (q *queue) await(ctx context.Context) bool {
	for q.empty() {
		select {
		case <-q.ready:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (q *queue) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.first.frames)+len(q.behind.frames) == 0
}
