package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"runtime"
	"sync"
	"time"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
)

// This file keeps a client that sends or reads slowly from holding memory that other requests need. It applies only
// to bodies of more than limits.SmallBodyBytesMax, so small requests never wait for a slow client.

const (
	// transferGrace is how long a client may take to send or read a body while other requests wait for memory.
	transferGrace = time.Second
	// evictionWait limits the wait for memory that slow clients hold. It leaves time for one round of evictions.
	evictionWait = 2 * transferGrace
)

var (
	errNoRoom     = errors.New("the requests under way hold too much memory")
	errSlowUpload = errors.New("the body came too slowly while other requests waited for memory")
)

// watchdog interrupts a transfer that has outlasted its grace period, if requests wait for a quota.
type watchdog struct {
	mu             sync.Mutex
	timer          *time.Timer
	stopped, fired bool
}

func startWatchdog(grace time.Duration, contended *quota, setDeadline func(time.Time) error) *watchdog {
	d := &watchdog{}
	d.mu.Lock()
	defer d.mu.Unlock()

	d.timer = time.AfterFunc(grace, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		switch {
		case d.stopped:
		case contended.waiting.Load() == 0:
			d.timer.Reset(transferGrace / 4)
		default:
			d.fired = setDeadline(time.Unix(1, 0)) == nil
		}
	})
	return d
}

// stop ends the supervision, and reports whether the transfer was interrupted.
func (d *watchdog) stop() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped = true
	d.timer.Stop()
	return d.fired
}

// upload wraps a request's body, and reserves memory for the bytes as they arrive.
//
// An incomplete body is charged to Handler.uploads, and a complete one to Handler.bodies. No request waits for
// Handler.uploads, because half-read bodies would deadlock there. If it is used up, the request instead waits for
// room for its whole body in Handler.bodies.
type upload struct {
	io.ReadCloser
	handler  *Handler
	ctx      context.Context
	deadline time.Time // for the wait for memory
	control  *http.ResponseController

	inUploads, inBodies int64         // the reserved bytes; at most one is not 0
	waited              time.Duration // for the client, while bytes were reserved
}

// readAll returns the body, or more than sizeMax bytes of it. It fails with errNoRoom or errSlowUpload if the node is
// short of memory.
func (u *upload) readAll(sizeMax int64) ([]byte, error) {
	var pieces [][]byte
	var received int64
	buffer := make([]byte, limits.SmallBodyBytesMax+1)
	for {
		n, err := u.fill(buffer)
		if err != nil {
			return nil, err
		}
		received += int64(n)
		if n < len(buffer) || received > sizeMax {
			pieces = append(pieces, buffer[:n])
			break
		}

		if !u.reservePart(received) && !u.reserveAhead(sizeMax) {
			return nil, errNoRoom
		}
		u.handler.copying.run(func() { pieces = append(pieces, bytes.Clone(buffer)) })
	}

	if received > limits.SmallBodyBytesMax && !u.reserveWhole(u.ctx, min(received, sizeMax)) {
		return nil, errNoRoom
	}
	return bytes.Join(pieces, nil), nil
}

// fill reads until the buffer is full or the body ends. Unlike io.ReadFull, it tells that end from a broken connection.
func (u *upload) fill(buffer []byte) (n int, err error) {
	if u.inUploads+u.inBodies > 0 {
		began := time.Now()
		d := startWatchdog(transferGrace-u.waited, u.handler.bodies, u.control.SetReadDeadline)
		defer func() {
			u.waited += time.Since(began)
			if d.stop() {
				u.handler.slowUploads.Add(1)
				err = errSlowUpload
			}
		}()
	}

	for n < len(buffer) && err == nil {
		var read int
		read, err = u.Read(buffer[n:])
		n += read
	}
	if errors.Is(err, io.EOF) {
		return n, nil
	}
	return n, err
}

// reservePart extends the reservation to the bytes received so far, if that needs no wait.
func (u *upload) reservePart(received int64) bool {
	if u.inBodies > 0 {
		return true
	}
	if !u.handler.uploads.TryAcquire(received - u.inUploads) {
		return false
	}
	u.inUploads = received
	return true
}

// reserveAhead is like reserveWhole for a body that is still arriving. It gives up after evictionWait if other
// uploads have proved slow meanwhile, because each further one in the queue would take its own grace period.
func (u *upload) reserveAhead(size int64) bool {
	ctx, cancel := context.WithCancel(u.ctx)
	defer cancel()

	before := u.handler.slowUploads.Load()
	timer := time.AfterFunc(evictionWait, func() {
		if u.handler.slowUploads.Load() > before {
			cancel()
		}
	})
	defer timer.Stop()
	return u.reserveWhole(ctx, size)
}

// reserveWhole replaces the reservation by size bytes of Handler.bodies. It returns false if it has waited in vain.
func (u *upload) reserveWhole(ctx context.Context, size int64) bool {
	if u.inBodies > 0 {
		u.handler.bodies.Release(u.inBodies - size)
	} else if !u.handler.bodies.take(ctx, size, u.deadline) {
		return false
	}
	u.handler.uploads.Release(u.inUploads)
	u.inUploads, u.inBodies = 0, size
	return true
}

func (u *upload) release() {
	u.handler.uploads.Release(u.inUploads)
	u.handler.bodies.Release(u.inBodies)
}

// writeLargeReply is like writeReply, but holds the reply's size in Handler.replies until the client has read it.
func (h *Handler) writeLargeReply(ctx context.Context, w http.ResponseWriter, req replica.Request,
	reply replica.Reply) {
	size := int64(replyBytes(&reply.Result))
	if !h.replies.take(ctx, size, time.Now().Add(evictionWait)) {
		failure := refuse(replica.Overloaded, "the replies under way hold too much memory")
		if req.Read == nil { // the command has been applied
			failure.Code, failure.Definite = replica.Timeout, false
		}
		writeError(w, failure)
		return
	}
	defer h.replies.Release(size)

	var body []byte
	h.encoding.run(func() { body = encodeResult(req, reply.Result) })

	defer startWatchdog(transferGrace, h.replies, http.NewResponseController(w).SetWriteDeadline).stop()
	writeResponse(w, http.StatusOK, body)
}

// throttle confines one kind of work to half of the processors. Go's scheduler has no priorities, so hundreds of
// goroutines that fill large buffers at once would hold up the node's heartbeats.
type throttle chan struct{}

func newThrottle() throttle { return make(throttle, max(runtime.GOMAXPROCS(0)/2, 1)) }

// run waits for its turn and calls work, which must not block.
func (t throttle) run(work func()) {
	t <- struct{}{}
	defer func() { <-t }()
	work()
}

// replyBytes estimates the size of a result in JSON, not counting escapes.
func replyBytes(result *kv.Result) int {
	const framingBytes = 64
	size := framingBytes + len(result.Value)
	for _, record := range result.Items {
		size += framingBytes + len(record.Key) + len(record.Item.Value)
	}
	for i := range result.Results {
		size += replyBytes(&result.Results[i])
	}
	return size
}
