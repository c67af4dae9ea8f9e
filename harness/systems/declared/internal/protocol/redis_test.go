package protocol

import (
	"bufio"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func reply(wire string) (any, error) {
	r := respReader{from: bufio.NewReaderSize(strings.NewReader(wire), 16)}
	return r.next()
}

func TestEveryKindOfReplyIsUnderstood(t *testing.T) {
	for wire, want := range map[string]any{
		"+OK\r\n":                              RawText("OK"),
		"-MOVED 1 h:2\r\n":                     redisError("MOVED 1 h:2"),
		":-12\r\n":                             json.Number("-12"),
		":+12\r\n":                             json.Number("12"),
		"$4\r\na\r\nb\r\n":                     RawText("a\r\nb"),
		"$0\r\n\r\n":                           RawText(""),
		"$-1\r\n":                              nil,
		"*-1\r\n":                              nil,
		"*0\r\n":                               []any{},
		"*3\r\n:1\r\n$-1\r\n*1\r\n-ERR no\r\n": []any{json.Number("1"), nil, []any{redisError("ERR no")}},
		"_\r\n":                                nil,
		"#t\r\n":                               true,
		",1.5\r\n":                             json.Number("1.5"),
		",inf\r\n":                             RawText("inf"),
		"(123456789012345678901\r\n":           json.Number("123456789012345678901"),
		"!5\r\nERR x\r\n":                      redisError("ERR x"),
		"=6\r\ntxt:ab\r\n":                     RawText("ab"),
		"~1\r\n:1\r\n":                         []any{json.Number("1")},
		"%1\r\n+a\r\n:1\r\n":                   map[string]any{"a": json.Number("1")},
		"|1\r\n+ttl\r\n:9\r\n+OK\r\n":          RawText("OK"),
		">2\r\n+invalidate\r\n*0\r\n+OK\r\n":   RawText("OK"),
		"+" + strings.Repeat("long ", 20) + "\r\n": RawText(strings.Repeat("long ", 20)),
	} {
		got, err := reply(wire)
		require.NoError(t, err, "%q", wire)
		require.Equal(t, want, got, "%q", wire)
	}
}

func TestMalformedRESPIsRejected(t *testing.T) {
	for _, wire := range []string{
		"", "+OK", "HTTP/1.1 400 Bad Request\r\n", "\r\n", "$x\r\n", "$-2\r\n", "$99999999999\r\n", "$5\r\nab\r\n",
		"*99999999\r\n", strings.Repeat("*1\r\n", 100) + ":1\r\n", "*2\r\n:1\r\n",
	} {
		_, err := reply(wire)
		require.Error(t, err, "%q", wire)
	}
}

func FuzzNoReplyTakesMuchMemoryOrPanics(f *testing.F) {
	for _, seed := range []string{"*2\r\n$1\r\na\r\n:1\r\n", "%1\r\n+a\r\n*0\r\n", "|1\r\n+a\r\n:1\r\n_\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, wire string) {
		if v, err := reply(wire); err == nil {
			_ = FormatValue(v)
		}
	})
}

func TestRedisDoesNotReconnectInTheMiddleOfAnOperation(t *testing.T) {
	l := &RedisConn{address: "127.0.0.1:1"}
	_, err := l.Send(t.Context(), Request{Words: []string{"EXEC"}, Continues: true})
	require.ErrorIs(t, err, errConnectionLost)
	require.ErrorIs(t, err, cluster.ErrNoEffect)
}
