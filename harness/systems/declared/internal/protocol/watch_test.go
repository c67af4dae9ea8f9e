package protocol

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestStreamsShowProgressAndSplitRevisions(t *testing.T) {
	const created = `{"created": true, "at": 9}`
	for _, c := range []struct {
		watches, messages string
		want              history.Value
	}{
		{"ordered", `{"at": 8}` + created + `{"at": 3}{"at": 9, "events": [[4, "k", 1]]}{"at": 5}`, `[[3],[4,"k",1],[5]]`},
		{"ordered", created + `{"at": 4}{"at": 9, "over": true, "oldest": 7}`, `[[4]]`},
		{"ordered", created + `{"events": [[4, "ka", 1]]}{"events": [[4, "kb", 1]]}`, `[[4,"ka",1],[4,"kb",1]]`},
		{"atomic", created + `{"events": [[4, "ka", 1]]}{"events": [[4, "kb", 1]]}`, `[[4,"ka",1]]`},
		{"atomic", created + `{"events": [[4, "ka", 1]]}{"events": [[4, "ka", 1]]}`, `[[4,"ka",1],[4,"ka",1]]`},
		{"atomic", created + `{"events": [[4, "ka", 1], [4, "kb", 1]]}{"events": [[5, "kb", 2]]}`, `[[4,"ka",1],[4,"kb",1],[5,"kb",2]]`},
	} {
		// The stream is open, and all its messages have arrived.
		w := &WatchConn{messages: make(chan json.RawMessage, 10)}
		for d := json.NewDecoder(strings.NewReader(c.messages)); d.More(); {
			var message json.RawMessage
			require.NoError(t, d.Decode(&message))
			w.messages <- message
		}

		stream := &Stream{Items: "events", Compacted: "oldest", Canceled: "over", Progress: "at", Created: "created"}
		a, err := w.Send(t.Context(), Request{Stream: stream})
		require.NoError(t, err)
		list, err := ToValue(a.Doc, "json")
		require.NoError(t, err)

		marked, _ := w.MarkMessages(list, c.watches == "atomic")
		require.Equal(t, c.want, marked, c.messages)
	}
}
