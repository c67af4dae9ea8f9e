//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/dev/testlevel"
	"senkei/internal/sweep"
)

// copyGoStore returns a new checkout of the store in testdata/gostore, with a space in its name.
func copyGoStore(t *testing.T, source string) string {
	dir := filepath.Join(t.TempDir(), "a checkout")
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(source, "cmd/senkei/testdata/gostore"))))
	node, err := os.ReadFile(filepath.Join(source, "examples/python/first.py"))
	require.NoError(t, err)
	description, err := os.ReadFile(filepath.Join(dir, "gostore.yaml"))
	require.NoError(t, err)
	misread := strings.Replace(string(description), `[GET, "`, `[GET, "other`, 1) // a hunt finds this without luck
	for name, text := range map[string]string{
		"go.mod": "module gostore\n\ngo 1.26\n", "first.py": string(node), "node": sameIDNode,
		"gostore-misread.yaml": misread,
		"kill.yaml":            "- {at: 500ms, for: 100ms, fault: kill, targets: all}\n",
		"unmet.yaml":           "- {at: 1s, for: 5s, fault: pause, targets: follower, expect: {commits: none}}\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}
	return dir
}

func TestEveryKindOfRunOpensInAnotherCheckout(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	source, err := filepath.Abs("../..")
	require.NoError(t, err)
	t.Setenv("SENKEI_SOURCE", source)
	const (
		store  = " --system gostore.yaml --seed 1"
		run    = "run --schedule kill.yaml --time 2s --rate 100 --ops-per-key 10" + store
		forget = " --set defect=forget"
		exact  = "The run repeated exactly"
	)
	// The cells are exit codes. "senkei view" always gives 0. Shrinking gets one run, which cannot confirm a smaller
	// run on real nodes. It refuses a run that only missed an expectation.
	for _, c := range []struct {
		kind, record          string
		check, replay, shrink int
		says                  string
	}{
		{"live", run + forget + " --runtime local", 1, 1, 2, "came back in 1 of 1"},
		{"live and valid", run + " --runtime local", 0, 0, 254, "0 of 1 tries found a violation"},
		{"hunted", "hunt --runtime local --budget 30s --seed 1 --system gostore-misread.yaml", 1, 1, 2, "came back in 1 of 1"},
		{"simulated", run + forget + " --runtime sim", 1, 1, 0, exact},
		{"simulated seed", "sim --system gostore.yaml --time 15s --rate 20 --fail-fast --jobs 1" + forget, 1, 1, 0, exact},
		{"planned", "sim --node python3\tfirst.py --nodes 2 --profile write --seeds 1-20", 1, 1, 0, exact},
		{"planned and valid", "replay 1 --profile calm", 0, 0, 254, exact},
		{"reference", "run --runtime sim --seed 1 --time 8s --rate 200 --schedule unmet.yaml", 1, 1, 254, exact},
		{"reference and valid", "run --runtime sim --seed 1 --time 10s --rate 200", 0, 0, 254, exact},
		{"Maelstrom", "maelstrom test -w unique-ids --bin node --node-count 1 --time-limit 1 --rate 100 --seed 1 -- 42",
			1, 254, 254, "senkei maelstrom test"},
	} {
		t.Run(c.kind, func(t *testing.T) {
			if c.kind == "planned" {
				needsPython(t)
			}
			exits := func(want int, args ...string) (stdout, all string) {
				t.Helper()
				code, stdout, stderr := senkei(args...)
				require.Equal(t, want, code, "%v: %s%s", args, stdout, stderr)
				return stdout, stdout + stderr
			}
			first, second := copyGoStore(t, source), copyGoStore(t, source)
			t.Chdir(first)
			exits(c.check, strings.Split(c.record, " ")...)
			const copied = "from CI/run"
			require.NoError(t, os.CopyFS(filepath.Join(second, copied), os.DirFS("store/latest")))
			for _, name := range []string{"main.go", "first.py"} {
				require.NoError(t, os.WriteFile(name, []byte("this checkout is broken"), 0o644))
			}
			t.Chdir(second)

			exits(0, "view", copied)
			exits(c.check, "check", copied)
			_, out := exits(c.replay, "replay", copied, "--tries=1")
			require.Contains(t, out, c.says)
			if strings.Contains(c.record, "gostore") {
				require.Contains(t, out, "Building gostore from "+second)
			}
			if c.says == exact {
				stdout, _ := exits(c.replay, "replay", copied, "--json")
				require.True(t, json.Valid([]byte(stdout)), stdout)
			}
			if stdout, _ := exits(c.shrink, "shrink", copied, "--runs=1", "--json"); c.shrink != cli.ExitUsage {
				var shrunk sweep.Shrunk
				require.NoError(t, json.Unmarshal([]byte(stdout), &shrunk))
				require.Equal(t, 1, shrunk.Runs)
			}
		})
	}
}

func TestAnInterruptedSimulationKeepsItsLogs(t *testing.T) {
	s := newSimulator(t)
	ctx, interrupt := context.WithCancel(t.Context())
	code := make(chan int, 1)
	go func() {
		defer interrupt()
		code <- execute(ctx, []string{
			"run", "--runtime=sim", "--system", goStore, "--seed=1", "--time=1h", "--nemesis=kill", "--results", s.store,
		}, io.Discard, io.Discard)
	}()
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		if info, err := os.Stat(filepath.Join(s.store, "latest", "history.jsonl")); err == nil && info.Size() > 10_000 {
			interrupt()
		}
	}
	require.Equal(t, cli.ExitUnknown, <-code)
	for _, name := range []string{"merged.log", "schedule.yaml", "nodes/n1.log"} {
		require.FileExists(t, filepath.Join(s.latest(), name))
	}
}
