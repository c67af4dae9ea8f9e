package api

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/limits"
	"senkei/node/replica"
)

func (n *virtualNode) put(value string) net.Conn {
	return n.send(fmt.Sprintf("PUT /kv/x HTTP/1.1\r\nHost: n1\r\nContent-Length: %d\r\n\r\n%s", len(value), value))
}

func TestLargeWritesWaitTheirTurn(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		value := strings.Repeat("v", 200_000)
		conns := make([]net.Conn, 2*limits.BodiesBytesMax/len(value))
		p.uploads.TryAcquire(limits.UploadsBytesMax - 1<<20) // most bodies have to wait half-read
		for i := range conns {
			conns[i] = p.put(value)
		}
		for range conns {
			synctest.Wait()
			require.NotEmpty(t, p.questions)
			require.LessOrEqual(t, len(p.questions)*len(value), limits.WritesBytesMax)
			(<-p.questions).sendEvents(1)
		}
		for _, conn := range conns {
			require.Equal(t, http.StatusOK, response(t, conn).StatusCode)
		}
		requireFree(t, p.bodies.Weighted, limits.BodiesBytesMax)
		requireFree(t, p.writes.Weighted, limits.WritesBytesMax)
	})
}

func TestOnlyALargeWriteIsRepeatedIfTheLeaderHadNoRoom(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		overloaded := replica.Reply{Err: &replica.Error{Code: replica.Overloaded, Definite: true}}
		small := p.put("v")
		p.nextRequest().answer <- overloaded
		require.Equal(t, http.StatusServiceUnavailable, response(t, small).StatusCode)

		conn := p.put(strings.Repeat("v", largeWriteBytes))
		p.nextRequest().answer <- overloaded
		time.Sleep(overloadPause)
		p.nextRequest().answer <- replica.Reply{Err: &replica.Error{Code: replica.LeaderLost}}
		require.Equal(t, http.StatusGatewayTimeout, response(t, conn).StatusCode)
		require.Empty(t, p.questions)
	})
}

func TestRequestWhoseTurnNeverComesIsRefused(t *testing.T) {
	play(t, func(t *testing.T, p *virtualNode) {
		value := strings.Repeat("v", limits.SmallBodyBytesMax+1)
		for q, size := range map[*quota]int64{p.bodies: limits.BodiesBytesMax, p.writes: limits.WritesBytesMax} {
			require.True(t, q.TryAcquire(size))
			began := time.Now()
			require.Contains(t, text(t, response(t, p.put(value)).Body), `"overloaded"`)
			require.Equal(t, queueTimeout, time.Since(began))

			q.waiting.Store(limits.QueuedRequestsMax)
			require.Contains(t, text(t, response(t, p.put(value)).Body), `"overloaded"`)
			require.Equal(t, queueTimeout, time.Since(began), "a full queue refuses at once")
			q.Release(size)
		}
		require.Empty(t, p.questions)
	})
}
