//go:build linux && !portable

package faultfs

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/internal/dev/testlevel"
)

func run(t *testing.T, name string, args ...string) {
	output, err := exec.Command(name, args...).CombinedOutput()
	require.NoError(t, err, "%s %v: %s", name, args, output)
}

func TestEverySyncCallMakesDataDurable(t *testing.T) {
	d := newSyncWatchingDisk(t)
	on := func(name string) string { return filepath.Join(d.Data(), name) }
	for name, sync := range map[string]func(file string){
		"sync":   func(string) { run(t, "sync") },
		"syncfs": func(file string) { run(t, "sync", "-f", file) },
		"fsync":  func(file string) { run(t, "sync", file) },
		"fdatasync": func(file string) {
			run(t, "sync", "-d", file)
		},
		"O_DSYNC": func(file string) { run(t, "dd", "if=/dev/zero", "of="+file, "bs=9", "count=1", "oflag=dsync") },
		"msync": func(file string) {
			run(t, "python3", "-c", `import mmap, sys
with open(sys.argv[1], "r+b") as f:
    m = mmap.mmap(f.fileno(), 0)
    m[0:4] = b"safe"
    m.flush()`, file)
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "msync" {
				testlevel.Slow(t, testlevel.Python)
			}
			write(t, on(name), "unsafe   ")
			sync(on(name))
			want, err := os.ReadFile(on(name))
			require.NoError(t, err)
			require.NoError(t, d.Mark())
			require.NoError(t, d.CutPower(nil))
			left, err := os.ReadFile(on(name))
			require.NoError(t, err)
			require.Equal(t, string(want), string(left))
			require.NoError(t, d.Damage().LossErr, "the sync made our own mark safe as well")
		})
	}
}

func TestSyncOfOtherFileSystemIsIgnored(t *testing.T) {
	d := newDisk(t)
	path := filepath.Join(d.Data(), "file")
	for _, on := range []string{"/proc", d.Data()} {
		write(t, path, "text")
		fd, err := unix.Open(on, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		require.NoError(t, err)
		d.handleSyncCall(os.Getpid(), fd)
		require.NoError(t, unix.Close(fd))
		d.handleSyncCall(1, 1<<20) // another process, which has already closed the file
		require.NoError(t, d.CutPower(nil))
		if on == "/proc" {
			require.NoFileExists(t, path)
		} else {
			require.FileExists(t, path)
		}
	}
}

// The kernel's own numbers for threads are those of the outermost namespace, and it may print descriptors in any base.
func TestSyncfsIsSeenWithItsThreadAndDescriptor(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	thread := unix.Gettid()

	var seen []int
	w, err := watchSyncs(func(caller, fd int) {
		if caller == thread {
			seen = append(seen, fd)
		}
	})
	require.NoError(t, err)

	// The calls fail, and so sync nothing. There are enough to wrap around the buffer.
	var want []int
	for fd := 1 << 20; len(want) < 1500; fd++ {
		require.ErrorIs(t, unix.Syncfs(fd), unix.EBADF)
		w.catchUp()
		want = append(want, fd)
	}
	require.NoError(t, w.close())
	require.Equal(t, want, seen)
}

func TestSyncsAreSeenInAPIDNamespace(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	inner := exec.Command(os.Args[0], "-test.run=^TestSyncfsIsSeenWithItsThreadAndDescriptor$")
	inner.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID}
	output, err := inner.CombinedOutput()
	if errors.Is(err, unix.EPERM) {
		t.Skip(err)
	}
	require.NoError(t, err, "%s", output)
}

func TestPowerCutToleratesSocketsAndPipes(t *testing.T) {
	d := newDisk(t)
	socket, err := net.Listen("unix", filepath.Join(d.Data(), "socket"))
	require.NoError(t, err)
	defer socket.Close()
	require.NoError(t, unix.Mkfifo(filepath.Join(d.Data(), "pipe"), 0o600))
	syncPath(t, d.Data())
	write(t, filepath.Join(d.Data(), "file"), "text")
	require.NoError(t, d.CutPower(nil))
	left, err := os.ReadDir(d.Data())
	require.NoError(t, err)
	require.Len(t, left, 2)
	require.NoError(t, os.Remove(filepath.Join(d.Data(), "socket")), "a server replaces its socket when it starts")
	require.NoError(t, d.CutPower(nil))
}

func TestNoFileBypassesTheDisk(t *testing.T) {
	d := newDisk(t)
	_, err := unix.Open(d.Data(), unix.O_TMPFILE|unix.O_RDWR, 0o600)
	require.ErrorIs(t, err, unix.EOPNOTSUPP, "a file without a name")
}
