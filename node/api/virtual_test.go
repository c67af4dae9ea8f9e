package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
	"senkei/node/transport/transporttest"
)

// pendingRequest is a request that waits for the test's answer.
type pendingRequest struct {
	replica.Request
	ctx    context.Context
	answer chan<- replica.Reply
}

// sendEvents answers a watch.
func (r pendingRequest) sendEvents(revision uint64, events ...kv.Event) {
	r.answer <- replica.Reply{Result: kv.Result{Code: kv.Done, Revision: revision, Events: events}}
	synctest.Wait()
}

// virtualNode is an HTTP server on virtual time. The test acts as its store.
type virtualNode struct {
	fakeStore
	*Handler
	t         *testing.T
	network   transporttest.Network
	questions chan pendingRequest
}

func play(t *testing.T, test func(t *testing.T, p *virtualNode)) {
	synctest.Test(t, func(t *testing.T) {
		p := &virtualNode{t: t, questions: make(chan pendingRequest, 2*limits.WatchesMax)}
		p.status.Applied, p.status.Commit = 7, 8
		p.Handler = NewHandler(p, HandlerOptions{})
		server, l := NewServer(p.Handler, slog.New(slog.DiscardHandler)), p.network.Listen("n1")
		go func() { _ = server.Serve(l) }()
		defer func() { _ = server.Close(); time.Sleep(time.Minute) }()
		test(t, p)
	})
}

func (n *virtualNode) Do(ctx context.Context, r replica.Request) replica.Reply {
	if r.Watch != nil {
		r.Watch = new(*r.Watch)
	}
	answer := make(chan replica.Reply, 1)
	n.questions <- pendingRequest{r, ctx, answer}
	select {
	case reply := <-answer:
		return reply
	case <-ctx.Done():
		return replica.Reply{Err: &replica.Error{Code: replica.Timeout}}
	}
}

// nextRequest returns the only new request to the store.
func (n *virtualNode) nextRequest() pendingRequest {
	n.t.Helper()
	synctest.Wait()
	require.Equal(n.t, 1, len(n.questions))
	return <-n.questions
}

// send writes text to a new connection.
func (n *virtualNode) send(text string) net.Conn {
	conn, err := n.network.Dial(n.t.Context(), "n1")
	require.NoError(n.t, err)
	n.t.Cleanup(func() { _ = conn.Close() })
	go func() { _, _ = io.WriteString(conn, text) }()
	return conn
}

func (n *virtualNode) get(target string) net.Conn {
	return n.send("GET " + target + " HTTP/1.1\r\nHost: n1\r\n\r\n")
}

func response(t *testing.T, conn net.Conn) *http.Response {
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	return resp
}

func text(t *testing.T, r io.Reader) string {
	all, err := io.ReadAll(r)
	require.NoError(t, err)
	return string(all)
}

// requireFree asserts that exactly this much of a semaphore is free.
func requireFree(t *testing.T, room *semaphore.Weighted, free int64) {
	t.Helper()
	synctest.Wait()
	require.True(t, room.TryAcquire(free), "there is less room")
	require.False(t, room.TryAcquire(1), "there is more room")
	room.Release(free)
}

func TestSlowClientTimesOut(t *testing.T) {
	for sent, want := range map[string]time.Duration{
		"GET /status HTTP/1.1\r\n":                                       5 * time.Second,
		"PUT /kv/x HTTP/1.1\r\nHost: n1\r\nContent-Length: 2\r\n\r\nv":   30 * time.Second,
		"GET /healthz HTTP/1.1\r\nHost: n1\r\n\r\n":                      5 * time.Minute,
		"GET /" + strings.Repeat("x", 2*limits.HeaderBytesMax) + " HTTP": 0,
	} {
		play(t, func(t *testing.T, p *virtualNode) {
			began := time.Now()
			text(t, p.send(sent))
			require.Equal(t, want, time.Since(began).Truncate(time.Second), "%.20s", sent)
			requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax)
		})
	}
	play(t, func(t *testing.T, p *virtualNode) {
		deaf := p.get("/healthz")
		time.Sleep(time.Minute + 1)
		require.Empty(t, text(t, deaf))
	})
}

func TestDisconnectCancelsRequest(t *testing.T) {
	for _, target := range []string{"/kv/x", "/watch"} {
		play(t, func(t *testing.T, p *virtualNode) {
			conn, q := p.get(target), p.nextRequest()
			require.NoError(t, q.ctx.Err())
			require.NoError(t, conn.Close())
			requireFree(t, p.watches, limits.WatchesMax)
			require.Error(t, q.ctx.Err())
		})
	}
}

func TestBodyHoldsQuotaUntilResponse(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		const size = 2 * limits.SmallBodyBytesMax
		sized, chunked := sizedPut(size, size), chunkedPut(size)+"0\r\n\r\n"
		first, q1 := p.send(sized), p.nextRequest()
		requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax-size)
		second, q2 := p.send(chunked), p.nextRequest()
		requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax-2*size)
		require.Equal(t, http.StatusBadRequest, response(t, p.send(strings.Replace(sized, "/x", "/x?no", 1))).StatusCode)
		require.Empty(t, p.questions)
		q1.sendEvents(1)
		q2.answer <- replica.Reply{Err: &replica.Error{Code: replica.LeaderLost}}
		require.Equal(t, http.StatusOK, response(t, first).StatusCode)
		require.Equal(t, http.StatusGatewayTimeout, response(t, second).StatusCode)
		requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax)
	})
}

func TestTheLongestBodyIsTakenAndALongerOneIsTooLarge(t *testing.T) {
	serve := func(method, target, body string, length int64) int {
		r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
		r.ContentLength = length
		NewHandler(&fakeStore{}, HandlerOptions{}).ServeHTTP(w, r)
		return w.Code
	}
	value := strings.Repeat("v", limits.ValueBytesMax)
	require.Equal(t, http.StatusOK, serve("PUT", "/kv/x", value, limits.ValueBytesMax))
	require.Equal(t, http.StatusOK, serve("PUT", "/kv/x", value, -1))
	require.Equal(t, http.StatusOK, serve("POST", "/kv/x/cas", `{"expect":"`+value+`","value":"`+value+`"}`, -1))
	require.Equal(t, http.StatusOK, serve("POST", "/txn", `{"then":[{"put":{"key":"x","value":"`+value+`"}}]}`, -1))
	for _, target := range []string{"/kv/x/append", "/kv/x/cas", "/kv/x/increment", "/kv/x/renew", "/txn", "/members", "/leader"} {
		require.Equal(t, http.StatusRequestEntityTooLarge, serve("POST", target, "", 1<<40), target)
	}
}

func TestWatchQueryParsing(t *testing.T) {
	for query, want := range map[string]kv.Watch{
		"":                     {Query: kv.Query{Range: true}, After: 7},
		"key=a%2Fb&after=0":    {Query: kv.Query{Key: "a/b"}},
		"prefix=a&after=9":     {Query: kv.Prefix("a"), After: 9},
		"from=a&to=m&after=12": {Query: kv.Query{Range: true, Key: "a", End: "m"}, After: 12},
	} {
		play(t, func(t *testing.T, p *virtualNode) {
			p.get("/watch?" + query)
			require.Equal(t, replica.Request{Watch: &want}, p.nextRequest().Request)
		})
	}
}

func TestWatchFlushesLinesUntilError(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		conn := p.get("/watch")
		p.nextRequest().sendEvents(9, kv.Event{Key: "k", Revision: 8, Deleted: true})
		resp := response(t, conn)
		require.Equal(t, http.StatusOK, resp.StatusCode)
		require.Equal(t, "application/x-ndjson", resp.Header.Get("Content-Type"))
		lines := bufio.NewReader(resp.Body)
		want := `{"revision":9,"events":[{"key":"k","revision":8,"deleted":true}]}`
		for revision := uint64(9); revision < 12; revision++ {
			line, err := lines.ReadString('\n')
			require.NoError(t, err)
			require.Equal(t, want+"\n", line)
			q := p.nextRequest()
			require.Equal(t, revision, q.Watch.After)
			time.Sleep(time.Hour)
			q.sendEvents(revision + 1)
			want = fmt.Sprintf(`{"revision":%d,"events":[]}`, revision+1)
		}
		_, err := lines.ReadString('\n')
		require.NoError(t, err)
		p.nextRequest().answer <- replica.Reply{Err: &replica.Error{Code: Stopping, Definite: true}}
		require.Equal(t, `{"code":"stopping","message":"the server is stopping","definite":true}`+"\n", text(t, lines))

		conn = p.get("/watch")
		p.nextRequest().answer <- replica.Reply{Err: &replica.Error{Code: replica.Compacted, Definite: true}}
		require.Equal(t, http.StatusGone, response(t, conn).StatusCode, "before the first line an error has its status")
		requireFree(t, p.watches, limits.WatchesMax)
	})
}

func TestWatchLimitIgnoresRefusedWatches(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		requireFree(t, p.watches, limits.WatchesMax)
		p.watches.TryAcquire(limits.WatchesMax - 1)
		require.Equal(t, http.StatusBadRequest, response(t, p.get("/watch?key=")).StatusCode)
		p.get("/watch")
		p.nextRequest()
		require.Contains(t, text(t, response(t, p.get("/watch")).Body), `"overloaded"`)
		requireFree(t, p.watches, 0)
	})
}

// change returns an event whose key and value together have the given length.
func change(bytes int) kv.Event {
	return kv.Event{Key: "k", Value: strings.Repeat("v", bytes-1), Revision: 8}
}

func TestUncontendedSlowWatchLastsOneMinute(t *testing.T) {
	for bytes, reserved := range map[int]int64{watchWriteBytes: 0, 10 * watchWriteBytes: 10 * watchWriteBytes} {
		play(t, func(t *testing.T, p *virtualNode) {
			p.get("/watch")
			p.nextRequest().sendEvents(8, change(bytes))
			time.Sleep(time.Minute - 1)
			requireFree(t, p.backlog.quota, limits.BacklogBytesMax-reserved)
			time.Sleep(time.Nanosecond)
			requireFree(t, p.backlog.quota, limits.BacklogBytesMax)
			requireFree(t, p.watches, limits.WatchesMax)
			require.Empty(t, p.questions)
		})
	}
}

// The backlog fits only one line, whose client does not read.
func TestWatchRequeriesAfterWaitingForQuota(t *testing.T) {
	const unit, room = 10 * watchWriteBytes, 30 * watchWriteBytes
	for says, c := range map[string]struct {
		then func(pendingRequest)
		held int64
	}{
		"less":     {func(q pendingRequest) { q.sendEvents(9, change(unit)) }, 2 * unit},
		"as much":  {func(q pendingRequest) { q.sendEvents(9, change(2*unit)) }, 2 * unit},
		"more":     {func(q pendingRequest) { q.sendEvents(9, change(room)) }, room},
		"an error": {func(q pendingRequest) { q.answer <- replica.Reply{Err: &replica.Error{Code: replica.Compacted}} }, 0},
	} {
		t.Run(says, func(t *testing.T) {
			play(t, func(t *testing.T, p *virtualNode) {
				p.backlog.quota.TryAcquire(limits.BacklogBytesMax - room)
				stuck := p.get("/watch")
				p.nextRequest().sendEvents(8, change(room))
				time.Sleep(10*time.Second + 1) // no other watch needs the quota meanwhile
				conn := p.get("/watch")
				p.nextRequest().sendEvents(8, change(2*unit))
				time.Sleep(time.Second - 2)
				require.Empty(t, p.questions)
				time.Sleep(time.Nanosecond)
				q := p.nextRequest()
				require.Equal(t, uint64(7), q.Watch.After, "it has told nothing yet")
				require.Zero(t, p.backlog.waiting.Load())
				c.then(q)
				requireFree(t, p.backlog.quota, room-c.held)

				told := strings.Split(text(t, response(t, stuck).Body), "\n")
				require.Len(t, told, 3)
				require.Contains(t, told[1], `{"code":"too_slow"`)
				require.NoError(t, conn.Close())
				requireFree(t, p.backlog.quota, room)
			})
		})
	}
}

func TestWaitingWatchHoldsNoQuota(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		const unit = 10 * watchWriteBytes
		p.backlog.quota.TryAcquire(limits.BacklogBytesMax)
		conn := p.get("/watch")
		p.nextRequest().sendEvents(8, change(unit))
		p.backlog.quota.Release(unit)
		p.nextRequest().sendEvents(9, change(2*unit))
		p.backlog.quota.Release(unit)
		p.nextRequest().sendEvents(10, change(3*unit))
		require.NoError(t, conn.Close())
		requireFree(t, p.backlog.quota, 2*unit)
		requireFree(t, p.watches, limits.WatchesMax)
		require.Zero(t, p.backlog.waiting.Load())
		require.Empty(t, p.questions)
	})
}
