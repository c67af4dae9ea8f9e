package hunt

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/nemesis"
)

func TestUnderCrashStopEachKillGetsItsOwnCluster(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.describe(t, "")
	text, err := os.ReadFile(f.Setup.System)
	require.NoError(t, err)
	text = bytes.Replace(text, []byte("linearizable"), []byte("linearizable, crash: crash-stop"), 1)
	require.NoError(t, os.WriteFile(f.Setup.System, text, 0o644))

	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status, o.Summary)
	require.Equal(t, Played, statusOf(o, "kill-leader-hold-locks"))
	require.Equal(t, Impossible, statusOf(o, "kill-all-twice"))
	require.Equal(t, Impossible, statusOf(o, "power-cut-all-twice"))

	for _, r := range f.runs {
		require.False(t, r.disks)
		require.Len(t, r.test.Nodes, 3)
		kills := slices.DeleteFunc(slices.Clone(r.schedule), func(s nemesis.Step) bool { return !nemesis.StopsForGood(s.Fault) })
		if len(kills) > 0 {
			require.Len(t, kills, 1)
			require.Len(t, r.scenes, 1)
		}
	}
}
