package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/overlay"
)

func readJSON[T any](t *testing.T, path string) (value T) {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

func archiveOf(release string) string {
	return filepath.Join("../../internal/dev/released", release, "stored.tar.gz")
}

// releasedRuns holds the exit code of each stored run, by release.
var releasedRuns = map[string]map[string]int{
	"097ec62b": {"runs/transactions": 0, "node/store/sim/write-1": 1},
	"251c4b5a": {
		"compose/valid":               0,
		"compose/lost":                1,
		"maelstrom/broadcast":         0,
		"maelstrom/broadcast-mistake": 1,
		"maelstrom/g-counter":         0,
		"maelstrom/kafka":             0,
		"maelstrom/lin-kv-mistake":    1,
		"maelstrom/txn-list-append":   0,
		"runs/user-fault":             0,
		"runs/simulated":              2,
		"node/store/sim/swarm-1":      1,
	},
	"29bf01fb": {"runs/hunted": 1, "runs/scenes": 0, "runs/simulated-lost": 1, "runs/simulated-valid": 0},
	"079ccbc7": {"runs/explained": 1},
	"ac84d271": {"runs/scenes": 0, "runs/triggered": 0, "runs/simulated-lost": 1},
	"1079166e": {"runs/replicas": 0, "runs/program-valid": 0, "runs/program-failed": 1, "runs/explained": 1, "node/lost": 1},
	"2f1d6f80": {
		"runs/lost":               1,
		"relay/runs/long-delay":   0,
		"relay/runs/queue":        0,
		"relay/runs/skipped":      0,
		"relay/runs/transactions": 0,
	},
	"fe179104": {"runs/lost": 1, "runs/default": 0, "runs/plan-2": 1},
}

func TestReleasedRunsKeepTheirResults(t *testing.T) {
	for release, runs := range releasedRuns {
		t.Run(release, func(t *testing.T) {
			unpackRelease(t, archiveOf(release))
			for run, code := range runs {
				t.Run(run, func(t *testing.T) { requireSameResult(t, release, run, code) })
			}
		})
	}
}

// requireSameResult requires that a stored run can be viewed, and gets its stored result when it is checked again,
// with a short verdict and a whole report.
func requireSameResult(t *testing.T, release, run string, code int) {
	result := filepath.Join(run, "result.json")
	stored := readJSON[harness.Result](t, result)
	require.Contains(t, requireExit(t, 0, "view", run), strings.ToUpper(stored.Verdict)+":")

	require.NoError(t, os.Remove(result))
	requireShortVerdict(t, code, requireExit(t, code, "check", run))
	requireDetailsInReport(t, harness.Dir(run))
	again := readJSON[harness.Result](t, result)
	require.Equal(t, stored.Verdict, again.Verdict)
	require.Equal(t, stored.BrokenKeys, again.BrokenKeys)
	require.Equal(t, stored.Counts, again.Counts)
	require.Equal(t, stored.Faults, again.Faults)
	if release != "097ec62b" { // the later releases count leader changes differently
		require.Equal(t, stored.Leaders, again.Leaders)
	}
}

// needsSimulation skips a test unless it may build and simulate a Go store. The test may then leave the repository.
func needsSimulation(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if err := overlay.CheckHost(); err != nil {
		t.Skip(err)
	}

	source, err := filepath.Abs(repository)
	require.NoError(t, err)
	t.Setenv("SENKEI_SOURCE", source)
}

func TestReleasedFailuresAreReplayed(t *testing.T) {
	for _, c := range []struct {
		release, dir, command, want string
		needs                       func(*testing.T)
	}{
		{"097ec62b", "node", "replay store/sim/write-1/failure.json", "repeated exactly", needsPython},
		{"251c4b5a", "node", "replay store/sim/swarm-1/failure.json", "repeated exactly", needsPython},
		{"29bf01fb", ".", "replay runs/simulated-lost", "INVALID", needsSimulation},
		{"29bf01fb", ".", "replay runs/hunted --tries 1", "came back", needsSimulation},
		{"079ccbc7", ".", "replay scenario.yaml --seeds 3", "this build has the failure", needsSimulation},
		{"ac84d271", ".", "replay runs/simulated-lost", "INVALID", needsSimulation},
		{"1079166e", ".", "replay runs/explained", "INVALID", needsSimulation},
		{"1079166e", "node", "replay lost", "repeated exactly", needsPython},
		{"2f1d6f80", ".", "replay runs/lost", "INVALID", needsSimulation},
		{"2f1d6f80", ".", "replay scenario.yaml --seeds 3", "this build has the failure", needsSimulation},
		{"fe179104", ".", "replay runs/lost", "INVALID", needsSimulation},
		{"fe179104", ".", "replay scenario.yaml --seeds 3", "10 of 10 failed before, 3 of 3 now", needsSimulation},
	} {
		t.Run(c.release+" "+c.command, func(t *testing.T) {
			c.needs(t)
			unpackRelease(t, archiveOf(c.release))
			t.Chdir(c.dir)
			code, stdout, stderr := senkei(strings.Fields(c.command)...)
			require.Equal(t, cli.ExitInvalid, code, "%s%s", stdout, stderr)
			require.Contains(t, stdout+stderr, c.want)
		})
	}
}
