//go:build linux && (amd64 || arm64) && !portable

package world

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/overlay"
)

// TestScenarios runs each scenario of testdata/scenarios twice with one seed.
func TestScenarios(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	program := filepath.Join(t.TempDir(), "scenarios")
	require.NoError(t, overlay.Build(t.Context(), overlay.Target{Package: "./testdata/scenarios", Output: program}))
	self, err := os.Executable()
	require.NoError(t, err)
	run := func(t *testing.T, args ...string) string {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Env = []string{"PLAIN_PROGRAM=" + self, "PATH=" + os.Getenv("PATH")}
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", output)
		return string(output)
	}

	names := strings.Split(strings.TrimSpace(run(t, "list")), "\n")
	tested := append([]string{"coverage"}, names...) // that needs a build of its own, which cmd/senkei tests
	require.Subset(t, tested, overlay.Changes(), "each change of the overlay needs a scenario")
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			first := run(t, "drive", name, "1", t.TempDir())
			longerPath := filepath.Join(t.TempDir(), strings.Repeat("x", 100))
			require.NoError(t, os.Mkdir(longerPath, 0o755))
			require.Equal(t, first, run(t, "drive", name, "1", longerPath))
		})
	}
	t.Run("the order within a round does not change a run", func(t *testing.T) {
		require.Equal(t, run(t, "drive", "traced rounds", "1", t.TempDir()), run(t, "drive", "rounds", "1", t.TempDir()))
	})
	t.Run("another seed gives another run", func(t *testing.T) {
		require.NotEqual(t, run(t, "drive", "scheduler", "1", t.TempDir()), run(t, "drive", "scheduler", "2", t.TempDir()))
	})
}

func TestNewNeedsTheOverlay(t *testing.T) {
	_, err := New(Config{Dir: t.TempDir()})
	require.ErrorIs(t, err, ErrNoOverlay)
}

func TestPlaceIsTheFirstFrameOfTheProgram(t *testing.T) {
	const library = "goroutine 1 [running]:\nsyscall.forkExec({0x1, 0x2})\n\tsyscall/exec_unix.go:145 +0x1d\n" +
		"golang.org/x/sys/unix.Pipe(...)\n\tgolang.org/x/sys@v0.1.0/unix/pipe.go:3\n"
	require.Equal(t, "the standard library", placeIn(library))
	require.Equal(t, "main.(*store).compact (store/compact.go:41)",
		placeIn(library+"main.(*store).compact(0xc000012345)\n\tstore/compact.go:41 +0x1d\n"))
}
