package api

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
)

// This file implements both sides of GET /watch: Handler.serveWatch on the server, and Client.Watch.
//
// The response is a stream of JSON lines, each of which encodes a [Changes] struct. If nothing changes for as
// long as the node's request timeout, the server sends a line without events. Such a line tells the client
// that the watched keys have not changed up to the line's revision.
//
// If the watch fails, the last line encodes an [Error] instead. A client recognizes that line by its "code"
// field.
//
// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

// Changes is a batch of events that a watch reports. The server sends each batch as one line of JSON.
type Changes struct {
	// All changes up to Revision have been reported. To resume the stream on any node, pass this value as the
	// "after" parameter of a new watch.
	Revision uint64  `json:"revision"`
	Events   []Event `json:"events"` // ordered by revision; all events of a revision are on one line
}

// Event is one change of one key.
type Event struct {
	Key      string `json:"key"`
	Value    string `json:"value,omitempty"`
	Revision uint64 `json:"revision"`
	Deleted  bool   `json:"deleted,omitempty"`
}

// lineBytesMax is the length of the longest line that a client accepts in the response to a watch. It is
// large enough for a line with every event that a server remembers. The factor 6 covers JSON escapes, which
// turn one byte into at most six, as in \u0000. The 100 bytes per event cover the field names and the
// revision.
const lineBytesMax = 6*limits.EventBytesMax + 100*limits.EventsMax

// lineTimeout is how long a client may take to read one line of the response to a watch.
const lineTimeout = time.Minute

// serveWatch streams changes until the client leaves or something fails.
func (h *Handler) serveWatch(w http.ResponseWriter, r *http.Request) {
	watch, refusal := h.parseWatch(r)
	if refusal == nil && !h.watches.TryAcquire(1) {
		refusal = refuse(replica.Overloaded, "too many watches are open")
	}
	if refusal != nil {
		writeError(w, refusal)
		return
	}
	defer h.watches.Release(1)

	conn := connectionOf(r)
	conn.markBusy()
	defer conn.markIdle()

	out := http.NewResponseController(w)
	_ = out.SetReadDeadline(time.Time{}) // clear the server's read timeout, which would end the watch
	for began := false; ; began = true {
		next, failure := h.nextLine(r.Context(), &watch)
		switch {
		case failure != nil && began:
			_, _ = w.Write(append(marshal(failure), '\n'))
			return
		case failure != nil:
			writeError(w, failure)
			return
		case !began:
			w.Header().Set("Content-Type", "application/x-ndjson")
		}
		_ = out.SetWriteDeadline(time.Now().Add(lineTimeout))
		slow, err := next.write(w, watch.After)
		if slow && err == nil {
			_, _ = w.Write(append(append([]byte{'\n'}, marshal(errSlow)...), '\n'))
			return
		}
		if cmp.Or(err, out.Flush()) != nil {
			return
		}
	}
}

// errSlow is the error that ends a watch whose client read too slowly (see the backlog type). The server
// abandons the line that it was writing, and sends errSlow on a new line. The client can tell that the
// abandoned line is incomplete, because it is not valid JSON.
var errSlow = refuse(TooSlow, "this client took too long for the line before, which breaks off: "+
	"watch on after the revision of the last whole line")

// nextLine waits for the next changes, and returns a writer for the line that reports them. It advances
// watch.After past those changes.
//
// The line's events stay in memory until the client has read them, so nextLine reserves quota for them in
// h.backlog. It waits if too little quota is free.
func (h *Handler) nextLine(ctx context.Context, watch *kv.Watch) (*lineWriter, *Error) {
	for reserved := int64(0); ; {
		reply := h.store.Do(ctx, replica.Request{Watch: watch})
		if reply.Err != nil {
			h.backlog.quota.Release(reserved)
			return nil, h.toError(replica.Request{}, reply)
		}
		need := quotaFor(reply.Result.Events)
		if need <= reserved || h.backlog.quota.TryAcquire(need-reserved) {
			watch.After = reply.Result.Revision
			return h.backlog.newLineWriter(reply.Result.Events, max(need, reserved)), nil
		}
		// The backlog has no room for these events. Drop them and release any quota, so that this watch holds
		// no memory while it waits. The next iteration fetches the events again.
		h.backlog.quota.Release(reserved)
		if err := h.backlog.wait(ctx, need); err != nil {
			return nil, refuse(Stopping, "the watch ended while it waited for memory: %v", err)
		}
		reserved = need
	}
}

func (h *Handler) parseWatch(r *http.Request) (w kv.Watch, refusal *Error) {
	if r.Method != http.MethodGet {
		return w, refuse(UnknownMethod, "a watch takes GET")
	}
	params, refusal := parseParams(r, watchParams)
	if refusal != nil {
		return w, refusal
	}
	w.Query, refusal = params.watchedKeys()
	if refusal != nil {
		return w, refusal
	}
	if params.after != nil {
		w.After = *params.after
	} else {
		status, _ := h.store.Status()
		w.After = status.Applied
	}
	return w, nil
}

// watchedKeys returns the key or key range that the parameters ask to watch.
func (p queryParams) watchedKeys() (kv.Query, *Error) {
	q, err := p.keyRange.query()
	if p.key != nil {
		q = kv.Query{Key: *p.key}
		if p.keyRange != (keyRange{}) {
			err = errors.New("a watch has either a key or a range")
		}
	}
	if err = cmp.Or(err, q.Validate()); err != nil {
		return q, refuse(replica.Invalid, "%v", err)
	}
	return q, nil
}

// Watch yields the changes to the keys that q selects. It starts with the first change after the given
// revision, which typically comes from an earlier read. It stops when ctx ends, or after yielding an error.
// It opens its own connection to the client's node, and doesn't retry.
//
// To resume without missing a change, call Watch again on any node, and pass the last Changes.Revision that
// you received. An error with the code Compacted means that the node no longer remembers all changes after
// that revision. In that case, read the keys with Range, and resume at RangeReply.Revision.
func (c *Client) Watch(ctx context.Context, q Query, after uint64) iter.Seq2[Changes, error] {
	return func(yield func(Changes, error) bool) {
		if failure := c.watch(ctx, q, after,
			func(changes Changes) bool { return yield(changes, nil) }); failure != nil {
			yield(Changes{}, failure)
		}
	}
}

// watch implements Client.Watch. It returns the error that ended the watch, or nil if the
// yield callback returned false.
func (c *Client) watch(ctx context.Context, q Query, after uint64, yield func(Changes) bool) *Error {
	own := NewClient(c.home, c.options)
	err := cmp.Or(q.Validate(), validToken(c.options.Token))
	if err != nil {
		return refuse(replica.Invalid, "%v", err)
	}
	conn, err := dial(ctx, c.home, c.options.TLS)
	if err != nil {
		return &Error{Code: Unsent, Definite: true, Message: fmt.Sprintf("%s was not asked: %v", c.home, err),
			cause: err}
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	unanswered := func(err error) *Error {
		err = cmp.Or(ctx.Err(), err)
		return &Error{Code: Unanswered, Definite: true, Message: fmt.Sprintf("%s ended the watch: %v", c.home, err),
			cause: err}
	}
	request := own.appendRequest(nil, call{method: http.MethodGet, path: "/watch", query: watchQuery(q, after)})
	if _, err := conn.Write(request); err != nil {
		return unanswered(err)
	}
	resp, err := http.ReadResponse(conn.reader, nil) // never close resp.Body: it is endless, so Close would block
	if err != nil {
		return unanswered(err)
	}
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, lineBytesMax)
	var broken error // set if the previous line was incomplete; the next line should be errSlow
	for lines.Scan() {
		var line struct {
			Changes
			Error
		}
		err := json.Unmarshal(lines.Bytes(), &line)
		switch {
		case err == nil && line.Code != "":
			return &line.Error
		case broken != nil:
			return unanswered(broken)
		case err != nil:
			broken = err
			continue
		}
		if !yield(line.Changes) {
			return nil
		}
	}
	return unanswered(cmp.Or(lines.Err(), broken, errors.New("the connection was closed")))
}

func watchQuery(q Query, after uint64) string {
	values := url.Values{"after": {strconv.FormatUint(after, 10)}}
	switch {
	case !q.Range:
		values.Set("key", q.Key)
	case q.End != "":
		values.Set("to", q.End)
		fallthrough
	default:
		values.Set("from", q.Key)
	}
	return strings.ReplaceAll(values.Encode(), "+", "%20")
}
