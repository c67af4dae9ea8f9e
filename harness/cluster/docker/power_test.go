package docker

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/history"
)

func TestANodeWithoutPowerIsSilentUntilItIsBack(t *testing.T) {
	ctx := t.Context()
	runtime := New(newRuns(t).options())
	if err := runtime.checkVisibility(); err != nil {
		t.Skipf("needs a daemon on this machine: %v", err)
	}
	started, err := runtime.Start(ctx, clustertest.System(t), history.OnRegister, two)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, started.Close()) })
	c := started.(*Cluster)
	// The node's gate would hide the difference between a reset and an end of file.
	address := addr(c.nodes["n1"].ip.String(), c.nodes["n1"].portNumbers["client"])
	keepAlive := net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 120}
	dialer := net.Dialer{Timeout: time.Minute, KeepAliveConfig: keepAlive}
	conn, err := dialer.Dial("tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	ask := func(within time.Duration) error {
		require.NoError(t, conn.SetDeadline(time.Now().Add(within)))
		if _, err := io.WriteString(conn, "GET /register HTTP/1.1\r\nHost: n1\r\n\r\n"); err != nil {
			return err
		}
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	const moment = 300 * time.Millisecond

	kill := func() error {
		require.NoError(t, ask(time.Minute), "the node serves until it dies")
		require.NoError(t, c.LoseClients(ctx, cluster.ClientLoss{Answers: true}, "n1"))
		require.ErrorIs(t, ask(moment), os.ErrDeadlineExceeded) // the answer stays in the node's queue
		return c.Kill(ctx, "n1")
	}
	require.NoError(t, c.KillSilently(ctx, kill, "n1"))
	require.NoError(t, c.LoseClients(ctx, cluster.ClientLoss{}, "n1"))
	_, err = net.DialTimeout("tcp", address, moment)
	require.True(t, os.IsTimeout(err), "%v", err)

	links := []cluster.Link{{From: "n1", To: "n2"}, {From: "n2", To: "n1"}}
	for _, connect := range []bool{false, true} {
		results, err := c.TestLinks(ctx, links, cluster.LinkTest{Packets: 1, Bytes: 64, Connect: connect, Wait: time.Minute})
		require.NoError(t, err)
		require.Equal(t, 2, results[0].Received+results[1].Received, "the links themselves are whole")
	}

	require.NoError(t, c.Restart(ctx, "n1"))
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, syscall.ECONNRESET, "a keep-alive finds that the connection and its queue are gone")

	conn, err = dialer.Dial("tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, ask(time.Minute))
	require.NoError(t, c.KillSilently(ctx, func() error { return c.Kill(ctx, "n1") }, "n1"))
	require.ErrorIs(t, ask(moment), os.ErrDeadlineExceeded, "no end of file arrives")
}
