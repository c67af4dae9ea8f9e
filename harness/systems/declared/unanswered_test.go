package declared

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/testport"
)

// mysqlGreeting is the initial handshake packet of a MySQL server.
const mysqlGreeting = "\x45\x00\x00\x00\x0a5\x00\x01\x00\x00\x0012345678\x00\x00\x82\x2d\x02\x00\x08\x00\x15" +
	"\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" + "123456789012\x00mysql_native_password\x00"

// silentServer greets each client, reads its request and hangs up without an answer.
func silentServer(t *testing.T, greeting string) net.Listener {
	l, err := net.Listen("tcp", testport.Reserve(t))
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() }) // it may be closed
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Write([]byte(greeting))
			_, _ = conn.Read(make([]byte, 4096))
			_ = conn.Close()
		}
	}()
	return l
}

func TestUnansweredOperationIsUnknownOnlyIfSent(t *testing.T) {
	for _, row := range []struct{ protocol, question, greeting string }{
		{"http", "PUT /k", ""},
		{"redis", "[SET, k, 1]", ""},
		{"nats", "k", "INFO {}\r\n"},
		{"postgres", "SELECT 1", ""},
		{"mysql", "SELECT 1", mysqlGreeting},
	} {
		t.Run(row.protocol, func(t *testing.T) {
			d := read(t, fmt.Sprintf(`system: silent
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
clients: {user: u, database: d}
objects: {register: {write: {%s: %s, answers: [{is: ok}]}}}
`, row.protocol, row.question))
			l := silentServer(t, row.greeting)
			at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": l.Addr().String()}}
			write := history.Input{F: history.Write, Key: "k", Value: "1"}
			_, err := invoke(t, New(d, Options{}), at, history.OnRegister, write)
			want := history.Failed // the server hung up during the handshake, before the request
			if row.protocol == "http" || row.protocol == "redis" {
				want = history.Unknown
			}
			require.Equal(t, want, cluster.OutcomeOf(err), "%v", err)
			require.NoError(t, l.Close())
			_, err = invoke(t, New(d, Options{}), at, history.OnRegister, write)
			require.ErrorIs(t, err, cluster.ErrNoEffect)
		})
	}
}
