package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/docker"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

func TestTheReferenceStorePassesUnderFaults(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs Docker on Linux")
	}

	dir := t.TempDir()
	bin := filepath.Join(dir, "bin")
	require.NoError(t, os.Mkdir(bin, 0o755))
	testprogram.BuildIn(t, bin, "senkei/cmd/senkei-node")
	testprogram.BuildIn(t, bin, "senkei/cmd/senkei-agent")
	t.Chdir(dir)

	result, err := run(t.Context(), 1, 20*time.Second)
	require.NoError(t, err)
	require.Equal(t, "valid", result.Verdict, result.Reason)
	require.NotEmpty(t, result.Faults)
	require.NotNil(t, result.Porcupine)
	require.FileExists(t, result.Report)
}
