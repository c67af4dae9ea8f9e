//go:build linux && !portable

package faultfs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// Linux passes fsync, fdatasync and msync to a FUSE file system, but it does not pass sync and syncfs (FUSE_SYNCFS is
// for virtiofs). If a disk knew nothing of sync and syncfs, a power cut would lose data that the program had properly
// synced. This file therefore detects those two calls through the kernel's tracepoints.
//
// It reads them with perf_event_open(2), which numbers the threads as this process sees them. The text of tracefs has the
// numbers of the outermost PID namespace, which mean nothing in a container or under WSL.

// A syncWatcher reports calls of sync(2) and syncfs(2) by any process.
type syncWatcher struct {
	tracepoints syncTracepoints
	rings       []*perfRing // one for each CPU
	stopFD      int         // an eventfd that ends follow
	done        chan struct{}

	readMu sync.Mutex
	// onSync gets a caller of 0 for a thread outside our PID namespace, as FUSE does, and an fd of -1 for sync.
	onSync func(caller, fd int)
}

// syncTracepoints describes the tracepoints at the entries of the two calls.
type syncTracepoints struct {
	sync, syncfs uint64 // their IDs
	fdOffset     uint64 // of the argument of syncfs, in its record
}

// These match the format file of a tracepoint.
var (
	tracepointID = regexp.MustCompile(`(?m)^ID: (\d+)$`)
	fdField      = regexp.MustCompile(`\bfd;\s+offset:(\d+);\s+size:8;`)
)

// findSyncTracepoints looks the tracepoints up in tracefs, which it mounts if necessary.
var findSyncTracepoints = sync.OnceValues(func() (syncTracepoints, error) {
	const tracefs = "/sys/kernel/tracing"
	calls := filepath.Join(tracefs, "events/syscalls")
	if _, err := os.Stat(calls); err != nil {
		_ = unix.Mount("tracefs", tracefs, "tracefs", 0, "") // a failure shows below
	}

	var t syncTracepoints
	var err1, err2, err3 error
	t.sync, err1 = readNumber(filepath.Join(calls, "sys_enter_sync/format"), tracepointID)
	t.syncfs, err2 = readNumber(filepath.Join(calls, "sys_enter_syncfs/format"), tracepointID)
	t.fdOffset, err3 = readNumber(filepath.Join(calls, "sys_enter_syncfs/format"), fdField)
	if errors.Join(err1, err2, err3) != nil {
		return t, errors.New("disks for fault injection must see a program's sync calls, which needs a " +
			"kernel that traces system calls (CONFIG_FTRACE_SYSCALLS) in " + tracefs)
	}

	rings, err := openPerfRings(t.sync)
	if err != nil {
		return t, fmt.Errorf("disks for fault injection must see a program's sync calls, which needs perf_event_open: %w", err)
	}
	return t, closePerfRings(rings)
})

// readNumber returns the number that the pattern's group matches in a file.
func readNumber(path string, pattern *regexp.Regexp) (uint64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	match := pattern.FindSubmatch(text)
	if match == nil {
		return 0, fmt.Errorf("%s has an unknown format", path)
	}
	return strconv.ParseUint(string(match[1]), 10, 16)
}

// watchSyncs starts a watcher that calls onSync shortly after any process on this machine calls sync(2) or
// syncfs(2).
func watchSyncs(onSync func(caller, fd int)) (*syncWatcher, error) {
	t, err := findSyncTracepoints()
	if err != nil {
		return nil, err
	}

	w := &syncWatcher{tracepoints: t, onSync: onSync, done: make(chan struct{})}
	if w.rings, err = openPerfRings(t.sync, t.syncfs); err != nil {
		return nil, fmt.Errorf("trace calls of sync: %w", err)
	}
	if w.stopFD, err = unix.Eventfd(0, unix.EFD_CLOEXEC); err != nil {
		return nil, errors.Join(fmt.Errorf("trace calls of sync: %w", err), closePerfRings(w.rings))
	}
	go w.follow()
	return w, nil
}

// follow passes each traced call to onSync, until the watcher is closed.
func (w *syncWatcher) follow() {
	defer close(w.done)
	fds := []unix.PollFd{{Fd: int32(w.stopFD), Events: unix.POLLIN}}
	for _, r := range w.rings {
		fds = append(fds, unix.PollFd{Fd: int32(r.events[0]), Events: unix.POLLIN})
	}

	for fds[0].Revents == 0 {
		if _, err := unix.Poll(fds, -1); ignore(err, unix.EINTR) != nil {
			return // each power cut still catches up
		}
		w.catchUp()
	}
}

// catchUp returns once every call that the kernel has traced so far has been passed to onSync.
func (w *syncWatcher) catchUp() {
	w.readMu.Lock()
	defer w.readMu.Unlock()
	for _, r := range w.rings {
		hasOverflowed := r.drain(func(thread int, record []byte) {
			fd := -1
			if uint64(binary.NativeEndian.Uint16(record)) == w.tracepoints.syncfs { // a record begins with its ID
				fd = int(int32(binary.NativeEndian.Uint64(record[w.tracepoints.fdOffset:])))
				if fd < 0 {
					return // the call fails
				}
			}
			w.onSync(thread, fd)
		})
		if hasOverflowed {
			w.onSync(0, -1) // a missed call must not get a correct store blamed
		}
	}
}

func (w *syncWatcher) close() error {
	if _, err := unix.Write(w.stopFD, binary.NativeEndian.AppendUint64(nil, 1)); err != nil {
		return err
	}
	<-w.done

	w.readMu.Lock()
	defer w.readMu.Unlock()
	err := errors.Join(unix.Close(w.stopFD), closePerfRings(w.rings))
	w.rings, w.stopFD = nil, -1
	return err
}
