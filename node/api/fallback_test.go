package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAWriteInDoubtIsRepeatedAtTheFallback(t *testing.T) {
	const done, refused = `200 {}`, `503 {"code":"no_leader","definite":true}`
	for name, test := range map[string]struct {
		first, second        string
		after                time.Duration
		succeeds, isDefinite bool
	}{
		"an answer":                 {first: done, after: time.Hour, succeeds: true},
		"a refusal":                 {first: refused, after: time.Hour, isDefinite: true},
		"a lost answer":             {first: "drop", second: done, after: time.Hour, succeeds: true},
		"silence":                   {first: "hang", second: done, after: time.Second, succeeds: true},
		"a refusal by the fallback": {first: "drop", second: refused, after: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			home, other := serveScript(t, done, test.first), serveScript(t, test.second)
			c := home.client(t, Options{})
			fallback := Fallback{Addr: other.addr, After: test.after}
			c.SetFallback(&fallback)
			_, err := c.Put(t.Context(), "x", "opens the session")
			require.NoError(t, err)

			_, err = c.Put(t.Context(), "x", "v")
			require.Equal(t, test.succeeds, err == nil)
			require.Equal(t, test.isDefinite, err != nil && Definite(err))
			require.Equal(t, test.second != "", fallback.Used)
			require.Equal(t, home.addr, c.addr)
			if fallback.Used {
				want := home.requests()[0]
				want.seq, want.body = "2", "v"
				require.Equal(t, []receivedRequest{want}, other.requests())
			}
		})
	}
}

func TestTheFirstWriteOfASessionIsNotRepeated(t *testing.T) {
	other := serveScript(t)
	c := serveScript(t, "drop").client(t, Options{})
	c.SetFallback(&Fallback{Addr: other.addr, After: time.Hour})

	_, err := c.Put(t.Context(), "x", "v")
	require.Equal(t, Unanswered, code(t, err))
	require.Empty(t, other.requests())
}
