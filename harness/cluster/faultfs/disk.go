//go:build linux && !portable

package faultfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/cluster/owner"
)

// Subdirectories of a disk's directory. The files are stored in liveDir, and the program sees them through the FUSE
// mount at mountDir.
const (
	liveDir  = "live"
	keptDir  = "kept"  // deleted files and directories that a power cut would bring back
	mountDir = "mount" // where the file system is mounted
	savedDir = "saved" // the copy that PutBack swaps in

	dataDir  = "data"  // in liveDir: the program's files
	probeDir = "probe" // in liveDir: the files that Disk.Test and Disk.Mark write
)

// Disk is a fault-injecting file system for one node. The node's process, called "the program" in this
// package, keeps its files in the directory that [Disk.Data] returns.
//
// The methods of Disk may be called from any goroutine.
type Disk struct {
	dir         string
	backingData string // dataDir in liveDir
	direct      bool   // not mounted; see NewDirect

	mountMu sync.Mutex // held while the disk is unmounted, modified offline or mounted
	server  *fuse.Server

	mu        sync.Mutex          // serializes file operations; guards the fields below
	contents  map[uint64]*dataLog // by inode
	names     nameLog
	seq       uint64       // counts the changes of contents and names, so that a sync can tell which came before it
	committed journalPoint // the latest change that a journal would have committed for a sync
	openers   map[int]bool // threads that have opened something since the disk was mounted
	device    uint64       // device number; changes with every mount
	markInode uint64       // inode of the file that Mark wrote
	syncs     *syncWatcher
	usage     usage
	writes    int
	written   map[string]int // for the name of each file that the program has written to, writes at the latest write

	neverSynced map[uint64]bool // the inodes of the files that the program has created, and never begun to sync
	losses      []diskloss.Loss // of the latest power cut

	faults activeFaults
	gate   crashGate
	prober prober

	// The fields below are guarded by mountMu.
	flips   []bitFlip
	swapped bool // PutBack has replaced the program's latest data
}

// Available returns nil if this process can create disks, and otherwise an error that explains why not.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("disks for fault injection are mounted with FUSE, which needs root: run senkei as root")
	}
	file, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("disks for fault injection need FUSE, which this machine does not have: %w", err)
	}
	_, err = findSyncTracepoints()
	return errors.Join(err, file.Close())
}

// New creates and mounts an empty disk at path, which must not exist yet. The path must be inside dir, the
// run's directory, where New also records the mount.
func New(dir owner.Dir, path string) (*Disk, error) {
	d, err := create(path)
	if err != nil {
		return nil, err
	}
	if err := dir.WillMount(d.path(mountDir)); err != nil {
		return nil, err
	}
	d.syncs, err = watchSyncs(d.handleSyncCall)
	if err != nil {
		return nil, err
	}
	return d, d.mount()
}

// create makes the directories of an empty disk.
func create(path string) (*Disk, error) {
	d := &Disk{dir: path, backingData: filepath.Join(path, liveDir, dataDir), written: map[string]int{}}
	for _, name := range []string{
		"", liveDir, keptDir, mountDir, filepath.Join(liveDir, dataDir), filepath.Join(liveDir, probeDir),
	} {
		// The mode of os.Mkdir is subject to the umask, so call os.Chmod as well.
		if err := errors.Join(os.Mkdir(d.path(name), 0o755), os.Chmod(d.path(name), 0o755)); err != nil {
			return nil, err
		}
	}
	d.neverSynced = map[uint64]bool{}
	d.dropUndoLogs()
	return d, nil
}

// Data returns the program's data directory. The path stays the same across all faults.
func (d *Disk) Data() string { return d.servedPath(dataDir) }

// Backing returns the directory that holds the files of [Disk.Data]. No fault hinders reading them there.
func (d *Disk) Backing() string { return d.backingData }

// servedPath returns the path by which the program reaches a file.
func (d *Disk) servedPath(names ...string) string {
	if d.direct {
		return filepath.Join(d.path(liveDir), filepath.Join(names...))
	}
	return filepath.Join(d.path(mountDir), filepath.Join(names...))
}

// Settle marks everything on the disk as synced. Call it after writing the program's initial files, because the program
// is not responsible for syncing those.
func (d *Disk) Settle() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dropUndoLogs()
	clear(d.written)
	clear(d.neverSynced)
	d.usage = usage{}
	return d.clearKept()
}

// Close unmounts the disk, even if it is in use. Its files stay in the directory that New was given.
func (d *Disk) Close() error {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	d.faults.clearAll()
	d.Thaw()
	if d.direct {
		return nil
	}
	return errors.Join(d.unmount(), d.syncs.close())
}

func (d *Disk) path(names ...string) string {
	return filepath.Join(append([]string{d.dir}, names...)...)
}

// dropUndoLogs drops all undo logs, which marks everything as synced.
func (d *Disk) dropUndoLogs() {
	d.contents = map[uint64]*dataLog{}
	d.names = nameLog{}
}

// maxOpeners limits how many thread IDs the map Disk.openers holds.
const maxOpeners = 1 << 14

// recordOpener notes which thread is opening a file or directory on this disk. Later, handleSyncCall uses the
// note to guess which disk the thread's syncfs(2) calls are for.
func (d *Disk) recordOpener(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if caller, known := fuse.FromContext(ctx); known && len(d.openers) < maxOpeners {
		d.openers[int(caller.Pid)] = true
	}
}

// handleSyncCall runs shortly after a thread calls sync(2) or syncfs(2). If the call covers this disk, all
// data on the disk is marked as synced. caller is the thread's ID. fd is the argument of syncfs, or -1 for
// sync.
func (d *Disk) handleSyncCall(caller, fd int) {
	var stat unix.Stat_t
	isOpen := fd >= 0 && unix.Stat(fmt.Sprintf("/proc/%d/fd/%d", caller, fd), &stat) == nil
	d.mu.Lock()
	defer d.mu.Unlock()
	if isOpen && stat.Dev != d.device {
		return // syncfs of another file system
	}
	// If the thread has already closed fd, we cannot tell which file system it synced, and must guess. If the
	// thread has opened nothing on this disk since the last mount, we assume that it synced a different file system.
	if !isOpen && fd >= 0 && !d.openers[caller] {
		return // syncfs by a thread that never used this disk
	}
	d.syncAll()
}

// syncAll marks everything as synced, except for our own test file (d.markInode). Half of that file stays
// unsynced on purpose, so that the loss of this half can later prove that a power cut worked.
func (d *Disk) syncAll() {
	d.afterNameChange()
	mark := d.contents[d.markInode]
	d.dropUndoLogs()
	clear(d.neverSynced)
	if mark != nil {
		d.contents[d.markInode] = mark
	}
	_ = d.clearKept() // leftovers are harmless
}

// whileUnmounted runs a function that modifies the backing files while the disk is unmounted. Afterwards it
// marks everything as synced, and mounts the disk again. The program that uses the disk must be stopped.
func (d *Disk) whileUnmounted(change func() error) error {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	if err := d.unmount(); err != nil {
		return err
	}
	d.mu.Lock()
	err := errors.Join(change(), d.clearKept())
	d.dropUndoLogs()
	d.mu.Unlock()
	return errors.Join(err, d.mount())
}

// mount mounts the files of liveDir at mountDir, and starts the goroutine that serves the mount.
func (d *Disk) mount() error {
	if d.direct {
		return nil
	}
	loopback, err := fs.NewLoopbackRoot(d.path(liveDir))
	if err != nil {
		return err
	}
	var never time.Duration // no caching: a change made through another name must show at once
	silent := log.New(io.Discard, "", 0)
	o := &fs.Options{
		EntryTimeout: &never, AttrTimeout: &never, NegativeTimeout: &never, Logger: silent,
		MountOptions: fuse.MountOptions{
			AllowOther: true, Options: []string{"default_permissions"}, DirectMountStrict: true,
			FsName: "senkei", Name: "senkei", MaxWrite: 1 << 20, Logger: silent,
		},
	}
	root := &node{LoopbackNode: loopback.(*fs.LoopbackNode), disk: d}
	// Keep child processes from inheriting the FUSE connection. A child that outlived this process would keep
	// the mount alive, with nobody to serve it.
	syscall.ForkLock.RLock()
	server, err := fuse.NewServer(fs.NewNodeFS(root, o), d.path(mountDir), &o.MountOptions)
	closeFuseOnExec()
	syscall.ForkLock.RUnlock()
	if err != nil {
		return fmt.Errorf("mount a disk for fault injection: %w", err)
	}
	go server.Serve() // runs until Disk.unmount, which waits for it
	d.server = server
	if err := server.WaitMount(); err != nil {
		return err
	}
	var stat unix.Stat_t
	if err := unix.Stat(d.path(mountDir), &stat); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.device, d.openers = stat.Dev, map[int]bool{}
	return nil
}

// closeFuseOnExec sets close-on-exec on all descriptors of /dev/fuse.
func closeFuseOnExec() {
	entries, _ := os.ReadDir("/proc/self/fd")
	for _, e := range entries {
		var fd int
		if to, _ := os.Readlink("/proc/self/fd/" + e.Name()); to == "/dev/fuse" {
			if _, err := fmt.Sscan(e.Name(), &fd); err == nil {
				unix.CloseOnExec(fd)
			}
		}
	}
}

func (d *Disk) unmount() error {
	if d.server == nil {
		return nil
	}
	if err := owner.Unmount(d.path(mountDir)); err != nil {
		return err
	}

	// The server waits for its handlers, and a fault may still be blocking one, such as that of a probe.
	d.faults.aborted.Store(true)
	defer d.faults.aborted.Store(false)
	d.server.Wait()
	d.server = nil
	return nil
}
