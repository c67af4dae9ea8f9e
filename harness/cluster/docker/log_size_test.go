package docker

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALogThatMayHaveLostAFileSaysSo(t *testing.T) {
	for _, message := range []string{"plain\n", "{\"a\": \"<b>\"}\n", "\x1b[0m\t\u2028é\n"} {
		stored, err := json.Marshal(map[string]string{"log": message, "stream": "stderr", "time": "2027-01-02T03:04:05.123456789Z"})
		require.NoError(t, err)

		copyOf := func(messages int) string {
			var log strings.Builder
			require.NoError(t, noteDroppedLines(&log, 100*int64(len(stored)+1), func(w io.Writer) error {
				for range messages {
					_, _ = io.WriteString(w, message)
				}
				return nil
			}))
			return log.String()
		}
		require.Equal(t, strings.Repeat(message, 80), copyOf(80))
		require.Equal(t, strings.Repeat(message, 100)+droppedNotice, copyOf(100))
	}
}

func TestOnlyADaemonThatRotatesLogsMayDropLines(t *testing.T) {
	endless := map[string]string{"max-size": "1000000000000000"}
	for name, daemon := range map[string]struct {
		info string
		want map[string]string
	}{
		"Docker":  {`{}`, map[string]string{"max-size": "160000000", "max-file": "3"}},
		"Podman":  {`{"Rootless":false}`, endless},
		"unknown": {`no answer`, endless},
	} {
		cli := connect(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, daemon.info) })
		require.Equal(t, daemon.want, logOptions(probeLogRotation(t.Context(), cli)), name)
	}
}
