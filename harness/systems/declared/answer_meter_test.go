package declared

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// repeatTo writes unit until that fails, or far more than any answer may have.
func repeatTo(w io.Writer, unit string) {
	for sent := 0; sent < 8*protocol.MaxResponseBytes; sent += len(unit) {
		if _, err := io.WriteString(w, unit); err != nil {
			return
		}
	}
}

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

func TestAnEndlessAnswerIsUnclear(t *testing.T) {
	block := strings.Repeat("x", 1<<15)
	reply := func(conn net.Conn, text string) {
		_, _ = conn.Read(make([]byte, 4096))
		_, _ = io.WriteString(conn, text)
	}
	const (
		postgresReady  = "Z\x00\x00\x00\x05I"
		postgresLogin  = "R\x00\x00\x00\x08\x00\x00\x00\x00" + postgresReady
		mysqlLogin     = "\x07\x00\x00\x02\x00\x00\x00\x02\x00\x00\x00"
		mysqlOneColumn = "\x01\x00\x00\x01\x01" +
			"\x17\x00\x00\x02\x03def\x00\x00\x00\x01v\x00\x0c\x21\x00\xff\x00\x00\x00\xfd\x00\x00\x00\x00\x00" +
			"\x05\x00\x00\x03\xfe\x00\x00\x02\x00"
	)

	for _, row := range []struct {
		name, question string
		serve          func(net.Conn)
	}{
		{"http", "http: PUT /k", func(conn net.Conn) {
			reply(conn, "HTTP/1.1 200 OK\r\n\r\n")
			repeatTo(conn, block)
		}},
		{"http stream", `http: PUT /k, stream: {items: events, until: {last: "1"}}`, func(conn net.Conn) {
			reply(conn, "HTTP/1.1 200 OK\r\n\r\n\"")
			repeatTo(conn, block)
		}},
		{"redis", "redis: [SET, k, 1]", func(conn net.Conn) {
			reply(conn, "+")
			repeatTo(conn, block)
		}},
		{"postgres notices", "postgres: SELECT 1", func(conn net.Conn) {
			reply(conn, postgresLogin)
			notice, _ := (&pgproto3.NoticeResponse{Message: block}).Encode(nil)
			reply(conn, "")
			repeatTo(conn, string(notice))
		}},
		{"postgres row", "postgres: SELECT 1", func(conn net.Conn) {
			reply(conn, postgresLogin)
			reply(conn, "D\x7f\x00\x00\x00")
			repeatTo(conn, block)
		}},
		{"mysql", "mysql: SELECT 1", func(conn net.Conn) {
			_, _ = io.WriteString(conn, mysqlGreeting)
			reply(conn, mysqlLogin)
			reply(conn, mysqlOneColumn)
			var rows []byte
			for i := range 256 { // the sequence numbers wrap around
				rows = append(append(rows, 3, 0x80, 0, byte(i+4), 0xfc, 0, 0x80), block...)
			}
			repeatTo(conn, string(rows))
		}},
		{"nats", "nats: k", func(conn net.Conn) {
			_, _ = io.WriteString(conn, `INFO {"max_payload":1024}`+"\r\n")

			// The client may send its subscription apart from the request. A message that came before the request would
			// rightly make the operation fail.
			for lines := bufio.NewScanner(conn); lines.Scan() && !strings.Contains(lines.Text(), "PUB k "); {
				if lines.Text() == "PING" {
					_, _ = io.WriteString(conn, "PONG\r\n")
				}
			}
			_, _ = io.WriteString(conn, "MSG k 1 99000000\r\n")
			repeatTo(conn, block)
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			d := read(t, fmt.Sprintf(`system: endless
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
clients: {user: u, database: d}
objects: {register: {write: {%s, answers: [{is: ok}]}}}
`, row.question))
			write := history.Input{F: history.Write, Key: "k", Value: "1"}
			_, err := invoke(t, New(d, Options{}), oneConnectionServer(t, row.serve), history.OnRegister, write)
			require.Equal(t, history.Unknown, cluster.OutcomeOf(err), "%v", err)
			require.ErrorIs(t, err, cluster.ErrMayServe)
		})
	}
}

func TestAConnectionCarriesAnyNumberOfLongAnswers(t *testing.T) {
	const size = protocol.MaxResponseBytes / 4
	at := fixedServer(t, 200, strings.Repeat("x", size), nil)
	c := registerWithRules(t, "{is: absent}", "{is: ok}").Open(at, history.OnRegister)
	defer c.Close()
	for range 10 {
		_, err := c.Invoke(t.Context(), history.Input{F: history.Read, Key: "k"})
		require.NoError(t, err)
	}
}
