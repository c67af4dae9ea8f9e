//go:build linux && !portable

package faultfs

import (
	"context"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"senkei/harness/cluster"
)

// This file implements the FUSE operations on files and directories.
//
// Before an operation changes anything, it must lock Disk.mu and save the old state in an undo log.
// Otherwise a power cut could not roll the change back.

// node is a file or directory of the FUSE file system, not a cluster node. Any operation that this type does
// not override is passed to the backing file system.
type node struct {
	*fs.LoopbackNode
	disk *Disk
}

// WrapChild is go-fuse's hook for new inodes. It wraps each new LoopbackNode in this package's node type.
func (n *node) WrapChild(_ context.Context, below fs.InodeEmbedder) fs.InodeEmbedder {
	return &node{LoopbackNode: below.(*fs.LoopbackNode), disk: n.disk}
}

func (n *node) inode() uint64 {
	if n.IsRoot() {
		return fileAt(n.path()).inode
	}
	return n.StableAttr().Ino
}

func (n *node) path(names ...string) string {
	return filepath.Join(n.RootData.Path, n.relativePath(names...))
}

// relativePath returns the path from the root of the mount to n, followed by names.
func (n *node) relativePath(names ...string) string {
	return filepath.Join(append([]string{n.Path(n.Root())}, names...)...)
}

// changeEntry wraps an operation that creates the directory entry with the given name. It applies any write
// fault, saves the entry's old state in the undo log, and then calls "do" to create the entry.
func (n *node) changeEntry(ctx context.Context, name string, do func() syscall.Errno) syscall.Errno {
	if errno := n.disk.beforeCall(ctx, cluster.CallCreate, n.relativePath(name)); errno != 0 {
		return errno
	}
	if errno := n.disk.faults.before(ctx, cluster.CallCreate, name); errno != 0 {
		return errno
	}
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	n.disk.beforeCreate(n.path(name))
	defer n.disk.afterNameChange()
	return do()
}

func (n *node) Create(
	ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut,
) (child *fs.Inode, fh fs.FileHandle, _ uint32, errno syscall.Errno) {
	n.disk.recordOpener(ctx)
	errno = n.changeEntry(ctx, name, func() syscall.Errno {
		// Adding O_EXCL is safe, because the kernel calls Create only for a file that does not exist yet.
		child, fh, _, errno = n.LoopbackNode.Create(ctx, name, flags|syscall.O_EXCL, mode, out)
		if errno != 0 {
			return errno
		}
		_ = fh.(fs.FileReleaser).Release(ctx) // reopened below with read access
		fh, errno = n.disk.open(n.path(name), name, child.Operations().(*node), flags&^syscall.O_EXCL)
		return errno
	})
	return child, fh, 0, errno
}

func (n *node) Mknod(
	ctx context.Context, name string, mode, device uint32, out *fuse.EntryOut,
) (child *fs.Inode, errno syscall.Errno) {
	errno = n.changeEntry(ctx, name, func() syscall.Errno {
		child, errno = n.LoopbackNode.Mknod(ctx, name, mode, device, out)
		return errno
	})
	return child, errno
}

// Tmpfile rejects O_TMPFILE, as many file systems do. Programs then fall back to a named file.
func (n *node) Tmpfile(
	context.Context, uint32, uint32, *fuse.EntryOut,
) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return nil, nil, 0, syscall.ENOSYS
}

func (n *node) Mkdir(
	ctx context.Context, name string, mode uint32, out *fuse.EntryOut,
) (child *fs.Inode, errno syscall.Errno) {
	errno = n.changeEntry(ctx, name, func() syscall.Errno {
		child, errno = n.LoopbackNode.Mkdir(ctx, name, mode, out)
		return errno
	})
	return child, errno
}

func (n *node) Symlink(
	ctx context.Context, target, name string, out *fuse.EntryOut,
) (child *fs.Inode, errno syscall.Errno) {
	errno = n.changeEntry(ctx, name, func() syscall.Errno {
		child, errno = n.LoopbackNode.Symlink(ctx, target, name, out)
		return errno
	})
	return child, errno
}

func (n *node) Link(
	ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut,
) (child *fs.Inode, errno syscall.Errno) {
	errno = n.changeEntry(ctx, name, func() syscall.Errno {
		child, errno = n.LoopbackNode.Link(ctx, target, name, out)
		return errno
	})
	return child, errno
}

func (n *node) Unlink(ctx context.Context, name string) syscall.Errno { return n.remove(ctx, name) }

func (n *node) Rmdir(ctx context.Context, name string) syscall.Errno { return n.remove(ctx, name) }

// remove deletes a file or empty directory. It ignores disk faults, so it works on a full disk.
func (n *node) remove(ctx context.Context, name string) syscall.Errno {
	if errno := n.disk.beforeCall(ctx, cluster.CallRemove, n.relativePath(name)); errno != 0 {
		return errno
	}
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	defer n.disk.afterNameChange()
	gone, err := n.disk.beforeRemove(n.path(name))
	if err == nil && !gone {
		err = os.Remove(n.path(name))
	}
	return fs.ToErrno(err)
}

// Rename records both names in the undo log, so that a power cut keeps or undoes the rename as a whole. If
// the rename overwrites a file, that file is saved so that a power cut can restore it.
func (n *node) Rename(
	ctx context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32,
) syscall.Errno {
	into := to.(*node)
	if errno := n.disk.beforeCall(ctx, cluster.CallRename, n.relativePath(name), newName); errno != 0 {
		return errno
	}
	if errno := n.disk.faults.before(ctx, cluster.CallRename, name, newName); errno != 0 {
		return errno
	}
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	defer n.disk.afterNameChange()
	if err := n.disk.beforeRename(n.path(name), into.path(newName), flags == 0); err != nil {
		return fs.ToErrno(err)
	}
	return n.LoopbackNode.Rename(ctx, name, into.LoopbackNode, newName, flags)
}

func (n *node) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	n.disk.recordOpener(ctx)
	name, _ := n.Parent()
	fh, errno := n.disk.open(n.path(), name, n, flags)
	return fh, 0, errno
}

// Setattr changes a file's attributes. For a truncation, it first applies the active faults, and saves the
// discarded blocks in the undo log.
func (n *node) Setattr(ctx context.Context, fh fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if _, truncates := in.GetSize(); truncates {
		if errno := n.disk.beforeCall(ctx, cluster.CallTruncate, n.relativePath()); errno != 0 {
			return errno
		}
		name, _ := n.Parent()
		if errno := n.disk.faults.before(ctx, cluster.CallTruncate, name); errno != 0 {
			return errno
		}
	}
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	if size, given := in.GetSize(); given {
		opened, ok := fh.(*file)
		if !ok {
			name, _ := n.Parent()
			again, errno := n.disk.open(n.path(), name, n, syscall.O_RDONLY)
			if errno != 0 {
				return errno
			}
			opened = again.(*file)
			defer opened.Release(ctx)
		}
		err := n.disk.beforeChange(opened.raw, func(old int64) dataChange { return newTruncation(old, int64(size)) })
		if err != nil {
			return fs.ToErrno(err)
		}
	}
	return n.LoopbackNode.Setattr(ctx, fh, in, out)
}

// Statfs reports no free space while the whole disk is full.
func (n *node) Statfs(ctx context.Context, out *fuse.StatfsOut) syscall.Errno {
	errno := n.LoopbackNode.Statfs(ctx, out)
	if n.disk.faults.isFull() {
		out.Bavail, out.Bfree = 0, 0
	}
	return errno
}

// Fsync marks a file or directory as durable. It covers only the changes made before it began.
func (n *node) Fsync(ctx context.Context, fh fs.FileHandle, flags uint32) syscall.Errno {
	const dataOnly = 1 // FUSE_FSYNC_FDATASYNC
	opened, isFile := fh.(*file)
	done := isFile && opened.takeSyncedWrite(ctx)
	if errno := n.disk.beforeCall(ctx, cluster.CallSync, n.relativePath()); errno != 0 || done {
		return errno
	}
	name, _ := n.Parent()
	n.disk.mu.Lock()
	begun := n.beginSync(wholeFile, flags&dataOnly != 0)
	n.disk.mu.Unlock()
	return n.disk.faults.duringSync(ctx, name, func() {
		n.disk.mu.Lock()
		defer n.disk.mu.Unlock()
		n.disk.finishSync(begun)
	})
}

func (n *node) beginSync(s span, dataOnly bool) *fsync {
	return n.disk.beginSync(n.inode(), n.path(), s, dataOnly)
}

// OpendirHandle opens a directory, and returns a handle that has no sync method. This forces go-fuse to sync
// the directory through node.Fsync, so that the disk learns of every sync.
func (n *node) OpendirHandle(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	n.disk.recordOpener(ctx)
	fh, more, errno := n.LoopbackNode.OpendirHandle(ctx, flags)
	if errno != 0 {
		return nil, 0, errno
	}
	return dir{fh.(dirReader)}, more, 0
}

// dirReader is go-fuse's directory handle without its sync method. See node.OpendirHandle for why that
// method must be hidden.
type dirReader interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
}

type dir struct{ dirReader }
