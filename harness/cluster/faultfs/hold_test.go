//go:build linux && !portable

package faultfs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/internal/base/child"
	"senkei/internal/base/processes"
)

// slowSync is a process in a sync that lasts until the disk is cured. The file held "old" when the sync began.
type slowSync struct {
	*child.Tree
	disk *Disk
	path string
}

func startSlowSync(t *testing.T) slowSync {
	return startSlowCommand(t, func(path string) *exec.Cmd { return exec.Command("sync", path) })
}

// startSlowCommand is startSlowSync for another command that syncs the file at path.
func startSlowCommand(t *testing.T, command func(path string) *exec.Cmd) slowSync {
	d := newDisk(t)
	path := filepath.Join(d.Data(), "log")
	write(t, path, "old")
	syncPath(t, d.Data())
	d.Inject(cluster.DiskFault{Trouble: cluster.DiskSlow, Delay: time.Hour})
	tree, err := child.StartTree(command(path), func(int) error { return nil })
	require.NoError(t, err)
	s := slowSync{tree, d, path}
	s.awaitState(t, "t")
	return s
}

func (s slowSync) awaitState(t *testing.T, state string) {
	proc, err := procfs.NewProc(s.PID)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		stat, err := proc.Stat()
		return err == nil && stat.State == state
	}, 30*time.Second, time.Millisecond, "state %s", state)
}

// requireOutcome checks how the process ends, and what a power cut then leaves of the file.
func (s slowSync) requireOutcome(t *testing.T, status, text string) {
	require.Equal(t, status, s.Wait(func() {}))
	require.NoError(t, s.disk.CutPower(nil))
	left, err := os.ReadFile(s.path)
	require.NoError(t, err)
	require.Equal(t, text, string(left))
}

func TestSlowSyncDoesNotCoverAWriteThatOverlapsIt(t *testing.T) {
	s := startSlowSync(t)
	write(t, s.path, "newer")
	s.disk.Cure(cluster.DiskSlow)
	s.requireOutcome(t, "exit status 0", "old")
}

func TestKilledSyncSavesNothing(t *testing.T) {
	s := startSlowSync(t)
	require.NoError(t, unix.Kill(s.PID, unix.SIGKILL))
	s.requireOutcome(t, "signal: killed", "")
}

func TestSlowSyncedWriteIsDurableOnlyOnceItReturns(t *testing.T) {
	overwrite := func(path string) *exec.Cmd {
		cmd := exec.Command("dd", "of="+path, "oflag=dsync", "conv=notrunc", "status=none")
		cmd.Stdin = strings.NewReader("new")
		return cmd
	}

	s := startSlowCommand(t, overwrite)
	require.NoError(t, unix.Kill(s.PID, unix.SIGKILL))
	s.requireOutcome(t, "signal: killed", "")

	s = startSlowCommand(t, overwrite)
	s.disk.Cure(cluster.DiskSlow)
	s.requireOutcome(t, "exit status 0", "new")
}

func TestAPowerCutWaitsForNoFault(t *testing.T) {
	for name, newDisk := range frontEnds {
		for _, trouble := range []cluster.DiskFaultKind{cluster.DiskSlow, cluster.DiskStalled} {
			t.Run(name+" "+string(trouble), func(t *testing.T) {
				d := newDisk(t)
				d.Inject(cluster.DiskFault{Trouble: trouble, Delay: time.Hour})
				require.True(t, d.Test(t.Context(), "").Hangs)

				require.NoError(t, d.Mark())
				require.NoError(t, d.CutPower(nil))
				require.NoError(t, d.Damage().LossErr)

				// The direct disk's probe is still waiting, and must end before the folder is removed.
				d.Cure(trouble)
				require.Eventually(t, func() bool { return !d.Test(t.Context(), "").Hangs }, time.Minute, time.Millisecond)
			})
		}
	}
}

func TestSuspendedSyncOutlastsItsDelay(t *testing.T) {
	s := startSlowSync(t)
	resume := s.disk.SuspendSlowSyncs()
	defer resume()
	s.disk.Trouble(cluster.DiskSlow, "")
	time.Sleep(2 * SlowSync) // longer than the new delay
	require.NoError(t, unix.Kill(s.PID, unix.SIGKILL))
	s.requireOutcome(t, "signal: killed", "")
}

func TestPauseOutlastsASlowSync(t *testing.T) {
	s := startSlowSync(t)
	require.NoError(t, unix.Kill(s.PID, unix.SIGSTOP))
	stopped, all, err := processes.Process{ID: s.PID}.Threads()
	require.NoError(t, err)
	require.Equal(t, all, stopped, "the pause does not wait for the sync")

	s.disk.Cure(cluster.DiskSlow)
	s.awaitState(t, "T")
	require.NoError(t, unix.Kill(s.PID, unix.SIGCONT))
	s.requireOutcome(t, "exit status 0", "old")
}

func TestSlowSyncLosesNoSignal(t *testing.T) {
	s := startSlowSync(t)
	require.NoError(t, unix.Kill(s.PID, unix.SIGTERM))
	s.disk.Cure(cluster.DiskSlow)
	s.requireOutcome(t, "signal: terminated", "old")
}

func TestFailedSlowSyncSavesNothing(t *testing.T) {
	d := newDisk(t)
	path := filepath.Join(d.Data(), "log")
	write(t, path, "old")
	d.Trouble(cluster.DiskSlow, "")
	d.Trouble(cluster.DiskUnsyncable, "")
	require.Error(t, exec.Command("sh", "-c", `sync "$0" || exit 1`, path).Run())
	require.NoError(t, d.CutPower(nil))
	require.NoFileExists(t, path)
}

func TestSlowSyncOfOwnChildKeepsItsExitStatus(t *testing.T) {
	d := newDisk(t)
	d.Trouble(cluster.DiskSlow, "")
	run(t, "sync", d.Data())
}

func TestAsynchronousSyncsAreNotHeld(t *testing.T) {
	const format = "%d 0x3 0x0 0x0 0x0 0x0 0x0 0x7ffc10 %#x\n"
	require.True(t, describesSyncCall(fmt.Sprintf(format, unix.SYS_FDATASYNC, 0x401000)))
	require.False(t, describesSyncCall(fmt.Sprintf(format, unix.SYS_FDATASYNC, 0)))
	require.False(t, describesSyncCall(fmt.Sprintf(format, unix.SYS_IO_SUBMIT, 0x401000)))
	require.False(t, describesSyncCall(""))
}
