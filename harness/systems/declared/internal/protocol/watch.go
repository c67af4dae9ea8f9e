package protocol

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"

	"senkei/checker/changes"
	"senkei/history"
)

// streamBacklog is how many messages of a stream may wait for the next operation, before the store has to wait. If they
// exceed MaxResponseBytes, the stream ends instead, and a later operation resumes the watch.
const streamBacklog = 1024

var errStreamBacklog = errors.New("its messages came faster than they were read")

// messageEnd describes the end of one message of a stream.
type messageEnd struct {
	items    int    // the number of items in this answer so far
	progress uint64 // the revision, if the message is a progress notification
}

// MarkMessages adds the progress notifications to the changes that the rules have made of the latest answer's items.
//
// A history does not record where messages end, but only where operations do. So if an atomic watch spreads a revision
// over two messages, the result is cut after the first. The caller must then close the stream.
func (w *WatchConn) MarkMessages(list history.Value, isAtomic bool) (_ history.Value, isCut bool) {
	ends := w.ends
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

// WatchPosition says where a watch stands: which keys of which node it follows, and the revision after which it goes on.
type WatchPosition struct {
	Address, Prefix string
	After           uint64
}

// WatchConn is a connection that sends only its first request. It answers each request with the items of that
// request's stream that have arrived since the last answer.
type WatchConn struct {
	conn       *httpConn
	Position   WatchPosition
	Oldest     uint64       // the store's oldest revision, once it has said that the wanted ones are compacted
	isCanceled bool         // the store has ended the watch
	isCreated  bool         // the store has confirmed the watch
	ends       []messageEnd // of the messages in the latest answer

	cancel   context.CancelFunc
	messages chan json.RawMessage // nil until the stream is open; closed when its reader returns
	waiting  atomic.Int64         // the bytes in messages
	err      error                // why the stream ended; valid once messages is closed
}

// NewWatchConn returns a connection for a watch that begins at the given position, without dialing yet.
func NewWatchConn(c Config, from WatchPosition) *WatchConn {
	return &WatchConn{conn: newHTTPConn(c), Position: from}
}

// CanContinue reports whether the stream was opened, and the store has neither compacted nor canceled the watch.
func (w *WatchConn) CanContinue() bool { return w.messages != nil && w.Oldest == 0 && !w.isCanceled }

// Send implements [Conn]. The first call opens the stream, and later ones do not wait for messages.
func (w *WatchConn) Send(ctx context.Context, r Request) (Response, error) {
	if w.messages == nil {
		return w.open(ctx, r)
	}
	items := []any{}
	w.ends = w.ends[:0]
	for size := 0; size < MaxResponseBytes/4 && w.Oldest == 0 && !w.isCanceled; {
		var message json.RawMessage
		isOpen := true
		select {
		case message, isOpen = <-w.messages:
		default:
		}
		if !isOpen && len(items) == 0 {
			return Response{}, MarkNoEffect(fmt.Errorf("the stream ended: %w", w.err))
		}
		if message == nil {
			break
		}
		w.waiting.Add(-int64(len(message)))
		doc, more, err := r.Stream.parse(message)
		if err != nil {
			return Response{}, err
		}
		items, size = append(items, more...), size+len(message)
		if v, ok := LookupPath(doc, r.Stream.Compacted); ok && r.Stream.Compacted != "" {
			w.Oldest, _ = strconv.ParseUint(FormatValue(v), 10, 64)
		}
		if v, ok := LookupPath(doc, r.Stream.Canceled); ok && r.Stream.Canceled != "" {
			w.isCanceled = FormatValue(v) == "true"
		}
		if w.isCanceled && w.Oldest == 0 && len(items) == 0 {
			return Response{}, MarkNoEffect(fmt.Errorf("the store canceled the watch: %s", Truncate(string(message))))
		}

		end := messageEnd{items: len(items)}
		if len(more) == 0 {
			end.progress = w.progressOf(doc, r.Stream)
		}
		w.ends = append(w.ends, end)
		if v, ok := LookupPath(doc, r.Stream.Created); ok && r.Stream.Created != "" {
			w.isCreated = w.isCreated || FormatValue(v) == "true"
		}
	}
	return streamResponse(items), nil
}

// progressOf returns the revision that a message without items announces, or 0. The messages that begin and end a watch
// often carry the store's revision too, but promise nothing.
func (w *WatchConn) progressOf(doc any, s *Stream) uint64 {
	isRunning := (w.isCreated || s.Created == "") && !w.isCanceled && w.Oldest == 0
	v, ok := LookupPath(doc, s.Progress)
	if !ok || !isRunning || s.Progress == "" {
		return 0
	}
	revision, _ := strconv.ParseUint(FormatValue(v), 10, 64)
	return revision
}

// open sends the request. ctx bounds only the wait for the response to begin.
func (w *WatchConn) open(ctx context.Context, r Request) (Response, error) {
	var lasting context.Context
	lasting, w.cancel = context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, w.cancel)()
	req, err := w.conn.newRequest(lasting, r.Words[0], r.Words[1], r.Headers, r.Body)
	if err != nil {
		return Response{}, MarkNoEffect(err)
	}
	resp, err := w.conn.roundTrip(req)
	if err != nil {
		return Response{}, requestError(req, cmp.Or(ctx.Err(), err))
	}
	if resp.StatusCode != http.StatusOK {
		return readHTTPResponse(resp, nil)
	}
	w.messages = make(chan json.RawMessage, streamBacklog)
	go w.read(resp.Body, &w.conn.socket.answer)
	return streamResponse([]any{}), nil
}

func (w *WatchConn) read(body io.Reader, meter *answerMeter) {
	defer close(w.messages)
	limited := &io.LimitedReader{R: body}
	for d := json.NewDecoder(limited); ; {
		var message json.RawMessage
		limited.N = MaxResponseBytes / 2
		if w.err = d.Decode(&message); w.err != nil {
			return
		}
		meter.reset()
		if w.waiting.Add(int64(len(message))) > MaxResponseBytes {
			w.err = errStreamBacklog
			return
		}
		w.messages <- message
	}
}

// Close ends the stream and waits for its reader. w may be nil.
func (w *WatchConn) Close() {
	if w == nil || w.cancel == nil {
		return
	}
	w.cancel()
	w.conn.Close()
	if w.messages != nil {
		for range w.messages {
		}
	}
}
