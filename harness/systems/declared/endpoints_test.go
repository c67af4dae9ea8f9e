package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestEachRunHasKeysOfItsOwn(t *testing.T) {
	asked := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		asked <- r.URL.Path + " " + string(body)
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(w, strings.Replace(string(body), "null", "7", 1))
		}
	}))
	defer server.Close()
	d := read(t, declaredtest.WithEndpoints(server.URL))
	sys := New(d, Options{}).(*System)
	prefix := sys.KeyPrefix()
	require.NotEqual(t, prefix, New(d, Options{}).(*System).KeyPrefix())
	send := func(o history.Object, in history.Input) history.Output {
		client := sys.Open(d.RunningNodes()[0], o)
		defer client.Close()
		out, err := client.Invoke(t.Context(), in)
		require.NoError(t, err)
		return out
	}

	send(history.OnRegister, history.Input{F: history.Write, Key: "k1", Value: "5"})
	require.Equal(t, "/"+prefix+"k1 5", <-asked)

	txn := history.Transaction(txnRead("k1"), txnAppend("k2", "3"))
	out := send(history.OnStore, history.Input{F: history.Txn, Value: txn})
	require.Equal(t, `/txn [["r","`+prefix+`k1",null],["append","`+prefix+`k2",3]]`, <-asked)
	require.EqualValues(t, `[["r","k1",7],["append","k2",3]]`, out.Value)
}
