//go:build linux && !portable

package faultfs

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/checkout"
)

// This file is the second way into a Disk, beside FUSE. The program uses the backing directory itself, and the caller
// announces each change before it happens. Both ways share the undo logs, and with them the rules.

// NewDirect creates an empty disk at path, which must not exist yet and must contain no symbolic link. The disk is not
// mounted. The caller must pass each call that is about to change it to [Disk.Admit], and then to [Disk.Record].
func NewDirect(path string) (*Disk, error) {
	d, err := create(path)
	if err == nil {
		d.direct = true
	}
	return d, err
}

// Call is a call that changes a disk from [NewDirect]. Its paths are absolute, and lead through no symbolic link.
type Call struct {
	Kind    cluster.DiskCall
	Path    string
	NewPath string // of a rename
	// Unlinked is set if the file no longer has the name Path. It is another path that opens the file.
	Unlinked  string
	Inode     uint64 // of the file; optional, except for [Disk.RecordWritten]
	Offset    int64  // of a write, where -1 is the end of the file, or of a sync; or the size after a truncation
	Bytes     int64  // of a write, or of a sync, where 0 is the whole file
	Replaces  bool   // a rename may replace the file at NewPath
	DataOnly  bool   // a sync is an fdatasync
	Mapped    bool   // a write goes through a mapping, so it can neither fail nor wait
	Allocates bool   // a write is an fallocate
	Mode      uint32 // of an fallocate

	sync            *fsync // if it has begun
	counted, passed bool   // by the crash gate
	began           time.Duration
}

// Holds reports whether path is among the program's files on the disk. On a disk from [NewDirect], those include the
// siblings of the data directory, where a simulated host has its home and temporary directories.
func (d *Disk) Holds(path string) bool {
	if !d.direct {
		return checkout.IsWithin(path, d.Data())
	}
	live := d.backingRoot()
	return checkout.IsWithin(path, live) && !checkout.IsWithin(path[len(live):], "/"+probeDir)
}

// backingRoot returns the path of liveDir.
func (d *Disk) backingRoot() string { return strings.TrimSuffix(d.backingData, "/"+dataDir) }

// Healthy reports whether the disk has no fault and no crash point, so that [Disk.Admit] lets every call through.
func (d *Disk) Healthy() bool { return d.faults.empty() && !d.gate.isSet() }

// Admit applies the crash point and the active faults to c. If wait is positive, the call is blocked, and the caller
// should ask again after that time, with the same c. now is the time on any steady clock. A full disk may shorten
// a write, by lowering c.Bytes.
func (d *Disk) Admit(c *Call, now time.Duration) (wait time.Duration, errno syscall.Errno) {
	named := call{c.Kind, []string{filepath.Base(c.Path)}}
	if c.NewPath != "" {
		named.names = append(named.names, filepath.Base(c.NewPath))
	}
	if !c.counted {
		if c.Kind == cluster.CallWrite {
			d.recordWrite(c.Path, named.names[0], c.Bytes, c.Mapped)
		}
		if c.Mapped {
			return 0, 0
		}
		c.counted, c.began = true, now
		c.passed = c.Unlinked != "" || !d.Holds(c.Path) || d.gate.admit(named)
	}
	if !c.passed && d.gate.isFrozen() || d.faults.blocks(named, now-c.began) {
		return pollInterval, 0
	}
	errno = d.faults.fails(named)
	if fits := shortWrite(c.Offset, c.Bytes); errno == syscall.ENOSPC && fits > 0 && !c.Allocates {
		c.Bytes = fits
		return 0, 0
	}
	return 0, errno
}

// BeginSync notes that the sync c begins now, so that it does not cover the changes between now and [Disk.Record].
func (d *Disk) BeginSync(c *Call) error {
	if c.Inode == 0 {
		info, err := os.Stat(cmp.Or(c.Unlinked, c.Path))
		if err != nil {
			return err
		}
		c.Inode = inodeIn(info)
	}
	covered := wholeFile
	if c.Bytes > 0 {
		covered = pagesOf(c.Offset, c.Bytes)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.afterNameChange()
	c.sync = d.beginSync(c.Inode, c.Path, covered, c.DataOnly)
	return nil
}

// Record saves what a power cut needs to undo c, or for a sync discards it. The call must follow at once, unless done
// is true, which means that Record has carried it out.
func (d *Disk) Record(c *Call) (done bool, err error) {
	if c.Kind == cluster.CallSync && c.sync == nil {
		if err := d.BeginSync(c); err != nil {
			return true, err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.afterNameChange()
	switch c.Kind {
	case cluster.CallCreate:
		d.beforeCreate(c.Path)
		return false, nil
	case cluster.CallRemove:
		return d.beforeRemove(c.Path)
	case cluster.CallRename:
		if writes := d.written[filepath.Base(c.Path)]; writes > 0 {
			d.written[filepath.Base(c.NewPath)] = writes
		}
		return false, d.beforeRename(c.Path, c.NewPath, c.Replaces)
	case cluster.CallSync:
		d.finishSync(c.sync)
		c.sync = nil
		return true, nil
	}
	file, err := openAsOwner(cmp.Or(c.Unlinked, c.Path), os.O_RDONLY)
	if err != nil {
		return false, err
	}
	defer file.Close()
	return false, d.beforeChange(file, c.change)
}

// RecordWritten is [Disk.Record] for a write that has already been made. The file had the given size, and old holds
// the bytes that were overwritten.
func (d *Disk) RecordWritten(c *Call, size int64, old []byte) {
	change := c.change(size)
	change.saveOld(change.from, old)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.afterNameChange()
	d.logChange(c.Inode, change)
}

// change describes what a write or a truncation does to a file of the given size.
func (c *Call) change(size int64) dataChange {
	switch {
	case c.Kind == cluster.CallTruncate:
		return newTruncation(size, c.Offset)
	case c.Allocates:
		return newAllocation(size, c.Offset, c.Bytes, c.Mode)
	case c.Offset < 0:
		return newWrite(size, size, c.Bytes)
	}
	return newWrite(size, c.Offset, c.Bytes)
}

// Created notes the outcome of the latest call, which was to create, rename or remove a path. The disk also does so
// by itself before it records the next call.
func (d *Disk) Created(string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.afterNameChange()
}

// SyncAll does what sync(2) does to a disk from [NewDirect].
func (d *Disk) SyncAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncAll()
}

// awaitCall admits and records one of the disk's own calls.
func (d *Disk) awaitCall(c *Call) error {
	for began := time.Now(); ; {
		wait, errno := d.Admit(c, time.Since(began))
		if errno != 0 {
			return errno
		}
		if wait == 0 {
			_, err := d.Record(c)
			return err
		}
		time.Sleep(wait)
	}
}

func (d *Disk) writeSyncedDirect(path string) cluster.DiskTest {
	err := d.awaitCall(&Call{Kind: cluster.CallCreate, Path: path})
	if err == nil {
		err = os.WriteFile(path, probeBytes, 0o600)
	}
	if err != nil {
		return cluster.DiskTest{Write: err}
	}
	d.Created(path)
	return cluster.DiskTest{Sync: d.awaitCall(&Call{Kind: cluster.CallSync, Path: path})}
}
