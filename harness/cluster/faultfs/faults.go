//go:build linux && !portable

package faultfs

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"senkei/harness/cluster"
)

// This file implements the faults that affect operations as they happen: a slow, stalled, full, failing or
// unsyncable disk.
//
// Each affected FUSE operation in node.go and file.go begins by calling activeFaults.before. That
// call can block, so the operation must not yet hold Disk.mu.

// SlowSync is how much longer each sync of a slow disk takes by default.
const SlowSync = 100 * time.Millisecond

// pollInterval is how often a blocked operation checks whether it may proceed.
const pollInterval = 5 * time.Millisecond

// activeFaults holds a disk's current faults. Each fault has a file name pattern, and affects only matching
// files.
type activeFaults struct {
	mu     sync.Mutex
	byMode map[cluster.DiskFaultKind]cluster.DiskFault
	dice   rand.PCG // picks the calls that fail; its seed is fixed, so that simulated runs repeat

	suspended atomic.Bool // see Disk.SuspendSlowSyncs
	aborted   atomic.Bool // the disk has been unmounted, so nobody waits for the blocked calls
}

// Trouble injects a fault into all later operations on the files whose names match a pattern. The pattern,
// files, has the syntax of path.Match. An empty pattern matches all files.
func (d *Disk) Trouble(mode cluster.DiskFaultKind, files string) {
	d.Inject(cluster.DiskFault{Trouble: mode, Files: files})
}

// Inject is like [Disk.Trouble], and also applies the fault's Delay and Percent.
func (d *Disk) Inject(f cluster.DiskFault) {
	d.faults.mu.Lock()
	defer d.faults.mu.Unlock()
	if d.faults.byMode == nil {
		d.faults.byMode = map[cluster.DiskFaultKind]cluster.DiskFault{}
	}
	d.faults.byMode[f.Trouble] = f
}

// Cure ends a fault. Operations that the fault has blocked then proceed.
func (d *Disk) Cure(mode cluster.DiskFaultKind) {
	d.faults.mu.Lock()
	defer d.faults.mu.Unlock()
	delete(d.faults.byMode, mode)
}

// SuspendSlowSyncs keeps the calls that a slow or stalled disk holds up from ending, until resume is called. Use it around
// the kill before a power cut. A kill can take longer than a sync, and the cut would then never interrupt one.
func (d *Disk) SuspendSlowSyncs() (resume func()) {
	d.faults.suspended.Store(true)
	return func() { d.faults.suspended.Store(false) }
}

// clearAll ends all faults.
func (f *activeFaults) clearAll() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.byMode)
}

func (f *activeFaults) empty() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.byMode) == 0
}

// hits decides whether the fault affects a call on the named files.
func (f *activeFaults) hits(mode cluster.DiskFaultKind, names []string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	fault, in := f.byMode[mode]
	if !in || !slices.ContainsFunc(names, func(name string) bool { return matchesName(fault.Files, name) }) {
		return false
	}
	return fault.Percent == 0 || int(f.dice.Uint64()%100) < fault.Percent
}

// matchesName reports whether a file's name matches a pattern of [Disk.Trouble].
func matchesName(files, name string) bool {
	if files == "" {
		return true
	}
	matches, err := path.Match(files, name)
	return matches && err == nil
}

// isFull reports whether the whole disk is full.
func (f *activeFaults) isFull() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	fault, in := f.byMode[cluster.DiskFull]
	return in && fault.Files == ""
}

// syncDelay returns how much longer a sync takes if the disk is slow.
func (f *activeFaults) syncDelay() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return cmp.Or(f.byMode[cluster.DiskSlow].Delay, SlowSync)
}

// blocks reports whether a call that has already waited for some time must go on waiting.
func (f *activeFaults) blocks(c call, waited time.Duration) bool {
	switch {
	case c.kind == cluster.CallRemove:
		return false
	case f.hits(cluster.DiskStalled, c.names):
		return true
	}
	return c.kind == cluster.CallSync && waited < f.syncDelay() && f.hits(cluster.DiskSlow, c.names)
}

// fails returns the error that the active faults give a call. A removal always works. A rename or a truncation needs
// no space, so it works on a full disk.
func (f *activeFaults) fails(c call) syscall.Errno {
	needsSpace := c.kind == cluster.CallCreate || c.kind == cluster.CallWrite
	switch {
	case c.kind == cluster.CallRemove:
		return 0
	case needsSpace && f.hits(cluster.DiskFull, c.names):
		return syscall.ENOSPC
	case f.hits(cluster.DiskFailing, c.names):
		return syscall.EIO
	case c.kind == cluster.CallSync && f.hits(cluster.DiskUnsyncable, c.names):
		return syscall.EIO
	}
	return 0
}

// shortWrite returns how much of a write a full disk takes. If the write needs a further page, that is the part which
// fits into the page that has been begun.
func shortWrite(at, length int64) int64 {
	room := (pageBytes - at%pageBytes) % pageBytes
	if at < 0 || length < room {
		return 0
	}
	return room
}

// before applies the active faults to a FUSE operation on the named files. It blocks on a slow or stalled disk, and
// returns any injected error.
func (f *activeFaults) before(ctx context.Context, kind cluster.DiskCall, names ...string) syscall.Errno {
	c := call{kind, names}

	// A request without a caller is the kernel writing back a mapped page. A killed process cannot exit before that has
	// ended, so it is never held up. The program still waits in the sync that follows.
	if threadOf(ctx) != 0 {
		if errno := f.await(ctx, f.holdOf(c)); errno != 0 {
			return errno
		}
	}
	return f.fails(c)
}

// duringSync is like before, for a sync of the named file. If the sync succeeds, finish is called before the program
// learns of that. Where it can, duringSync returns at once and holds the calling thread instead; see holdThread.
func (f *activeFaults) duringSync(ctx context.Context, name string, finish func()) syscall.Errno {
	c := call{cluster.CallSync, []string{name}}
	isHeld := f.holdOf(c)
	failure := f.fails(c)
	if failure == 0 && isHeld() && holdThread(int(threadOf(ctx)), isHeld, finish) {
		return 0
	}
	errno := cmp.Or(f.await(ctx, isHeld), failure)
	if errno == 0 {
		finish()
	}
	return errno
}

// holdOf returns a function that reports whether a call that begins now is still held up.
func (f *activeFaults) holdOf(c call) (isHeld func() bool) {
	if !f.blocks(c, 0) {
		return func() bool { return false }
	}
	began := time.Now()
	return func() bool { return f.blocks(c, time.Since(began)) || f.suspended.Load() }
}

// await is blockWhile, but fails the call if the disk is unmounted meanwhile.
func (f *activeFaults) await(ctx context.Context, isHeld func() bool) syscall.Errno {
	errno := blockWhile(ctx, func() bool { return isHeld() && !f.aborted.Load() })
	if errno == 0 && f.aborted.Load() {
		return syscall.EIO
	}
	return errno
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
