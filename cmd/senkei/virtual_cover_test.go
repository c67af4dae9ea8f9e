//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

// The store never exits by itself, so all its coverage comes from killed processes.
func TestASweepCoversKilledNodesAndStillReplays(t *testing.T) {
	s := newSimulator(t)
	profile := filepath.Join(t.TempDir(), "cover.out")
	out := s.run(1, "sim", goStore, "--set=defect=unsynced", "--time=30s", "--fail-fast", "--jobs=1", "--cover", profile)
	require.Contains(t, out, "startChild  senkei/cmd/senkei/testdata/gostore/main.go:")
	require.NotContains(t, out, "store.put")

	functions, err := exec.Command("go", "tool", "cover", "-func", profile).CombinedOutput()
	require.NoError(t, err, "%s", functions)
	require.Regexp(t, `\sget\s+100.0%`, string(functions))
	require.Regexp(t, `\sstartChild\s+0.0%`, string(functions))

	out = s.run(1, "replay", s.latest())
	require.Contains(t, out, "The run repeated exactly")
	require.NotContains(t, out, "has changed")
}

func TestCoverIsRefusedBeforeTheBuild(t *testing.T) {
	s := simulator{t, t.TempDir()}
	profile := filepath.Join(t.TempDir(), "cover.out")
	require.Contains(t, s.run(cli.ExitUsage, "sim", "--cover", profile), "needs a system")
	require.Contains(t, s.run(cli.ExitUsage, "sim", "node", "--bug=fsync-after-ack", "--cover", profile), "leave out --bug")
	require.NotContains(t, s.run(cli.ExitUsage, "sim", goStore, "--cover", t.TempDir()), "Building")
}
