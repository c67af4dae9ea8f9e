package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/replica"
)

func TestALineIsTheJSONOfItsChanges(t *testing.T) {
	for _, events := range [][]kv.Event{
		{},
		{{Key: "a", Value: "1", Revision: 7}, {Key: "b", Revision: 7, Deleted: true}, {Key: "c", Revision: 8}},
		{{Key: "\"é\n", Value: strings.Repeat("é\x01<\\", watchWriteBytes), Revision: 9}, {Key: "z", Value: strings.Repeat("x", 3*watchWriteBytes+1), Revision: 9}},
		{{Key: "of one piece", Value: strings.Repeat("€", watchWriteBytes/3), Revision: 9}},
	} {
		want := Changes{Revision: 9, Events: []Event{}}
		for _, e := range events {
			want.Events = append(want.Events, Event(e))
		}
		var told bytes.Buffer
		slow, err := newBacklog(0, time.Minute).newLineWriter(events, 0).write(&told, 9)
		require.NoError(t, err)
		require.False(t, slow)
		var got Changes
		require.NoError(t, json.Unmarshal(told.Bytes(), &got))
		require.Equal(t, want, got)
		require.Equal(t, 1, strings.Count(told.String(), "\n"))
	}
}

func TestLineBuffersOnePieceAndAbortsOnlyMidway(t *testing.T) {
	for bytes, slow := range map[int]bool{watchWriteBytes / 2: false, 100 * watchWriteBytes: true} {
		b := newBacklog(1, time.Hour)
		require.NoError(t, b.wait(t.Context(), 1))
		l := b.newLineWriter([]kv.Event{change(bytes)}, 1)
		piece, more := l.fillBuffer(nil)
		require.Less(t, len(piece), 2*watchWriteBytes)
		require.Equal(t, slow, more)
		b.waiting.Add(1)
		l.evictIfContended()
		require.Equal(t, slow, l.slow)
		require.True(t, l.events == nil && b.quota.TryAcquire(1), "it lets go of the changes and of their room")
		l.timer.Stop()
	}
}

// busyStore answers every watch immediately with a new one-megabyte value.
type busyStore struct{ fakeStore }

func (*busyStore) Do(_ context.Context, r replica.Request) replica.Reply {
	e := kv.Event{Key: "k", Value: strings.Repeat("x", 1<<20), Revision: r.Watch.After + 1}
	return replica.Reply{Result: kv.Result{Code: kv.Done, Revision: e.Revision, Events: []kv.Event{e}}}
}

// stuckClient blocks all writes until the test lets it read.
type stuckClient struct {
	*httptest.ResponseRecorder
	asked, reads chan struct{}
}

func (c *stuckClient) Write(b []byte) (int, error) {
	select {
	case c.asked <- struct{}{}:
	default:
	}
	<-c.reads
	return c.ResponseRecorder.Write(b)
}

// The backlog fits only one client's events. A client that does not read loses its quota to another watch,
// and gets the reason once it reads again.
func TestSlowWatchClientIsEvicted(t *testing.T) {
	const room = 3 << 19
	h := NewHandler(&busyStore{}, HandlerOptions{})
	h.backlog = newBacklog(room, time.Millisecond)
	stuck := &stuckClient{httptest.NewRecorder(), make(chan struct{}, 1), make(chan struct{})}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		h.ServeHTTP(stuck, httptest.NewRequest(http.MethodGet, "/watch?prefix=", nil))
	}()
	<-stuck.asked
	require.NoError(t, h.backlog.wait(t.Context(), 1<<20))
	h.backlog.quota.Release(1 << 20)
	close(stuck.reads)
	<-ended
	require.True(t, h.backlog.quota.TryAcquire(room), "all of the room is given back")

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(append([]byte("{\"revision\":7,\"events\":[]}\n"), stuck.Body.Bytes()...))
	}))
	defer server.Close()
	client := NewClient(server.Listener.Addr().String(), Options{})
	defer client.Close()
	var last uint64
	for changes, err := range client.Watch(t.Context(), Between("", ""), 0) {
		if err != nil {
			require.Equal(t, TooSlow, CodeOf(err), "%v", err)
			break
		}
		last = changes.Revision
	}
	require.Equal(t, uint64(7), last, "what breaks off was not told")
}

// watchedStore reports one change to a watch. It then returns its failure, if it has one, or else blocks.
type watchedStore struct {
	fakeStore
	first chan kv.Watch
}

func (s *watchedStore) Do(ctx context.Context, r replica.Request) replica.Reply {
	if r.Watch.After < 8 {
		s.first <- *r.Watch
		return replica.Reply{Result: kv.Result{Code: kv.Done, Revision: 8, Events: []kv.Event{change(100 << 10)}}}
	}
	if s.failure == nil {
		<-ctx.Done()
	}
	return replica.Reply{Err: &replica.Error{Code: replica.Compacted, Definite: true}}
}

func TestClientWatchEndsOnCancelOrError(t *testing.T) {
	for end, q := range map[string]Query{"break": {Key: "a b+"}, "cancel": Between("a", "b"), "error": Between("a", "")} {
		store := &watchedStore{first: make(chan kv.Watch, 1)}
		if end == "error" {
			store.failure = &replica.Error{}
		}
		server := httptest.NewServer(NewHandler(store, HandlerOptions{Token: "secret"}))
		client := NewClient(server.Listener.Addr().String(), Options{Token: "secret"})
		ctx, cancel := context.WithCancel(t.Context())
		var got []Changes
		var last error
		for changes, err := range client.Watch(ctx, q, 5) {
			if last = err; err == nil {
				got = append(got, changes)
			}
			if end == "break" {
				break
			}
			if end == "cancel" {
				cancel()
			}
		}
		server.Close() // blocks until the client has hung up
		cancel()
		require.Len(t, got, 1, "%v", last)
		require.Equal(t, Changes{Revision: 8, Events: []Event{Event(change(100 << 10))}}, got[0])
		require.Equal(t, kv.Watch{Query: q, After: 5}, <-store.first)
		require.Equal(t, map[string]Code{"cancel": Unanswered, "error": replica.Compacted}[end], CodeOf(last))
		require.Equal(t, end == "cancel", errors.Is(last, context.Canceled))
	}
}
