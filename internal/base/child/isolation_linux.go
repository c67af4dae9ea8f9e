//go:build linux && !portable

package child

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file implements [Isolation] with a mount namespace. The reaper starts in a new one, and rearranges its mounts
// before it starts the program.

// CanIsolate returns an error unless this machine allows an [Isolation]. That takes Linux 5.12, and either root or
// unprivileged user namespaces, which containers and some distributions forbid.
func CanIsolate() error {
	tree, err := StartIsolatedTree(&exec.Cmd{}, &Isolation{}, func(int) error { return nil })
	if err != nil {
		return err
	}
	tree.Wait(func() {})
	return nil
}

// requestNamespaces makes a process start in a new mount namespace, with the right to change it.
func requestNamespaces(a *syscall.SysProcAttr) {
	a.Cloneflags = unix.CLONE_NEWNS
	if mayMount() {
		return // in a user namespace, root could no longer read the files of other users
	}

	// An ordinary user may mount in a user namespace of its own. The process keeps its IDs there, so exec would take its
	// capabilities away again, unless they are ambient.
	a.Cloneflags |= unix.CLONE_NEWUSER
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	a.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN}
}

// mayMount reports whether this process runs as root with the right to mount, which it lacks in most containers.
func mayMount() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && os.Geteuid() == 0 && sets[0].Effective&(1<<unix.CAP_SYS_ADMIN) != 0
}

// enter rearranges the mounts of the calling process, which must have started with requestNamespaces. The calling
// goroutine must be locked to its thread, and start the program itself, because capabilities belong to a thread.
func (iso *Isolation) enter() error {
	// Otherwise the new mounts would propagate to the rest of the machine.
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}

	// Take hold of all sources first, while they are still writable and no mount hides them. For example, the source of
	// a private /tmp usually lies in the real /tmp.
	mounts := slices.Clone(iso.Mounts)
	slices.SortStableFunc(mounts, func(a, b Mount) int { return cmp.Compare(len(a.Target), len(b.Target)) })
	trees := make([]*os.File, len(mounts))
	for i, m := range mounts {
		tree, err := cloneTree(m)
		if err != nil {
			return fmt.Errorf("open %s: %w", m.Source, err)
		}
		defer tree.Close()
		trees[i] = tree
	}

	if err := makeReadOnly(unix.AT_FDCWD, "/"); err != nil {
		return fmt.Errorf("make the real files read-only: %w", err)
	}
	for i, m := range mounts {
		if err := attachTree(trees[i], m.Target); err != nil {
			return fmt.Errorf("mount %s: %w", m.Target, err)
		}
	}

	return os.NewSyscallError("prctl", unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0))
}

// cloneTree returns a detached mount of the source of m, with the mounts below it.
func cloneTree(m Mount) (*os.File, error) {
	fd, err := unix.OpenTree(unix.AT_FDCWD, m.Source, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
	if err != nil {
		return nil, err
	}
	tree := os.NewFile(uintptr(fd), m.Source)
	if m.Writable {
		return tree, nil
	}
	if err := makeReadOnly(fd, ""); err != nil {
		return nil, errors.Join(err, tree.Close())
	}
	return tree, nil
}

// makeReadOnly applies to the mount at a path, and to all mounts below it. An empty path stands for dirFD itself.
func makeReadOnly(dirFD int, path string) error {
	readOnly := &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}
	return unix.MountSetattr(dirFD, path, unix.AT_RECURSIVE|unix.AT_EMPTY_PATH, readOnly)
}

// attachTree mounts a detached tree at target. If necessary, it creates a mount point of the tree's kind there.
func attachTree(tree *os.File, target string) error {
	info, err := tree.Stat()
	if err != nil {
		return err
	}
	if _, err := os.Stat(target); err != nil {
		if err := createMountPoint(target, info.IsDir()); err != nil {
			return err
		}
	}
	return unix.MoveMount(int(tree.Fd()), "", unix.AT_FDCWD, target, unix.MOVE_MOUNT_F_EMPTY_PATH|unix.MOVE_MOUNT_T_SYMLINKS)
}

func createMountPoint(path string, isDir bool) error {
	if isDir {
		return os.MkdirAll(path, 0o755)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return unix.Mknod(path, unix.S_IFREG|0o644, 0)
}
