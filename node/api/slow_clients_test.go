package api

import (
	"fmt"
	"math"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
)

const putHead = "PUT /kv/x HTTP/1.1\r\nHost: n1\r\n"

func sizedPut(declared, sent int) string {
	return fmt.Sprintf("%sContent-Length: %d\r\n\r\n%s", putHead, declared, strings.Repeat("v", sent))
}

// chunkedPut returns a request that lacks its final chunk.
func chunkedPut(sent int) string {
	return fmt.Sprintf("%sTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", putHead, sent, strings.Repeat("v", sent))
}

// requireServed sends a request, and asserts that it succeeds within the given time.
func (n *virtualNode) requireServed(request string, within time.Duration) {
	n.t.Helper()
	synctest.Wait()
	conn := n.send(request)
	time.Sleep(within)
	n.nextRequest().sendEvents(1)
	require.Equal(n.t, http.StatusOK, response(n.t, conn).StatusCode)
}

func requireOverloaded(t *testing.T, conn net.Conn) {
	t.Helper()
	require.Regexp(t, `"overloaded".*"definite":true`, text(t, response(t, conn).Body))
}

func TestStalledUploadsDelayNobody(t *testing.T) {
	for _, stalled := range []string{chunkedPut(1), chunkedPut(50_000), sizedPut(1<<20, 0), sizedPut(1<<20, 50_000)} {
		play(t, func(t *testing.T, p *virtualNode) {
			for range 100 {
				p.send(stalled)
			}
			p.requireServed(sizedPut(1<<20, 1<<20), 0)
			p.requireServed(chunkedPut(1<<20)+"0\r\n\r\n", 0)

			time.Sleep(time.Minute)
			requireFree(t, p.uploads, limits.UploadsBytesMax)
		})
	}
}

func TestStalledUploadLosesMemoryThatOthersWaitFor(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		p.uploads.TryAcquire(limits.UploadsBytesMax)
		p.bodies.TryAcquire(limits.BodiesBytesMax - limits.ValueBytesMax)
		stalled := p.send(chunkedPut(50_000))
		time.Sleep(10 * time.Second)
		requireFree(t, p.bodies.Weighted, 0)

		p.requireServed(chunkedPut(1)+"0\r\n\r\n", 0)
		p.requireServed(chunkedPut(50_000)+"0\r\n\r\n", transferGrace)
		requireOverloaded(t, stalled)
		requireFree(t, p.bodies.Weighted, limits.ValueBytesMax)
	})
}

func TestAQueueOfStalledUploadsIsRefusedTogether(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		p.uploads.TryAcquire(limits.UploadsBytesMax)
		for range 200 {
			p.send(chunkedPut(50_000))
		}
		time.Sleep(evictionWait - time.Millisecond)
		p.requireServed(sizedPut(50_000, 50_000), evictionWait)
	})
}

func TestABrokenUploadIsNotStored(t *testing.T) {
	for _, part := range []string{chunkedPut(1), chunkedPut(50_000), sizedPut(60_000, 50_000)} {
		play(t, func(t *testing.T, p *virtualNode) {
			conn := p.send(part)
			synctest.Wait()
			require.NoError(t, conn.Close())
			requireFree(t, p.uploads, limits.UploadsBytesMax)
			require.Empty(t, p.questions)
		})
	}
}

func largeReply() replica.Reply {
	return replica.Reply{Result: kv.Result{Code: kv.Done, Found: true, Value: strings.Repeat("v", 100_000)}}
}

func TestUnreadReplyLosesMemoryThatOthersWaitFor(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		const room = 150_000
		p.replies.TryAcquire(limits.RepliesBytesMax - room)
		body := fmt.Sprintf(`{"expect":null,"value":%q}`, strings.Repeat("v", 50_000))
		p.send(fmt.Sprintf("POST /kv/x/cas HTTP/1.1\r\nHost: n1\r\nContent-Length: %d\r\n\r\n%s", len(body), body))
		p.nextRequest().answer <- largeReply()
		requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax)

		reader := p.get("/kv/x")
		p.nextRequest().answer <- largeReply()
		require.Contains(t, text(t, response(t, reader).Body), `"found":true`)
		requireFree(t, p.replies.Weighted, room)
	})
}

func TestReplyWithoutRoomIsDefiniteOnlyForARead(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		p.replies.TryAcquire(limits.RepliesBytesMax)
		reader := p.get("/kv/x")
		p.nextRequest().answer <- largeReply()
		requireOverloaded(t, reader)

		writer := p.put("v")
		p.nextRequest().answer <- largeReply()
		require.Equal(t, http.StatusGatewayTimeout, response(t, writer).StatusCode)
	})
}

func TestHoardedConnectionsMakeRoomForANewClient(t *testing.T) {
	for _, sent := range []string{"", "GET /hea", "GET /healthz HTTP/1.1\r\nHost: n1\r\n\r\n", sizedPut(9, 1)} {
		play(t, func(t *testing.T, p *virtualNode) {
			p.connections.limit = 4
			waiting, open := p.put("v"), p.nextRequest()
			first := p.send(sent)
			for range 20 {
				synctest.Wait()
				p.send(sent)
			}
			p.requireServed(sizedPut(1, 1), evictionGrace)

			_, err := first.Write([]byte("x"))
			require.Error(t, err)
			open.sendEvents(1)
			require.Equal(t, http.StatusOK, response(t, waiting).StatusCode)
		})
	}
}

func TestANewConnectionIsRefusedIfAllAreBusy(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		p.connections.limit = 1
		watch, _ := p.get("/watch"), p.nextRequest()

		began := time.Now()
		for range 2 * refusalsMax {
			requireOverloaded(t, p.put("v"))
		}
		require.Equal(t, evictionGrace, time.Since(began))
		require.Empty(t, p.questions)

		require.NoError(t, watch.Close())
		p.requireServed(sizedPut(1, 1), 0)
	})
}

func TestConnectionsLeaveDescriptorsFree(t *testing.T) {
	for files, want := range map[uint64]int{128: 16, 256: 64, 1024: 832, math.MaxUint64: limits.ClientConnectionsMax} {
		require.Equal(t, want, connectionsMax(files))
	}
}
