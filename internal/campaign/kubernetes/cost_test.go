package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/campaign"
)

// TestLiveRunsInPods needs a cluster, as TestOnARealCluster does.
func TestLiveRunsInPods(t *testing.T) {
	there := onPods(t, requireCluster(t), "testdata/live.yaml", 2)
	require.Len(t, there.Done, 24)
	unknown := 0 // possible if the machine is too small
	for _, d := range there.Done {
		require.Equal(t, 1, d.Runs)
		require.Positive(t, d.OK)
		require.NotEmpty(t, d.Faults)
		require.Empty(t, d.Failed)
		unknown += d.Unknown
	}
	t.Logf("%d of %d runs are valid, the others unknown", len(there.Done)-unknown, len(there.Done))
}

// TestWhatPodsCost measures the overhead of pods, and requires a clean result, as in a local run. It needs a cluster.
func TestWhatPodsCost(t *testing.T) {
	senkei := requireCluster(t)
	for _, pods := range []int{1, 2} {
		began := time.Now()
		alone := exec.Command(senkei, "sim", "--seeds", "1-12000", "--jobs", strconv.Itoa(pods), "--results", t.TempDir())
		require.NoError(t, alone.Run())
		here := time.Since(began)

		began = time.Now()
		all := onPods(t, senkei, "testdata/cost.yaml", pods)
		there := time.Since(began)
		var worked time.Duration
		for _, d := range all.Done {
			require.Equal(t, campaign.ExitValid, d.ExitCode())
			worked += d.Took
		}
		t.Logf("%d pods: %.1f s for 12,000 seeds, %.1f s on the machine alone, ratio of speeds %.2f; "+
			"%.1f s beside the work of each of %d shards",
			pods, there.Seconds(), here.Seconds(), here.Seconds()/there.Seconds(), (there*time.Duration(pods)-worked).Seconds()/float64(len(all.Done)), len(all.Done))
	}
}

// onPods runs a campaign on the cluster through the command line.
func onPods(t *testing.T, senkei, file string, pods int) campaign.Result {
	dir := filepath.Join(t.TempDir(), "out")
	run := exec.Command(senkei, "campaign", "run", file, "--on", "kubernetes", "--pods", strconv.Itoa(pods), "--results",
		dir)
	run.Stdout, run.Stderr = os.Stderr, os.Stderr
	_ = run.Run() // it exits like the worst shard, which the result also shows
	return resultIn(t, dir)
}
