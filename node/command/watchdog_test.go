package command

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestASignalEndsTheProcessInBoundedTime(t *testing.T) {
	const ownCode = 7
	for _, c := range []struct {
		says    string
		serves  bool
		takes   time.Duration // from the signal until the work returns
		code    int
		waits   time.Duration
		explain string
	}{
		{"a start that ends by itself", false, time.Millisecond, ownCode, time.Millisecond, ""},
		{"a start that hangs", false, time.Hour, 0, startGrace, "before it had finished starting"},
		{"a slow stop", true, 5 * time.Second, ownCode, 5 * time.Second, ""},
		{"a stop that hangs", true, time.Hour, exitFailed, stopGrace, "did not stop within 8s"},
	} {
		t.Run(c.says, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				signalled, _ := ctx.Deadline()

				var stderr strings.Builder
				code := supervise(ctx, &stderr, func(ctx context.Context) int {
					if c.serves {
						requireCleanStop(ctx, stopGrace)
					}
					<-ctx.Done()
					time.Sleep(c.takes)
					return ownCode
				})
				require.Equal(t, c.code, code)
				require.Equal(t, c.waits, time.Since(signalled))
				require.Contains(t, stderr.String(), c.explain)
				time.Sleep(c.takes) // lets abandoned work end
			})
		})
	}
}

func TestALogThatNobodyReadsDoesNotPreventTheExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unread, stderr := io.Pipe()
		defer unread.Close()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()

		require.Zero(t, supervise(ctx, stderr, func(context.Context) int {
			<-t.Context().Done()
			return exitFailed
		}))
	})
}
