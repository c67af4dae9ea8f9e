package owner

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/testscope"
	"senkei/internal/dev/golden"
)

func TestTheDirectoriesOfRunsAreListedAndNoOthers(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	_, err := os.MkdirTemp("", tempPrefix+"*")
	require.NoError(t, err)
	dir, err := TempDir("run")
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir.Path+"-backup", os.DirFS(dir.Path)))
	all, err := Dirs()
	require.NoError(t, err)
	require.Equal(t, []Dir{dir}, all)
	require.Equal(t, Self(), dir.Owner)
}

func TestUnknownOwnerIsSparedUnlessOver(t *testing.T) {
	far := "7@" + testscope.Current() + "+another-machine.1:7"
	judge := &Reaper{Scope: func(run string) bool { return run != "other" }}
	require.False(t, judge.Condemns("mine", Self()))
	require.False(t, judge.Condemns("far", far))
	require.False(t, judge.Condemns("other", far))
	spared := judge.Spared()
	require.Len(t, spared, 2)
	require.Equal(t, "far", spared[0].Run)
	golden.Says(t, spared[0].Why)
	require.ErrorIs(t, spared[1].Why, ErrRuns)

	judge.Over = true
	require.True(t, judge.Condemns("far", far))
	require.False(t, judge.Condemns("mine", Self()))
}

func TestUnprivilegedServerReachesItsData(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	dir, err := TempDir("run")
	require.NoError(t, err)
	info, err := os.Stat(dir.Path)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o711), info.Mode().Perm())
}

func TestAMemoryDirIsListed(t *testing.T) {
	t.Setenv("TMPDIR", "")
	dir, err := MemoryDir("test")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dir.Remove()) })
	if freeMemoryBytes(sharedMemory) >= 2*memoryBytesMin { // it varies
		require.Equal(t, sharedMemory, filepath.Dir(dir.Path))
	}
	all, err := Dirs()
	require.NoError(t, err)
	require.Contains(t, all, dir)
}

func TestAMemoryDirObeysTMPDIR(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	dir, err := MemoryDir("test")
	require.NoError(t, err)
	require.Equal(t, os.TempDir(), filepath.Dir(dir.Path))
}
