//go:build !portable

package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/cluster/faultfs"
)

func TestDiskFaultsReachAllDataOfAService(t *testing.T) {
	in := copyComposeProject(t, "testdata/compose")
	run := func(data, override string) (code int, output string) {
		require.NoError(t, os.WriteFile(in("override.yaml"), []byte(override), 0o644))
		schedule := "[{at: 1s, for: 500ms, fault: power, targets: [db_2]}]"
		require.NoError(t, os.WriteFile(in("power.yaml"), []byte(schedule), 0o644))
		code, stdout, stderr := senkei("run", "--system", in("system.yaml"), "--results", in("runs"),
			"--compose", in("compose.yaml"), "--compose", in("override.yaml"), "--compose-data", data,
			"--schedule", in("power.yaml"), "--time", "2s", "--rate", "50")
		return code, stdout + stderr
	}
	if err := faultfs.Available(); err != nil {
		t.Skipf("needs FUSE: %v", err)
	}

	code, output := run("/var/db", "services: {db_2: {volumes: [/var/db/wal]}}")
	require.Equal(t, cli.ExitUsage, code, output)
	require.Contains(t, output, "db_2 mounts /var/db/wal")

	code, output = run("/var/db", `services: {db_2: {build: {dockerfile: volume.Dockerfile}}}`)
	require.Equal(t, cli.ExitFailed, code, output)
	require.Contains(t, output, "the image of db_2 has a VOLUME at /var/db/wal")

	// The nodes start only if they find store.conf, which one mounts as a file and the other in its folder.
	_, output = run("/etc/store", "services: {db_2: {volumes: [./conf:/etc/store]}}")
	require.Contains(t, output, "db_2 gets a disk of its own at /etc/store")
	require.Contains(t, output, "driving")
}
