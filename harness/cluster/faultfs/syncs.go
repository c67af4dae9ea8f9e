//go:build linux && !portable

package faultfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster/owner"
)

// Linux passes fsync, fdatasync and msync to a FUSE file system, but it does not pass sync and syncfs (FUSE_SYNCFS is
// for virtiofs). If a disk knew nothing of sync and syncfs, a power cut would lose data that the program had properly
// synced. This file therefore detects those two calls through the kernel's system call tracing.

// A syncWatcher reports calls of sync(2) and syncfs(2) by any process. It uses the kernel's tracing file
// system, tracefs.
type syncWatcher struct {
	instance string // directory of this watcher's trace instance
	pipe     *os.File
	readMu   sync.Mutex
	onSync   func(caller, fd int) // fd is -1 for sync
	done     chan struct{}
}

// tracefs returns the mount point of tracefs, and mounts it if necessary.
var tracefs = sync.OnceValues(func() (string, error) {
	const usual = "/sys/kernel/tracing"
	there := func() bool {
		_, err := os.Stat(filepath.Join(usual, "events/syscalls/sys_enter_syncfs"))
		return err == nil
	}
	if !there() {
		_ = unix.Mount("tracefs", usual, "tracefs", 0, "")
	}
	if !there() {
		return "", errors.New("disks for fault injection must see a program's sync calls, which needs a " +
			"kernel that traces system calls (CONFIG_FTRACE_SYSCALLS) in " + usual)
	}
	return usual, nil
})

// instances counts the trace instances that this process has created, so that each gets a unique name. A trace instance
// is a separate trace buffer in tracefs.
var instances atomic.Uint64

const instancePrefix = "senkei-"

// watchSyncs starts a watcher that calls onSync shortly after any process on this machine calls sync(2) or
// syncfs(2).
func watchSyncs(onSync func(caller, fd int)) (*syncWatcher, error) {
	root, err := tracefs()
	if err != nil {
		return nil, err
	}
	clearInstances(root)
	w := &syncWatcher{
		instance: filepath.Join(root, "instances",
			fmt.Sprintf("%s%d-%s", instancePrefix, instances.Add(1), owner.Self())),
		onSync: onSync, done: make(chan struct{}),
	}
	if err := os.Mkdir(w.instance, 0o700); err != nil {
		return nil, fmt.Errorf("trace calls of sync: %w", err)
	}
	for _, setting := range [][2]string{
		{"buffer_size_kb", "16"}, {"events/syscalls/sys_enter_sync/enable", "1"},
		{"events/syscalls/sys_enter_syncfs/enable", "1"},
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(w.instance, setting[0]), []byte(setting[1]), 0))
	}
	if err == nil {
		w.pipe, err = os.OpenFile(filepath.Join(w.instance, "trace_pipe"), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("trace calls of sync: %w", err), os.Remove(w.instance))
	}
	go w.follow()
	return w, nil
}

// clearInstances removes the trace instances (trace buffers in tracefs) that dead harness processes have left
// behind.
func clearInstances(root string) {
	left, _ := filepath.Glob(filepath.Join(root, "instances", instancePrefix+"*"))
	for _, instance := range left {
		_, id, _ := strings.Cut(strings.TrimPrefix(filepath.Base(instance), instancePrefix), "-")
		if owner.Gone(id) == nil {
			_ = os.Remove(instance) // another process may have removed it already
		}
	}
}

// follow passes each traced call to onSync, until the watcher is closed.
func (w *syncWatcher) follow() {
	defer close(w.done)
	pipe, err := w.pipe.SyscallConn()
	if err != nil {
		return
	}
	_ = pipe.Read(func(fd uintptr) bool {
		w.drainTrace(int(fd))
		return false // wait for more
	})
}

// catchUp returns once every call that the kernel has traced so far has been passed to onSync.
func (w *syncWatcher) catchUp() error {
	pipe, err := w.pipe.SyscallConn()
	if err != nil {
		return err
	}
	return pipe.Control(func(fd uintptr) { w.drainTrace(int(fd)) })
}

// syncCallPattern matches a line such as "  postgres-812   [001] .....  37.026506: sys_syncfs(fd: 1f)".
var syncCallPattern = regexp.MustCompile(`-(\d+) +\[\d+\].*: sys_sync(?:fs\(fd: ([0-9a-f]+)\))?`)

// drainTrace reads the kernel's trace pipe until it is empty, and calls onSync for each sync(2) or syncfs(2)
// system call recorded there.
func (w *syncWatcher) drainTrace(pipe int) {
	w.readMu.Lock()
	defer w.readMu.Unlock()
	text := make([]byte, 4<<10) // the kernel hands over whole lines
	for {
		n, err := unix.Read(pipe, text)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || n == 0 {
			return
		}
		for _, call := range syncCallPattern.FindAllStringSubmatch(string(text[:n]), -1) {
			caller, _ := strconv.Atoi(call[1])
			fd := int64(-1)
			if call[2] != "" {
				fd, _ = strconv.ParseInt(call[2], 16, 32)
			}
			w.onSync(caller, int(fd))
		}
	}
}

func (w *syncWatcher) close() error {
	err := w.pipe.Close()
	<-w.done
	return errors.Join(err, os.Remove(w.instance))
}
