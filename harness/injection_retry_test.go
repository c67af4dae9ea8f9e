package harness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestTimedOutInjectionIsRetriedOnce(t *testing.T) {
	for kills, want := range map[int]string{1: "valid", 2: "unknown"} {
		f := newFake()
		f.killing, f.kills = fmt.Errorf("process 7 outlives SIGKILL: %w", context.DeadlineExceeded), kills
		f.survivor = "n1"
		r, h := simulate(t, t.Context(), f, nemesis.Schedule{killLeader(9*time.Second, time.Second)})
		require.Equal(t, want, r.Verdict, r.Reason)
		require.Empty(t, f.down)
		require.Len(t, h.Faults, 2-kills)
		require.Len(t, r.Missed, kills-1)
		require.Zero(t, f.kills)
	}
}
