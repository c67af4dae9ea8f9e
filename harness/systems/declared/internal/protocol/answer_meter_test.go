package protocol

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

// oneConnectionServer returns a node that serves a single connection.
func oneConnectionServer(t *testing.T, serve func(net.Conn)) cluster.Node {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var serving sync.WaitGroup
	serving.Go(func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			serve(conn)
		}
	})

	t.Cleanup(func() {
		_ = l.Close()
		serving.Wait()
	})
	return clientAt(l.Addr().String())
}

func TestUnfinishedAnswersShareALimit(t *testing.T) {
	block := make([]byte, MaxResponseBytes)
	receive := func(m *answerMeter, size int) error {
		_, err := m.read(bytes.NewReader(block), block[:size])
		return err
	}
	long := make([]answerMeter, maxArrivingBytes/MaxResponseBytes)
	for i := range long {
		require.NoError(t, receive(&long[i], MaxResponseBytes))
		defer long[i].close()
	}

	var late, small, later answerMeter
	require.ErrorIs(t, receive(&late, MaxResponseBytes), errManyLongAnswers)
	require.NoError(t, receive(&small, smallAnswerBytes))

	long[0].close()
	require.NoError(t, receive(&later, MaxResponseBytes))
	later.close()
}

func TestEndlessPushMessagesNeedNoStack(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(8 << 20))
	r := respReader{from: bufio.NewReader(strings.NewReader(strings.Repeat(">0\r\n", 200_000) + "+OK\r\n"))}
	reply, err := r.next()
	require.NoError(t, err)
	require.Equal(t, RawText("OK"), reply)
}

func TestOnlyAControlLineAnnouncesANATSMessage(t *testing.T) {
	const long = "MSG k 1 99000000\r\n"
	for stream, want := range map[string]error{
		"PING\r\n" + long:                  errLongAnswer,
		"MSG k 1 2\r\nab\r\nH" + long:      errLongAnswer,
		"MSG k 1 19\r\n\n" + long + "\r\n": nil,
	} {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			_, _ = io.WriteString(far, stream)
		}()
		s := &natsSocket{socket: &socket{Conn: near}}
		_, err := io.ReadAll(iotest.OneByteReader(s))
		require.Equal(t, want, err, "%q", stream)
		require.NoError(t, s.Close())
	}
}

func TestAWatchKeepsFewLongMessages(t *testing.T) {
	stream := strings.Repeat(`"`+strings.Repeat("x", 1<<20)+`"`, 20)
	w := WatchConn{messages: make(chan json.RawMessage, streamBacklog)}
	w.read(strings.NewReader(stream), new(answerMeter))
	require.ErrorIs(t, w.err, errStreamBacklog)
	require.Len(t, w.messages, 15)
}

func clientAt(address string) cluster.Node {
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"client": address}}
}
