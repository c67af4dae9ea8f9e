package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestAStoreThatNeverRecoversGetsNoWarningsAboutThat(t *testing.T) {
	f := newFake()
	f.dies = true
	r, _ := simulate(t, t.Context(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "invalid", r.Verdict)
	require.Empty(t, r.Warnings())
}
