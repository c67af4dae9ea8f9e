package declared

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file keeps the HTTP stream of a lasting watch open from one follow operation to the next. The streams belong to
// the system, because a client is replaced whenever one of its operations times out.

// streamBacklog is how many messages of a stream may wait for the next operation, before the store has to wait. If they
// exceed maxResponseBytes, the stream ends instead, and a later operation resumes the watch.
const streamBacklog = 1024

var errStreamBacklog = errors.New("its messages came faster than they were read")

// watchPool holds the lasting watches between their operations. It closes them with the last client.
type watchPool struct {
	mu      sync.Mutex
	idle    map[uint64]*watchConn // by Cursor.Watch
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
			p.idle[id].close()
		}
		clear(p.idle)
	}
}

// swap stores w, which may be nil, and returns the previous connection of that watch, or nil.
func (p *watchPool) swap(watch uint64, w *watchConn) *watchConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous := p.idle[watch]
	p.idle[watch] = w
	return previous
}

// DeletesReturnRevisions reports whether every rule by which the delete of a register is ok gives a revision. A
// successful delete without one has then said that its key was absent.
func (d *Description) DeletesReturnRevisions() bool {
	register, _ := d.Objects.get(string(history.OnRegister))
	op, ok := register.get(string(history.Delete))
	if !ok || d.usesProgramFor(history.OnRegister) {
		return false
	}

	hasRevision := false
	for _, q := range op.questions() {
		for _, r := range d.rulesFor(q) {
			if r.Is.text == "ok" && r.Revision.text == "" {
				return false
			}
			hasRevision = hasRevision || r.Is.text == "ok"
		}
	}
	return hasRevision
}

// follow performs a follow operation. It continues the watch's stream if that stands exactly at the operation's cursor.
func (c *client) follow(ctx context.Context, at cluster.Node, op *Operation, in history.Input) (history.Output, error) {
	cursor := in.Value.Cursor()
	in.Value = history.Value(strconv.FormatUint(cursor.After, 10))
	if !op.Stream.isLasting() {
		return c.runOperation(ctx, at, op, in)
	}
	port := c.s.d.port(&op.Question)
	position := watchPosition{at.Ports[port], in.Key, cursor.After}
	w := c.s.watches.swap(cursor.Watch, nil)
	if w == nil || w.position != position {
		w.close()
		w = &watchConn{conn: c.s.d.newHTTPConn(port, position.address), position: position}
	}
	c.watch = w
	out, err := c.runSteps(ctx, at, op, in)
	c.watch = nil
	isCut := false
	if err == nil {
		out.Value, isCut = markMessages(out.Value, w.ends, c.s.d.Promise.Watches.text == "atomic")
	}
	if w.oldest > 0 && !isCut {
		out.Revision = w.oldest
	}
	if err != nil || isCut || w.oldest > 0 || w.isCanceled || w.messages == nil {
		w.close()
		return out, err
	}
	for change := range out.Value.Changes() {
		w.position.after = change.Revision
	}
	c.s.watches.swap(cursor.Watch, w).close() // a replay may overlap the operations of one watch
	return out, nil
}

// messageEnd describes the end of one message of a stream.
type messageEnd struct {
	items    int    // the number of items in this answer so far
	progress uint64 // the revision, if the message is a progress notification
}

// markMessages adds the progress notifications to the changes that the rules have made of an answer's items.
//
// A history does not record where messages end, but only where operations do. So if an atomic watch spreads a revision
// over two messages, the result is cut after the first. The caller must then close the stream.
func markMessages(list history.Value, ends []messageEnd, isAtomic bool) (_ history.Value, isCut bool) {
	delivered := slices.Collect(changes.Events(list))
	if len(ends) == 0 || ends[len(ends)-1].items != len(delivered) { // the rules do not make one change of each item
		return list, false
	}

	var events []changes.Event
	start := 0
	for _, end := range ends {
		continuesRevision := 0 < start && start < end.items && delivered[start].Revision == delivered[start-1].Revision
		if isAtomic && continuesRevision && isFirstOfItsKey(delivered, start) {
			return changes.EventList(events...), true
		}
		events, start = append(events, delivered[start:end.items]...), end.items
		if end.progress > 0 {
			events = append(events, changes.Progress(end.progress))
		}
	}
	if len(events) == len(delivered) {
		return list, false
	}
	return changes.EventList(events...), false
}

// isFirstOfItsKey reports whether events[i] is the first event of its key and revision. Otherwise it is a repetition,
// which a cut would hide.
func isFirstOfItsKey(events []changes.Event, i int) bool {
	return !slices.ContainsFunc(events[:i], func(e changes.Event) bool {
		return e.Revision == events[i].Revision && e.Key == events[i].Key
	})
}

type watchPosition struct {
	address, prefix string
	after           uint64
}

// watchConn is a connection that sends only its first request. It answers each request with the items of that
// request's stream that have arrived since the last answer.
type watchConn struct {
	conn       *httpConn
	position   watchPosition
	oldest     uint64       // the store's oldest revision, once it has said that the wanted ones are compacted
	isCanceled bool         // the store has ended the watch
	isCreated  bool         // the store has confirmed the watch
	ends       []messageEnd // of the messages in the latest answer

	cancel   context.CancelFunc
	messages chan json.RawMessage // nil until the stream is open; closed when its reader returns
	waiting  atomic.Int64         // the bytes in messages
	err      error                // why the stream ended; valid once messages is closed
}

func (w *watchConn) send(ctx context.Context, r request) (response, error) {
	if w.messages == nil {
		return w.open(ctx, r)
	}
	items := []any{}
	w.ends = w.ends[:0]
	for size := 0; size < maxResponseBytes/4 && w.oldest == 0 && !w.isCanceled; {
		var message json.RawMessage
		isOpen := true
		select {
		case message, isOpen = <-w.messages:
		default:
		}
		if !isOpen && len(items) == 0 {
			return response{}, markNoEffect(fmt.Errorf("the stream ended: %w", w.err))
		}
		if message == nil {
			break
		}
		w.waiting.Add(-int64(len(message)))
		doc, more, err := r.stream.parse(message)
		if err != nil {
			return response{}, err
		}
		items, size = append(items, more...), size+len(message)
		if v, ok := lookupPath(doc, r.stream.compacted); ok && r.stream.compacted != "" {
			w.oldest, _ = strconv.ParseUint(formatValue(v), 10, 64)
		}
		if v, ok := lookupPath(doc, r.stream.canceled); ok && r.stream.canceled != "" {
			w.isCanceled = formatValue(v) == "true"
		}
		if w.isCanceled && w.oldest == 0 && len(items) == 0 {
			return response{}, markNoEffect(fmt.Errorf("the store canceled the watch: %s", truncate(string(message))))
		}

		end := messageEnd{items: len(items)}
		if len(more) == 0 {
			end.progress = w.progressOf(doc, r.stream)
		}
		w.ends = append(w.ends, end)
		if v, ok := lookupPath(doc, r.stream.created); ok && r.stream.created != "" {
			w.isCreated = w.isCreated || formatValue(v) == "true"
		}
	}
	return streamResponse(items), nil
}

// progressOf returns the revision that a message without items announces, or 0. The messages that begin and end a watch
// often carry the store's revision too, but promise nothing.
func (w *watchConn) progressOf(doc any, s *stream) uint64 {
	isRunning := (w.isCreated || s.created == "") && !w.isCanceled && w.oldest == 0
	v, ok := lookupPath(doc, s.progress)
	if !ok || !isRunning || s.progress == "" {
		return 0
	}
	revision, _ := strconv.ParseUint(formatValue(v), 10, 64)
	return revision
}

// open sends the request. ctx bounds only the wait for the response to begin.
func (w *watchConn) open(ctx context.Context, r request) (response, error) {
	var lasting context.Context
	lasting, w.cancel = context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, w.cancel)()
	req, err := w.conn.newRequest(lasting, r.words[0], r.words[1], r.headers, r.body)
	if err != nil {
		return response{}, markNoEffect(err)
	}
	resp, err := w.conn.roundTrip(req)
	if err != nil {
		return response{}, requestError(req, cmp.Or(ctx.Err(), err))
	}
	if resp.StatusCode != http.StatusOK {
		return readHTTPResponse(resp, nil)
	}
	w.messages = make(chan json.RawMessage, streamBacklog)
	go w.read(resp.Body, &w.conn.socket.answer)
	return streamResponse([]any{}), nil
}

func (w *watchConn) read(body io.Reader, meter *answerMeter) {
	defer close(w.messages)
	limited := &io.LimitedReader{R: body}
	for d := json.NewDecoder(limited); ; {
		var message json.RawMessage
		limited.N = maxResponseBytes / 2
		if w.err = d.Decode(&message); w.err != nil {
			return
		}
		meter.reset()
		if w.waiting.Add(int64(len(message))) > maxResponseBytes {
			w.err = errStreamBacklog
			return
		}
		w.messages <- message
	}
}

// close ends the stream and waits for its reader. w may be nil.
func (w *watchConn) close() {
	if w == nil || w.cancel == nil {
		return
	}
	w.cancel()
	w.conn.close()
	if w.messages != nil {
		for range w.messages {
		}
	}
}
