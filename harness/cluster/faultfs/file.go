//go:build linux && !portable

package faultfs

import (
	"context"
	"os"
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"senkei/harness/cluster"
)

// file is an open file on a Disk. Its methods that modify data first apply the active faults, and then save
// the old contents in an undo log, from which a power cut restores them.
type file struct {
	*fs.LoopbackFile
	raw   *os.File // the same descriptor as LoopbackFile
	disk  *Disk
	node  *node
	name  string
	flags uint32 // of the call that opened it

	syncedWrites sync.Map // a set of threads; see takeSyncedWrite
}

// open opens the backing file at path. It adds read access to a write-only open, because the old contents of
// a block must be read into the undo log before the block is overwritten.
func (d *Disk) open(path, name string, n *node, flags uint32) (fs.FileHandle, syscall.Errno) {
	const ignored = syscall.O_APPEND | syscall.O_CREAT | syscall.O_EXCL | syscall.O_TRUNC |
		syscall.O_SYNC | syscall.O_DIRECT | syscall.O_ACCMODE
	mode := int(flags) &^ ignored
	if flags&syscall.O_ACCMODE != syscall.O_RDONLY {
		mode |= syscall.O_RDWR
	}
	raw, err := os.OpenFile(path, mode, 0)
	if err != nil {
		return nil, fs.ToErrno(err)
	}
	return &file{LoopbackFile: fs.NewLoopbackFileFromOS(raw), raw: raw, disk: d, node: n, name: name, flags: flags}, 0
}

// PassthroughFd disables FUSE passthrough, which would let the kernel bypass Write.
func (f *file) PassthroughFd() (int, bool) { return 0, false }

func (f *file) Write(ctx context.Context, data []byte, at int64) (uint32, syscall.Errno) {
	thread := threadOf(ctx)
	mapped := thread == 0 // the kernel is writing back a page
	f.disk.recordWrite(f.raw.Name(), f.name, int64(len(data)), mapped)
	if errno := f.disk.beforeCall(ctx, cluster.CallWrite, f.node.relativePath()); errno != 0 {
		return 0, errno
	}
	errno := f.disk.faults.before(ctx, cluster.CallWrite, f.name)
	if fits := shortWrite(at, int64(len(data))); errno == syscall.ENOSPC && fits > 0 {
		data = data[:fits]
	} else if errno != 0 {
		return 0, errno
	}

	n, begun, errno := f.writeLogged(ctx, data, at)
	if begun == nil {
		return n, errno
	}

	finish := func() {
		f.disk.mu.Lock()
		defer f.disk.mu.Unlock()
		f.disk.finishSync(begun)
	}
	if mapped { // see activeFaults.before
		if errno = f.disk.faults.before(ctx, cluster.CallSync, f.name); errno == 0 {
			finish()
		}
		return n, errno
	}

	errno = f.disk.faults.duringSync(ctx, f.name, finish)
	if errno == 0 && f.flags&syscall.O_DIRECT == 0 { // after a direct write, the kernel may send no sync
		f.syncedWrites.Store(thread, true)
	}
	return n, errno
}

// writeLogged saves the old contents in the undo log, and writes to the backing file. After a successful write under
// O_SYNC or O_DSYNC, it also begins the sync of those pages, and returns it.
func (f *file) writeLogged(ctx context.Context, data []byte, at int64) (uint32, *fsync, syscall.Errno) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	length := int64(len(data))
	if err := f.disk.beforeChange(f.raw, func(size int64) dataChange { return newWrite(size, at, length) }); err != nil {
		return 0, nil, fs.ToErrno(err)
	}

	n, errno := f.LoopbackFile.Write(ctx, data, at)
	if errno != 0 || f.flags&syscall.O_DSYNC == 0 { // O_SYNC includes it
		return n, nil, errno
	}
	return n, f.node.beginSync(pagesOf(at, length), f.flags&syscall.O_SYNC != syscall.O_SYNC), 0
}

// takeSyncedWrite reports whether a sync is the one that the kernel sends at the end of a write under O_SYNC or
// O_DSYNC. FUSE does not pass on the range of such a sync, so Write has done its work.
func (f *file) takeSyncedWrite(ctx context.Context) bool {
	_, found := f.syncedWrites.LoadAndDelete(threadOf(ctx))
	return found
}

// threadOf returns the thread that made a request, or 0 for the kernel itself.
func threadOf(ctx context.Context) uint32 {
	if caller, known := fuse.FromContext(ctx); known {
		return caller.Pid
	}
	return 0
}

// Allocate implements fallocate. That call can extend a file or zero parts of it, so Allocate saves the
// affected blocks in the undo log, as Write does.
func (f *file) Allocate(ctx context.Context, at, bytes uint64, mode uint32) syscall.Errno {
	if errno := f.disk.beforeCall(ctx, cluster.CallWrite, f.node.relativePath()); errno != 0 {
		return errno
	}
	if errno := f.disk.faults.before(ctx, cluster.CallWrite, f.name); errno != 0 {
		return errno
	}
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	err := f.disk.beforeChange(f.raw, func(size int64) dataChange {
		return newAllocation(size, int64(at), int64(bytes), mode)
	})
	if err != nil {
		return fs.ToErrno(err)
	}
	return f.LoopbackFile.Allocate(ctx, at, bytes, mode)
}
