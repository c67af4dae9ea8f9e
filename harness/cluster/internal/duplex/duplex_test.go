package duplex

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/internal/openfiles"
)

func socketPair(t *testing.T) (a, b *net.TCPConn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	dialled, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	accepted, err := listener.Accept()
	require.NoError(t, err)

	t.Cleanup(func() { _, _ = dialled.Close(), accepted.Close() })
	return dialled.(*net.TCPConn), accepted.(*net.TCPConn)
}

// joinedPair returns the outer ends of a joined connection, and a channel that is closed when Join returns.
func joinedPair(t *testing.T) (client, server *net.TCPConn, ended chan struct{}) {
	client, front := socketPair(t)
	back, server := socketPair(t)
	ended = make(chan struct{})
	go func() {
		defer close(ended)
		Join(t.Context(), front, back)
	}()

	t.Cleanup(func() { <-ended })
	return client, server, ended
}

// addStalls adds stalls that last until the test ends.
func addStalls(t *testing.T, count int) {
	for range count {
		t.Cleanup(new(Flow).addStall(func() {}))
	}
}

func awaitStall(t *testing.T) {
	require.Eventually(t, func() bool {
		stalls.Lock()
		defer stalls.Unlock()
		return stalls.Len() > 0
	}, time.Minute, time.Millisecond)
}

func sendAll(t *testing.T, conn *net.TCPConn, text string) {
	_, err := io.WriteString(conn, text)
	require.NoError(t, err)
	require.NoError(t, conn.CloseWrite())
}

func requireStream(t *testing.T, conn net.Conn, want string) {
	got, err := io.ReadAll(conn)
	require.NoError(t, err)
	require.Equal(t, want, string(got))
}

func TestAStalledConnectionLastsWhileThereIsRoom(t *testing.T) {
	client, server, _ := joinedPair(t)
	sendAll(t, client, "request")
	awaitStall(t)
	addStalls(t, openfiles.StalledMax()-1)

	requireStream(t, server, "request")
	sendAll(t, server, "answer")
	requireStream(t, client, "answer")
}

func TestADroppedConnectionStillDeliversItsRequest(t *testing.T) {
	client, server, ended := joinedPair(t)
	sendAll(t, client, "request")
	awaitStall(t)
	addStalls(t, openfiles.StalledMax())
	<-ended

	requireStream(t, server, "request")
	_, err := io.ReadAll(client)
	require.Error(t, err, "the missing answer must not look like an empty one")
}

func TestAnIdleConnectionIsNeverDropped(t *testing.T) {
	client, server, _ := joinedPair(t)
	addStalls(t, 2*openfiles.StalledMax())

	sendAll(t, client, "request")
	requireStream(t, server, "request")
}

func TestAnUnreadStreamIsDroppedWithAReset(t *testing.T) {
	client, server, ended := joinedPair(t)
	go func() {
		for block := make([]byte, 1<<16); ; {
			if _, err := client.Write(block); err != nil {
				return
			}
		}
	}()

	// A write that was merely slow may have counted as a stall, so one round need not be enough.
	require.Eventually(t, func() bool {
		addStalls(t, openfiles.StalledMax())
		select {
		case <-ended:
			return true
		default:
			return false
		}
	}, time.Minute, 10*time.Millisecond)
	_, err := io.Copy(io.Discard, server)
	require.Error(t, err, "a part of the request must not look like all of it")
}

func TestAnUnansweredDialIsDropped(t *testing.T) {
	failure := make(chan error)
	go func() {
		_, err := Dial(t.Context(), func(ctx context.Context) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		failure <- err
	}()

	awaitStall(t)
	addStalls(t, openfiles.StalledMax())
	require.ErrorIs(t, <-failure, context.Canceled)
}

// flowAt returns a flow whose data has passed so long ago, earliest first.
func flowAt(ago ...time.Duration) *Flow {
	var f Flow
	now := time.Now()
	for _, d := range ago {
		f.Note(now.Add(-d))
	}
	return &f
}

func TestOnlyDataThatKeepsComingIsAStream(t *testing.T) {
	for name, c := range map[string]struct {
		ago    []time.Duration
		isBusy bool
	}{
		"no data":                {nil, false},
		"an answer in two parts": {[]time.Duration{time.Millisecond, 0}, false},
		"heartbeats":             {[]time.Duration{8 * time.Second, 4 * time.Second}, true},
		"a stream that ended":    {[]time.Duration{20 * time.Second, 15 * time.Second}, false},
		"an answer after that":   {[]time.Duration{20 * time.Second, 15 * time.Second, 0}, false},
	} {
		f := flowAt(c.ago...)
		require.Equal(t, c.isBusy, f.IsBusy(time.Now()), name)
	}
}

func TestTheIdlestStallIsDroppedAndNeverAStream(t *testing.T) {
	countDropped := openfiles.WatchDropped()
	var dropped []string
	add := func(name string, f *Flow) { t.Cleanup(f.addStall(func() { dropped = append(dropped, name) })) }

	// The data of the streams lies in the future, so that a slow test cannot make them idle.
	for range openfiles.StalledMax() + 1 {
		add("stream", flowAt(-time.Hour, -time.Hour-time.Second))
	}
	answered := new(Flow)
	add("answered", answered)
	add("silent", new(Flow))
	answered.Note(time.Now().Add(time.Hour))

	addStalls(t, openfiles.StalledMax()-2)
	require.Empty(t, dropped)
	addStalls(t, 1)
	require.Equal(t, []string{"silent"}, dropped)
	require.Equal(t, 1, countDropped())
}

func TestAHalfClosedStreamOutlastsIdleConnections(t *testing.T) {
	client, server, _ := joinedPair(t)
	sendAll(t, client, "watch")
	awaitStall(t)
	for range 2 {
		time.Sleep(streamTime)
		_, err := io.WriteString(server, "x")
		require.NoError(t, err)
		_, err = io.ReadFull(client, make([]byte, 1))
		require.NoError(t, err)
	}

	addStalls(t, 2*openfiles.StalledMax())
	sendAll(t, server, "more")
	requireStream(t, client, "more")
}
