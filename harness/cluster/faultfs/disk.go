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

	"senkei/harness/cluster/owner"
)

// What the directory of a disk holds. What is in live is what a program sees, under mount.
const (
	liveDir  = "live"
	keptDir  = "kept"  // files and directories that only what was synced refers to, named by their inodes
	mountDir = "mount" // where the file system is mounted
	savedDir = "saved" // what the disk held before it was put back

	dataDir  = "data"  // in live: what belongs to the program
	probeDir = "probe" // in live: our own files
)

// Disk is a disk of one program. Its methods may be called from any goroutine.
type Disk struct {
	dir string

	changing sync.Mutex // held while the disk is taken away, changed or mounted
	server   *fuse.Server

	mu       sync.Mutex // held by one operation at a time; guards what is below
	contents contents
	names    names
	openers  map[int]bool // threads that have opened something since the disk was mounted
	device   uint64       // its number, which changes with every mount
	marked   uint64       // the inode of what Mark wrote
	syncs    *syncWatcher

	troubles troubles
	test     tester

	// changing guards what was done to the bytes.
	flips   []flip
	swapped bool // the disk is not the one that the program wrote last
}

// Available says in one sentence why this process can have no such disks, or returns nil.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("disks that can be disturbed are mounted with FUSE, which takes root: run senkei as root")
	}
	file, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("disks that can be disturbed take FUSE, which this machine does not have: %w", err)
	}
	_, err = tracefs()
	return errors.Join(err, file.Close())
}

// New makes an empty disk, whose files lie in path, which must not exist yet and be below dir.
func New(dir owner.Dir, path string) (*Disk, error) {
	d := &Disk{dir: path}
	for _, name := range []string{"", liveDir, keptDir, mountDir, filepath.Join(liveDir, dataDir), filepath.Join(liveDir, probeDir)} {
		if err := errors.Join(os.Mkdir(d.path(name), 0o755), os.Chmod(d.path(name), 0o755)); err != nil { // whatever the umask
			return nil, err
		}
	}
	d.forget()
	if err := dir.WillMount(d.path(mountDir)); err != nil {
		return nil, err
	}
	var err error
	if d.syncs, err = watchSyncs(d.synced); err != nil {
		return nil, err
	}
	return d, d.mount()
}

// Data is the directory that the program works in. It stays the same over all faults.
func (d *Disk) Data() string { return d.path(mountDir, dataDir) }

// Settle takes all that is there for synced. What was put on the disk for the program, before it first
// started, is not the program's to sync.
func (d *Disk) Settle() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	return d.clearKept()
}

// Close unmounts the disk, even if it is in use. Its files stay in the directory that New was given.
func (d *Disk) Close() error {
	d.changing.Lock()
	defer d.changing.Unlock()
	d.troubles.end()
	return errors.Join(d.unmount(), d.syncs.close())
}

func (d *Disk) path(names ...string) string {
	return filepath.Join(append([]string{d.dir}, names...)...)
}

// forget takes what is there for synced.
func (d *Disk) forget() {
	d.contents, d.names = contents{}, names{dirs: map[uint64]map[string]entry{}, wanted: map[uint64]int{}, kept: d.path(keptDir)}
}

// openersMax bounds how many threads are remembered.
const openersMax = 1 << 14

// openedBy remembers who has opened something.
func (d *Disk) openedBy(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if caller, known := fuse.FromContext(ctx); known && len(d.openers) < openersMax {
		d.openers[int(caller.Pid)] = true
	}
}

// synced takes what is there for synced if a call of sync, or of syncfs for this file descriptor, was about this
// disk. What Mark wrote is nobody's, and stays as it is.
func (d *Disk) synced(caller, fd int) {
	var stat unix.Stat_t
	there := fd >= 0 && unix.Stat(fmt.Sprintf("/proc/%d/fd/%d", caller, fd), &stat) == nil
	d.mu.Lock()
	defer d.mu.Unlock()
	if there && stat.Dev != d.device || !there && fd >= 0 && !d.openers[caller] {
		return
	}
	mark := d.contents[d.marked]
	d.forget()
	if mark != nil {
		d.contents[d.marked] = mark
	}
	_ = d.clearKept() // what stays there is in nobody's way
}

// reused forgets what had this inode before.
func (d *Disk) reused(inode uint64) {
	delete(d.contents, inode)
	d.names.sync(inode)
}

// offline changes the files of a disk that nobody can use meanwhile. The program must not run.
func (d *Disk) offline(change func() error) error {
	d.changing.Lock()
	defer d.changing.Unlock()
	if err := d.unmount(); err != nil {
		return err
	}
	err := change()
	d.forget()
	return errors.Join(err, d.mount())
}

func (d *Disk) mount() error {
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
	// A child process that inherited the connection would keep the mount alive, and silent, once
	// this process is gone.
	syscall.ForkLock.RLock()
	server, err := fuse.NewServer(fs.NewNodeFS(root, o), d.path(mountDir), &o.MountOptions)
	keepFromChildren()
	syscall.ForkLock.RUnlock()
	if err != nil {
		return fmt.Errorf("mount a disk that can be disturbed: %w", err)
	}
	go server.Serve() // until unmount, which waits for it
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

// keepFromChildren closes all connections to FUSE in processes that this one starts.
func keepFromChildren() {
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
	d.server.Wait()
	d.server = nil
	return nil
}
