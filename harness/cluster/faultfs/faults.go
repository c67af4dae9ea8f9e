//go:build linux && !portable

package faultfs

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"senkei/harness/cluster"
)

// This file implements the faults that affect operations as they happen: a slow, stalled, full, failing or
// unsyncable disk.
//
// Each affected FUSE operation in node.go and file.go begins by calling beforeWrite, beforeUpdate or
// beforeSync. These calls can block, so the operation must not yet hold Disk.mu.

// SlowSync is how much longer each sync of a slow disk takes.
const SlowSync = 100 * time.Millisecond

// pollInterval is how often a blocked operation checks whether it may proceed.
const pollInterval = 5 * time.Millisecond

// activeFaults holds a disk's current faults. Each fault has a file name pattern, and affects only matching
// files.
type activeFaults struct {
	mu    sync.Mutex
	files map[cluster.DiskTrouble]string
}

// Trouble injects a fault into all later operations on the files whose names match a pattern. The pattern,
// `files`, has the syntax of path.Match. An empty pattern matches all files.
func (d *Disk) Trouble(mode cluster.DiskTrouble, files string) {
	d.faults.mu.Lock()
	defer d.faults.mu.Unlock()
	if d.faults.files == nil {
		d.faults.files = map[cluster.DiskTrouble]string{}
	}
	d.faults.files[mode] = files
}

// Cure ends a fault. Operations that the fault has blocked then proceed.
func (d *Disk) Cure(mode cluster.DiskTrouble) {
	d.faults.mu.Lock()
	defer d.faults.mu.Unlock()
	delete(d.faults.files, mode)
}

// clearAll ends all faults.
func (t *activeFaults) clearAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.files)
}

// has reports whether the fault is active for the named file.
func (t *activeFaults) has(mode cluster.DiskTrouble, name string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	files, in := t.files[mode]
	if !in {
		return false
	}
	if files == "" {
		return true
	}
	matches, err := path.Match(files, name)
	return matches && err == nil
}

// isFull reports whether the whole disk is full.
func (t *activeFaults) isFull() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	files, in := t.files[cluster.DiskFull]
	return in && files == ""
}

// beforeWrite applies the active faults to a write. It blocks during a stall, and returns any injected error.
func (t *activeFaults) beforeWrite(ctx context.Context, name string) syscall.Errno {
	errno := blockWhile(ctx, func() bool { return t.has(cluster.DiskStalled, name) })
	switch {
	case errno != 0:
		return errno
	case t.has(cluster.DiskFull, name):
		return syscall.ENOSPC
	case t.has(cluster.DiskFailing, name):
		return syscall.EIO
	}
	return 0
}

// beforeUpdate applies the active faults to a rename or a truncation of the named files. These operations need no
// space, so they work on a full disk.
func (t *activeFaults) beforeUpdate(ctx context.Context, names ...string) syscall.Errno {
	hasAny := func(mode cluster.DiskTrouble) bool {
		return slices.ContainsFunc(names, func(name string) bool { return t.has(mode, name) })
	}
	errno := blockWhile(ctx, func() bool { return hasAny(cluster.DiskStalled) })
	if errno == 0 && hasAny(cluster.DiskFailing) {
		return syscall.EIO
	}
	return errno
}

// beforeSync applies the active faults to a sync. It blocks on a slow or stalled disk, and returns any error.
func (t *activeFaults) beforeSync(ctx context.Context, name string) syscall.Errno {
	began := time.Now()
	errno := blockWhile(ctx, func() bool {
		if t.has(cluster.DiskStalled, name) {
			return true
		}
		return t.has(cluster.DiskSlow, name) && time.Since(began) < SlowSync
	})
	if errno != 0 {
		return errno
	}
	if t.has(cluster.DiskFailing, name) || t.has(cluster.DiskUnsyncable, name) {
		return syscall.EIO
	}
	return 0
}

// blockWhile delays a FUSE request for as long as blocked() is true. If the process that made the request is
// killed, blockWhile gives up with EINTR, because the process cannot exit until its request is answered. As
// on a real disk, other signals do not interrupt the wait.
func blockWhile(ctx context.Context, blocked func() bool) syscall.Errno {
	if !blocked() {
		return 0
	}
	look := time.NewTicker(pollInterval)
	defer look.Stop()
	caller, known := fuse.FromContext(ctx)
	for blocked() {
		<-look.C
		if known && caller.Pid != 0 && isDying(caller.Pid) {
			return syscall.EINTR
		}
	}
	return 0
}

// isDying reports whether a thread has a pending SIGKILL or has exited.
func isDying(thread uint32) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", thread))
	if err != nil {
		return os.IsNotExist(err)
	}
	for line := range strings.Lines(string(status)) {
		if pending, ok := strings.CutPrefix(line, "SigPnd:"); ok {
			set, err := strconv.ParseUint(strings.TrimSpace(pending), 16, 64)
			return err == nil && set&(1<<(syscall.SIGKILL-1)) != 0
		}
	}
	return false
}
