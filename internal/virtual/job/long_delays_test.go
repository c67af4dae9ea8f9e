package job

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/nemesis"
)

func TestOnlyOldRunsKeepLongDelays(t *testing.T) {
	delay := func(d time.Duration) nemesis.Schedule {
		return nemesis.Schedule{{Fault: nemesis.Delay{Delay: nemesis.Duration(d)}}}
	}
	require.True(t, KeepsLongDelays(harness.Test{}, delay(4200*time.Millisecond)))
	require.False(t, KeepsLongDelays(harness.Test{SeededTimers: true}, delay(4200*time.Millisecond)))
	require.False(t, KeepsLongDelays(harness.Test{}, delay(time.Minute)), "release 7 healed it at once")
}
