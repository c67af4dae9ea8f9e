package api

import (
	"context"
	"errors"
	"io"
	"net/http"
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
	// replyTimeout limits a reply's wait for memory. It leaves time for the eviction of slow readers.
	replyTimeout = 2 * transferGrace
)

var (
	errNoRoom     = errors.New("the requests under way hold too much memory")
	errSlowUpload = errors.New("the body came too slowly while other requests waited for memory")
)

// watchdog interrupts a transfer that has lasted transferGrace, if requests wait for a quota.
type watchdog struct {
	mu             sync.Mutex
	timer          *time.Timer
	stopped, fired bool
}

func startWatchdog(contended *quota, setDeadline func(time.Time) error) *watchdog {
	d := &watchdog{}
	d.mu.Lock()
	defer d.mu.Unlock()

	d.timer = time.AfterFunc(transferGrace, func() {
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
	sizeMax  int64

	received            int64
	inUploads, inBodies int64     // the reserved bytes; at most one is not 0
	watchdog            *watchdog // nil unless the upload holds memory and waits for its client
}

func (h *Handler) newUpload(w http.ResponseWriter, r *http.Request, deadline time.Time) *upload {
	u := &upload{
		ReadCloser: r.Body, handler: h, ctx: r.Context(), deadline: deadline,
		control: http.NewResponseController(w), sizeMax: r.ContentLength,
	}
	if r.ContentLength < 0 {
		u.sizeMax = bodyBytesMax
	}
	return u
}

// Read implements io.Reader. It fails with errNoRoom or errSlowUpload if the node is short of memory.
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p[:min(len(p), limits.SmallBodyBytesMax)])
	u.received += int64(n)

	var refusal error
	switch {
	case u.received <= limits.SmallBodyBytesMax:
	case err == nil:
		refusal = u.reservePart()
	case errors.Is(err, io.EOF):
		refusal = u.reserveWhole(u.received)
	default:
		refusal = u.stopWatchdog()
	}
	if refusal != nil {
		return n, refusal
	}
	return n, err
}

// reservePart makes sure that the bytes received so far are reserved.
func (u *upload) reservePart() error {
	if u.inBodies > 0 {
		return nil
	}
	if u.handler.uploads.TryAcquire(u.received - u.inUploads) {
		u.inUploads = u.received
	} else if err := u.reserveWhole(u.sizeMax); err != nil {
		return err
	}

	if u.watchdog == nil {
		u.watchdog = startWatchdog(u.handler.bodies, u.control.SetReadDeadline)
	}
	return nil
}

// reserveWhole replaces the upload's reservation by size bytes of Handler.bodies.
func (u *upload) reserveWhole(size int64) error {
	if err := u.stopWatchdog(); err != nil {
		return err
	}

	if size <= u.inBodies {
		u.handler.bodies.Release(u.inBodies - size)
	} else if !u.handler.bodies.take(u.ctx, size-u.inBodies, u.deadline) {
		return errNoRoom
	}
	u.handler.uploads.Release(u.inUploads)
	u.inUploads, u.inBodies = 0, size
	return nil
}

// stopWatchdog returns errSlowUpload if the watchdog has interrupted the upload.
func (u *upload) stopWatchdog() error {
	fired := u.watchdog != nil && u.watchdog.stop()
	u.watchdog = nil
	if fired {
		return errSlowUpload
	}
	return nil
}

func (u *upload) release() {
	_ = u.stopWatchdog() // it runs only if the request was refused before the end of its body
	u.handler.uploads.Release(u.inUploads)
	u.handler.bodies.Release(u.inBodies)
}

// writeLargeReply is like writeReply, but holds the reply's size in Handler.replies until the client has read it.
func (h *Handler) writeLargeReply(ctx context.Context, w http.ResponseWriter, req replica.Request,
	reply replica.Reply) {
	size := int64(replyBytes(&reply.Result))
	if !h.replies.take(ctx, size, time.Now().Add(replyTimeout)) {
		failure := refuse(replica.Overloaded, "the replies under way hold too much memory")
		if req.Read == nil { // the command has been applied
			failure.Code, failure.Definite = replica.Timeout, false
		}
		writeError(w, failure)
		return
	}
	defer h.replies.Release(size)

	defer startWatchdog(h.replies, http.NewResponseController(w).SetWriteDeadline).stop()
	h.writeReply(w, req, reply)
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
