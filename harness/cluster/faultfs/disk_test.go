//go:build linux && !portable

package faultfs

import (
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
}

func TestPowerCutRestoresSyncedDirectories(t *testing.T) {
	d := newDisk(t)
	on := func(names ...string) string { return filepath.Join(append([]string{d.Data()}, names...)...) }
	for _, dir := range []string{"stays", "goes", "moves"} {
		require.NoError(t, os.Mkdir(on(dir), 0o755))
		write(t, on(dir, "file"), dir)
		syncPath(t, on(dir, "file"))
	}
	require.NoError(t, os.RemoveAll(on("goes")))
	require.NoError(t, os.Rename(on("moves"), on("stays", "moved")))
	require.NoError(t, os.Mkdir(on("new"), 0o755))
	write(t, on("new", "file"), "new")
	require.NoError(t, d.CutPower(nil))
	for _, dir := range []string{"stays", "goes", "moves"} {
		text, err := os.ReadFile(on(dir, "file"))
		require.NoError(t, err)
		require.Equal(t, dir, string(text))
	}
	require.NoDirExists(t, on("new"))
	require.NoDirExists(t, on("stays", "moved"))
	kept, err := os.ReadDir(d.path(keptDir))
	require.NoError(t, err)
	require.Empty(t, kept)
}

// Most file systems give the inode of a removed directory to the next file.
func TestAFileMayGetTheInodeOfADirectoryThatWasRemoved(t *testing.T) {
	d := newDisk(t)
	dir, file := filepath.Join(d.Data(), "dir"), filepath.Join(d.Data(), "file")
	for range 20 {
		require.NoError(t, os.Mkdir(dir, 0o755))
		write(t, filepath.Join(dir, "inside"), "gone")
		require.NoError(t, os.RemoveAll(dir))
		write(t, file, "synced")
		syncPath(t, file)
		require.NoError(t, d.CutPower(nil))
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, "synced", string(text))
		require.NoError(t, os.Remove(file))
	}
}

func TestTheMarkProvesEveryPowerCut(t *testing.T) {
	d, rng := newDisk(t), rand.New(rand.NewPCG(1, 2))
	for range 20 {
		require.NoError(t, d.Mark())
		require.Error(t, d.Damage().LossErr)
		require.NoError(t, d.CutPower(rng))
		require.NoError(t, d.Damage().LossErr)
	}
}

func TestFaultsAffectWrites(t *testing.T) {
	d := newDisk(t)
	for mode, right := range map[cluster.DiskFaultKind]func(cluster.DiskTest) bool{
		cluster.DiskSlow:    func(r cluster.DiskTest) bool { return r.Took >= SlowSync && r.Sync == nil },
		cluster.DiskStalled: func(r cluster.DiskTest) bool { return r.Hangs },
		cluster.DiskFull:    func(r cluster.DiskTest) bool { return errors.Is(r.Write, syscall.ENOSPC) },
		cluster.DiskFailing: func(r cluster.DiskTest) bool { return errors.Is(r.Write, syscall.EIO) },
		cluster.DiskUnsyncable: func(r cluster.DiskTest) bool {
			return r.Write == nil && errors.Is(r.Sync, syscall.EIO)
		},
	} {
		d.Trouble(mode, "*.log")
		r := d.Test(t.Context(), "*.log")
		require.True(t, right(r), "%s: %+v", mode, r)
		other := d.Test(t.Context(), "other")
		if mode != cluster.DiskStalled { // a stalled disk serves one write at a time
			require.Equal(t, cluster.DiskTest{Took: other.Took}, other, mode)
		}
		d.Cure(mode)
		require.Eventually(t, func() bool {
			r := d.Test(t.Context(), "*.log")
			return r == cluster.DiskTest{Took: r.Took}
		}, time.Minute, time.Millisecond, mode)
	}
}

func TestProbeSurvivesAPowerCut(t *testing.T) {
	d := newDisk(t)
	d.Trouble(cluster.DiskSlow, "")
	result := make(chan cluster.DiskTest, 1)
	go func() { result <- d.Test(t.Context(), "") }()
	require.Eventually(t, func() bool {
		return fileAt(d.path(liveDir, probeDir, "probe")).exists()
	}, 30*time.Second, time.Millisecond)
	require.NoError(t, d.CutPower(nil))
	r := <-result
	require.NoError(t, errors.Join(r.Write, r.Sync))
}

func TestAProcessThatWaitsForAStalledDiskCanBeKilled(t *testing.T) {
	d := newDisk(t)
	d.Trouble(cluster.DiskStalled, "")
	cmd := exec.Command("dd", "if=/dev/zero", "of="+filepath.Join(d.Data(), "file"), "count=1")
	require.NoError(t, cmd.Start())
	hangs := d.Test(t.Context(), "")
	require.True(t, hangs.Hangs)
	require.NoError(t, cmd.Process.Kill())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		require.ErrorContains(t, err, "killed")
	case <-time.After(30 * time.Second):
		t.Error("it outlives SIGKILL")
	}
}

func TestMendUndoesRot(t *testing.T) {
	d := newDisk(t)
	path := filepath.Join(d.Data(), "log")
	require.Error(t, d.Rot("", rand.New(rand.NewPCG(1, 2))), "an empty disk")
	write(t, path, "entry")
	require.NoError(t, d.Rot("*", rand.New(rand.NewPCG(1, 2))))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NotEqual(t, "entry", string(text))
	require.Len(t, d.Damage().Rotten, 1)
	require.NoError(t, d.Mend())
	require.Empty(t, d.Damage().Rotten)
	text, err = os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "entry", string(text))
}

func TestSecondPutBackUndoesFirst(t *testing.T) {
	d := newDisk(t)
	path := filepath.Join(d.Data(), "file")
	write(t, path, "old")
	require.NoError(t, d.Copy(t.Context()))
	write(t, path, "new")
	require.NoError(t, d.PutBack())
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "old", string(text))
	require.NoError(t, d.PutBack())
	text, err = os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "new", string(text))
	require.NoError(t, d.Forget())
	require.NoError(t, d.PutBack())
	require.NoFileExists(t, path)
}

func TestRenameAndTruncateFailOnAFailingDiskButNotOnAFullOne(t *testing.T) {
	d := newDisk(t)
	temp, log := filepath.Join(d.Data(), "temp"), filepath.Join(d.Data(), "a.log")
	write(t, temp, "new")
	write(t, log, "old")
	d.Trouble(cluster.DiskFailing, "*.log")
	require.ErrorIs(t, os.Truncate(log, 1), syscall.EIO)
	require.ErrorIs(t, os.Rename(temp, log), syscall.EIO)
	require.NoError(t, os.Truncate(temp, 2))
	d.Cure(cluster.DiskFailing)
	d.Trouble(cluster.DiskFull, "")
	require.NoError(t, os.Truncate(log, 1))
	require.NoError(t, os.Rename(temp, log))
}

func TestAFaultHasTheChosenStrength(t *testing.T) {
	var d Disk
	d.Inject(cluster.DiskFault{Trouble: cluster.DiskUnsyncable, Percent: 30})
	d.Inject(cluster.DiskFault{Trouble: cluster.DiskSlow, Delay: time.Second})
	fsync := call{cluster.CallSync, []string{"log"}}
	failed := 0
	for range 1000 {
		if d.faults.fails(fsync) != 0 {
			failed++
		}
	}
	require.InDelta(t, 300, failed, 50)
	require.True(t, d.faults.blocks(fsync, 999*time.Millisecond))
	require.False(t, d.faults.blocks(fsync, time.Second))
}

func TestDiskIsUnusedUntilTheProgramWrites(t *testing.T) {
	d := newDisk(t)
	write(t, filepath.Join(d.Data(), "config"), "written by Senkei")
	require.NoError(t, d.Settle())
	require.NoError(t, d.Mark())
	require.NoError(t, os.Mkdir(filepath.Join(d.Data(), "mount point"), 0o755))
	for _, name := range []string{"pid", "server.pid", "LOCK"} {
		write(t, filepath.Join(d.Data(), name), "812")
	}
	require.True(t, d.Unused(""))

	write(t, filepath.Join(d.Data(), "1.log"), "entry")
	require.NoError(t, d.CutPower(nil))
	require.False(t, d.Unused(""))
	require.False(t, d.Unused("*.log"))
	require.True(t, d.Unused("*.sst"))
}

// POSIX does not order changes of names. A journal such as ext4's would keep the first rename too.
func TestASyncedRenameDoesNotSaveAnEarlierOne(t *testing.T) {
	d := newDisk(t)
	on := func(name string) string { return filepath.Join(d.Data(), name) }
	write(t, on("first.new"), "1")
	write(t, on("second.new"), "2")
	require.NoError(t, d.Settle())
	require.NoError(t, os.Rename(on("first.new"), on("first")))
	require.NoError(t, os.Rename(on("second.new"), on("second")))
	syncPath(t, on("second"))
	require.NoError(t, d.CutPower(nil))
	require.FileExists(t, on("first.new"))
	require.NoFileExists(t, on("first"))
	require.FileExists(t, on("second"))
}
