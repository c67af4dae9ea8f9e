package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/cmd/senkei/internal/cli"
)

// mountSmallDisk returns a folder that holds at most size bytes, or skips the test.
func mountSmallDisk(t *testing.T, size string) string {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("no small disk can be mounted here: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, 0)) })
	return dir
}

func TestSimNamesNoReportOnAFullDisk(t *testing.T) {
	needsPython(t)
	chdirToSourceRoot(t)
	store := mountSmallDisk(t, "4k")
	require.NoError(t, os.WriteFile(store+"/filler", make([]byte, 4<<10), 0o644))
	for _, args := range [][]string{
		{"--profile", "calm", "--bug", "fsync-after-ack", "--seeds", "1"},
		{"--profile", "write", "--node", "python3 examples/python/first.py", "--nodes", "2", "--seeds", "1-20"},
	} {
		code, stdout, stderr := senkei(append([]string{"sim", "--results", store}, args...)...)
		require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		require.Contains(t, stdout, "The disk is full, so this run was not kept.")
		require.Contains(t, stdout, "Reproduce: senkei")
		require.NotContains(t, stdout, store)
	}
}

func TestSimNamesNoReportIfOnlyTheRunFits(t *testing.T) {
	needsPython(t)
	chdirToSourceRoot(t)
	store := mountSmallDisk(t, "32k")
	code, stdout, stderr := senkei("sim", "--results", store, "--profile", "write", "--node",
		"python3 examples/python/first.py", "--nodes", "2", "--seeds", "1-20")
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	require.Contains(t, stdout, "Reproduce: senkei")
	require.NotContains(t, stdout, "report.html")
}
