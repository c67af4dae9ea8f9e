package api

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"golang.org/x/sync/semaphore"

	"senkei/node/kv"
	"senkei/node/limits"
)

// backlog bounds the changes that a node's watches hold for their clients. When it is full, a watch with new changes
// waits without holding them. Clients that take longer than patience to read a line are dropped to make room.
type backlog struct {
	room    *semaphore.Weighted // in bytes of keys and values
	waiting atomic.Int64        // watches that need room
	// patience is how long a client may take for a line while others wait.
	patience time.Duration
}

func newBacklog(bytes int64, patience time.Duration) *backlog {
	return &backlog{room: semaphore.NewWeighted(bytes), patience: patience}
}

// wait returns once there is room, which then is the caller's, or with the end of ctx.
func (b *backlog) wait(ctx context.Context, bytes int64) error {
	b.waiting.Add(1)
	defer b.waiting.Add(-1)
	return b.room.Acquire(ctx, bytes)
}

// pieceBytes is how much of a line is put into JSON at once. What is no longer counts for nothing in the backlog.
const pieceBytes = 4 << 10

// line is the changes that a watch tells next. It becomes JSON piece by piece, as the client takes it.
type line struct {
	backlog *backlog

	mu     sync.Mutex
	events []kv.Event  // still to be told; of the first one, Value is what is left of it
	begun  bool        // a part of the first one is told
	held   int64       // room in the backlog
	over   bool        // all of it is told
	slow   bool        // the client was given up before
	timer  *time.Timer // nil where held is 0
}

// newLine tells events, which become its own, and gives the room back that they hold.
func (b *backlog) newLine(events []kv.Event, held int64) *line {
	l := &line{backlog: b, events: events, held: held}
	if held > 0 {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.timer = time.AfterFunc(b.patience, l.yield)
	}
	return l
}

// yield gives the client up if others wait for the room.
func (l *line) yield() {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.held == 0:
	case l.backlog.waiting.Load() == 0:
		l.timer.Reset(l.backlog.patience)
	default:
		l.slow = !l.over
		l.drop()
	}
}

// drop lets go of what is not told yet.
func (l *line) drop() {
	l.events = nil
	l.backlog.room.Release(l.held)
	l.held = 0
}

// write tells the changes up to a revision, and reports whether the client was too slow: then the line breaks off.
func (l *line) write(to io.Writer, revision uint64) (slow bool, err error) {
	piece := append(appendRevision([]byte{'{'}, revision), `,"events":[`...)
	for more := true; more && err == nil; piece = piece[:0] {
		piece, more = l.next(piece)
		_, err = to.Write(piece)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer != nil {
		l.timer.Stop()
	}
	l.drop()
	return l.slow, err
}

// next appends a piece, and reports whether another one follows.
func (l *line) next(b []byte) (piece []byte, more bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.slow && len(b) < pieceBytes {
		if len(l.events) == 0 {
			l.over = true
			return append(b, "]}\n"...), false
		}
		b = l.tell(b, &l.events[0])
	}
	return b, !l.slow
}

// tell appends an event, or as much of it as a piece holds.
func (l *line) tell(b []byte, e *kv.Event) []byte {
	if !l.begun {
		l.begun = true
		b = appendText(append(b, `{"key":`...), e.Key)
		if e.Value != "" {
			b = append(b, `,"value":"`...)
		}
	}
	if e.Value != "" {
		n := min(len(e.Value), pieceBytes)
		for n < len(e.Value) && !utf8.RuneStart(e.Value[n]) {
			n--
		}
		quoted := appendText(nil, e.Value[:n])
		b = append(b, quoted[1:len(quoted)-1]...)
		if e.Value = e.Value[n:]; e.Value != "" {
			return b
		}
		b = append(b, '"')
	}
	b = appendRevision(append(b, ','), e.Revision)
	if e.Deleted {
		b = append(b, `,"deleted":true`...)
	}
	b = append(b, '}')
	if l.events, l.begun = l.events[1:], false; len(l.events) > 0 {
		b = append(b, ',')
	}
	return b
}

// weight is the room that events need.
func weight(events []kv.Event) int64 {
	bytes := 0
	for _, e := range events {
		bytes += len(e.Key) + len(e.Value)
	}
	if bytes <= pieceBytes {
		return 0
	}
	return min(int64(bytes), limits.BacklogBytesMax)
}
