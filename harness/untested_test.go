package harness

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
)

func TestASnapshotCountsAsTestedIfAFollowerLoggedIt(t *testing.T) {
	for line, want := range map[string]bool{
		"[INFO]  raft: Installed remote snapshot":                                         true,
		"INFO: 2 [commit: 41, lastindex: 41, lastterm: 2] restored snapshot [index: 41, ": true,
		"I | raft: [00001:00002] t2 starts to restore snapshot index 52 term 2":           true,
		"[INFO]  raft: restored from snapshot: id=2-41-17":                                false,
		"INFO: 2 [commit: 41] ignored snapshot [index: 30, term: 2]":                      false,
	} {
		store := fragileStore{log: line}
		dir, _, err := store.run(t, fragileTest, killFragile)
		require.NoError(t, err)
		test, err := dir.ReadTest()
		require.NoError(t, err)

		isListed := slices.ContainsFunc(test.NotTested, func(o record.Omission) bool { return o.Name == "snapshots" })
		require.Equal(t, want, !isListed, line)
	}
}
