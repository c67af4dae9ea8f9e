//go:build linux && !portable

package faultfs

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// This file makes a sync slow without delaying the answer to its FUSE request.
//
// Linux locks the inode until that answer arrives (fuse_fsync), so a late answer keeps all writes out. Real file systems
// let them in, and a store with group commit must not take them for synced. So the disk answers at once, and uses ptrace
// to stop the calling thread on its way out of the kernel, where it holds no lock. The thread gets no signal, and the
// other threads of its process go on. It can also be paused there, which a thread that waits for FUSE cannot.

// holdThread keeps a thread from returning from its sync for as long as blocked is true. It then calls finish, and lets
// the thread go. If the thread is killed first, finish is not called.
//
// The thread must be waiting for the answer to a FUSE request. holdThread returns at once, and reports whether the
// thread is held. It is not if ptrace is forbidden, or if the thread has a tracer already or belongs to this process.
func holdThread(thread int, blocked func() bool, finish func()) bool {
	if !isInSyncCall(thread, blocked) || isOwnChild(thread) {
		return false
	}
	held := make(chan bool)
	go func() { // ends with the fault or with the thread
		runtime.LockOSThread() // a tracer is a thread, not a process
		defer runtime.UnlockOSThread()
		if unix.PtraceSeize(thread) != nil {
			held <- false
			return
		}
		defer detach(thread)
		if unix.PtraceInterrupt(thread) != nil {
			held <- false
			return
		}
		held <- true
		for blocked() {
			time.Sleep(pollInterval)
			if reap(thread) {
				return
			}
		}
		finish()
	}()
	return <-held
}

// detach stops tracing a thread. That is possible only once it has stopped or died.
func detach(thread int) {
	for unix.PtraceDetach(thread) != nil && !reap(thread) {
		time.Sleep(pollInterval)
	}
}

// reap collects a traced thread if it has died, and reports whether it is gone. Until then, its parent cannot see
// the death.
func reap(thread int) bool {
	var status unix.WaitStatus
	changed, err := unix.Wait4(thread, &status, unix.WALL|unix.WNOHANG|unix.WNOTHREAD, nil)
	return err != nil || changed == thread && !status.Stopped()
}

// isInSyncCall reports whether a thread is in one of syncCalls. Only then does holding it keep the result from
// the program. With AIO and io_uring, the kernel publishes the result by itself.
//
// Linux tells only once the thread sleeps, which takes long on a busy machine. The wait ends when blocked is false.
func isInSyncCall(thread int, blocked func() bool) bool {
	for blocked() {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", thread))
		if string(text) != "running\n" {
			return describesSyncCall(string(text))
		}
		time.Sleep(time.Millisecond) // it has sent its request, and is about to sleep
	}
	return false
}

// describesSyncCall parses /proc/PID/syscall, which begins with the call's number and ends with the program counter.
func describesSyncCall(text string) bool {
	if strings.HasSuffix(text, " 0x0\n") {
		return false // a worker of io_uring, which shows the call of the thread that created it
	}
	first, _, _ := strings.Cut(text, " ")
	number, _ := strconv.Atoi(first)
	return slices.Contains(syncCalls, number)
}

// syncCalls lists the system calls that wait for a sync. The writes do so under O_SYNC and O_DSYNC.
var syncCalls = []int{
	unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_MSYNC,
	unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2,
}

// isOwnChild reports whether a thread may belong to a child of this process. [os.Process.Wait] would take the stop of
// such a child for its exit. Nodes are children of a reaper or of the container runtime.
func isOwnChild(thread int) bool {
	proc, err := procfs.NewProc(thread)
	if err != nil {
		return true
	}
	stat, err := proc.Stat()
	return err != nil || stat.PPID == os.Getpid()
}
