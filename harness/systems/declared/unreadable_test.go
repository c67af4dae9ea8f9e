package declared

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

var readOfK = history.Input{F: history.Read, Key: "k"}

func TestEachLineForAnUnreadableValueSettlesIt(t *testing.T) {
	advice := regexp.MustCompile("line 7 of the description accepts .* put (\\{.*\\}) before that rule.*? `(as: .*?)`")
	for _, c := range []struct{ path, encoding, sound, odd string }{
		{"value: .", "", "5", ""},
		{"value: .", "", "5", "it's  \x00\xff busy"},
		{"value: v", "", `{"v": 5}`, `{"retry": true}`},
		{"value: v", "", `{"v": 5}`, `{"v": 5`},
		{"has: v, value: v", "", `{"v": 5}`, `{"v": 5, "v": 6}`},
		{"value: v", ", as: text", `{"v": "5"}`, `{"v": "5x"}`},
		{"value: v", ", as: base64", `{"v": "NQ=="}`, `{"v": "N"}`},
		{`value: ., each: "{{.v}}"`, "", `{"v": 5}`, `{"w": 5}`},
	} {
		read := func(rules, body string) (history.Output, error) {
			return invoke(t, registerWithRules(t, rules, "{is: ok}"), fixedServer(t, 200, body, nil), history.OnRegister, readOfK)
		}
		accepts := fmt.Sprintf("{status: 200, is: ok, %s%s}", c.path, c.encoding)
		_, err := read(accepts, c.odd)
		require.Equal(t, history.ValueUnreadable, cluster.ErrorKindOf(err), c.odd)
		lines := advice.FindStringSubmatch(err.Error())
		require.NotNil(t, lines, err)

		named, lenient := lines[1]+", "+accepts, fmt.Sprintf("{status: 200, is: ok, %s, %s}", c.path, lines[2])
		_, err = read(named, c.odd)
		require.ErrorContains(t, err, "classes as `info`", named)
		out, err := read(lenient, c.odd)
		require.NoError(t, err, lenient)
		require.Contains(t, out.Value, "corrupt")

		for _, rules := range []string{named, lenient} {
			out, err := read(rules, c.sound)
			require.NoError(t, err, rules)
			require.Equal(t, history.Value("5"), out.Value, rules)
		}
	}
}

func TestANullFieldIsNoCorruptValue(t *testing.T) {
	sys := registerWithRules(t, "{status: 200, is: ok, value: v, as: any}", "{is: ok}")
	out, err := invoke(t, sys, fixedServer(t, 200, `{"v": null}`, nil), history.OnRegister, readOfK)
	require.NoError(t, err)
	require.Equal(t, history.Absent, out.Value)
}

func TestAnAnswerThatEndsEarlyIsNotCalledUnreadable(t *testing.T) {
	sys := registerWithRules(t, "{status: 200, is: ok, value: .}", "{is: ok}")
	for rest, want := range map[string]history.ErrorKind{
		"Content-Length: 9\r\n\r\n[1,": history.OtherError,
		"Content-Length: 3\r\n\r\n[1,": history.ValueUnreadable,
		"\r\n[1,":                      history.ValueIncomplete,
		"\r\n":                         history.ValueIncomplete,
		"\r\nbusy":                     history.ValueUnreadable,
	} {
		_, err := invoke(t, sys, closingServer(t, rest), history.OnRegister, readOfK)
		require.Equal(t, want, cluster.ErrorKindOf(err), "%q: %v", rest, err)
	}
}

func TestAnAnswerThatEndsEarlyIsNoCorruptValue(t *testing.T) {
	for _, fields := range []string{
		"value: ., as: any", "value: v, as: any", "value: ., as: text-or-any", "value: v, as: base64-or-any",
	} {
		read := func(first, rest string) (history.Output, error) {
			sys := registerWithRules(t, first+"{status: 200, is: ok, "+fields+"}", "{is: ok}")
			return invoke(t, sys, closingServer(t, rest), history.OnRegister, readOfK)
		}

		for _, rest := range []string{"\r\n", "\r\n{\"v\": 4"} {
			_, err := read("", rest)
			require.Equal(t, history.ValueIncomplete, cluster.ErrorKindOf(err), "%s, %q: %v", fields, rest, err)

			line := regexp.MustCompile(`put (\{.*\}) before that rule`).FindStringSubmatch(err.Error())
			require.NotNil(t, line, err)
			_, err = read(line[1]+", ", rest)
			require.ErrorContains(t, err, "classes as `info`")
		}

		for _, rest := range []string{"Content-Length: 0\r\n\r\n", "\r\n#?"} {
			out, err := read("", rest)
			require.NoError(t, err, "%s, %q", fields, rest)
			require.Contains(t, out.Value, "corrupt")
		}
	}
}

// closingServer returns a node that answers with the status line of a 200 and then rest, and closes the connection.
func closingServer(t *testing.T, rest string) cluster.Node {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(conn, "HTTP/1.0 200 OK\r\n"+rest)
		_ = conn.Close()
	}))
	t.Cleanup(server.Close)
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"client": server.Listener.Addr().String()}}
}

func TestOnlyTheStoresWordsAreQuoted(t *testing.T) {
	sys := registerWithRules(t, "{is: ok, value: .}", "{status: 200, is: ok}, {status: 307, is: fail}")
	for body, answer := range map[string]string{"": "307", "moved\n": `307 "moved"`} {
		_, err := invoke(t, sys, fixedServer(t, 307, body, nil), history.OnRegister, history.Input{F: history.Write, Value: "1"})
		require.ErrorIs(t, err, cluster.ErrNoEffect)
		require.EqualError(t, err, answer+", which line 8 of the description classes as `fail`")
	}
}
