package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/virtual/launch"
	"senkei/nemesis"
)

func TestAReleasedRunKeepsItsOmissionsAndDeviations(t *testing.T) {
	unpackRelease(t, archiveOf("2f1d6f80"))
	const dir = harness.Dir("relay/runs/skipped")
	result := filepath.Join(string(dir), "result.json")
	stored := readJSON[harness.Result](t, result)
	require.NotEmpty(t, stored.NotTested)

	require.NoError(t, os.Remove(result))
	require.Contains(t, requireExit(t, 0, "check", string(dir)), "Not tested: cas, perhaps failover, restart of all nodes")
	require.Equal(t, stored.NotTested, readJSON[harness.Result](t, result).NotTested)

	test, err := dir.ReadTest()
	require.NoError(t, err)
	require.Len(t, test.Deviations, 1)
	skipped := test.Deviations[0]
	require.Equal(t, nemesis.Deviation{Cause: nemesis.FaultSkipped, Step: 2, Kind: "kill", To: skipped.To}, skipped)
	require.Positive(t, skipped.To)
}

// In the first two runs, a read-only transaction or a dequeue from an empty queue has started a fault that waits for a
// write. In the third, healing a long delay has released its packets.
func TestReleasedSimulationsRepeatTheirHistories(t *testing.T) {
	needsSimulation(t)
	unpackRelease(t, archiveOf("2f1d6f80"))
	t.Chdir("relay")

	for _, run := range []harness.Dir{"runs/transactions", "runs/queue", "runs/long-delay"} {
		t.Run(filepath.Base(string(run)), func(t *testing.T) {
			record, err := launch.ReadRecord(run)
			require.NoError(t, err)
			if difference := record.Difference(launch.ThisMachine()); difference != "" {
				t.Skip(difference)
			}

			requireExit(t, 0, "replay", string(run))
			require.Equal(t, lines(t, run.History()), lines(t, harness.Dir("store/latest").History()))
		})
	}
}
