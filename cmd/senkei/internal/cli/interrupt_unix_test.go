//go:build unix

package cli

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyALaterSignalIsASecondRequest(t *testing.T) {
	for _, first := range []os.Signal{syscall.SIGTERM, syscall.SIGHUP} {
		synctest.Test(t, func(t *testing.T) {
			signals, second := make(chan os.Signal, 1), make(chan os.Signal, 1)
			go func() { second <- awaitSecondRequest(signals, first) }()
			for range 3 {
				select { // as package signal sends
				case signals <- syscall.SIGTERM:
				default:
				}
				time.Sleep(signalEchoTime / 4)
			}
			time.Sleep(time.Minute)
			require.Empty(t, second)

			signals <- os.Interrupt
			require.Equal(t, os.Interrupt, <-second)
		})
	}
}
