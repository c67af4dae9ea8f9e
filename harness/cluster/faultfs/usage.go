//go:build linux && !portable

package faultfs

import (
	"path/filepath"
	"regexp"
	"strings"

	"senkei/internal/base/checkout"
)

// This file tracks how much the program uses its disk, so that a run can tell whether its faults tested anything.

// pidOrLock matches the files that hold only a process ID or a lock. A store may keep those apart from its data.
var pidOrLock = regexp.MustCompile(`(?i)(^|[._-])(pid|lock|lck)(file)?$`)

// usage sums up the program's changes to the files that may hold data.
type usage struct {
	bytes          int64 // of writes and of new names; no longer counted once syncedOrMapped is set
	syncedOrMapped bool
}

// recordWrite notes an attempt to write to a file.
func (d *Disk) recordWrite(path, name string, bytes int64, mapped bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.addUsage(path, usage{bytes: bytes, syncedOrMapped: mapped})
	if strings.HasPrefix(path, d.backingData) && (d.written[name] > 0 || !pidOrLock.MatchString(name)) {
		d.writes++
		d.written[name] = d.writes
	}
}

// addName counts a new name as written bytes, because a store may keep data in names. The caller holds d.mu.
func (d *Disk) addName(path string) {
	d.addUsage(path, usage{bytes: int64(len(filepath.Base(path)))})
}

// addUsage counts a use of the file at a backing path. The caller holds d.mu.
func (d *Disk) addUsage(path string, u usage) {
	if d.usage.syncedOrMapped {
		return
	}
	isProbe := checkout.IsWithin(strings.TrimPrefix(path, d.backingRoot()), "/"+probeDir)
	if isProbe || pidOrLock.MatchString(filepath.Base(path)) {
		return
	}
	d.usage.bytes += u.bytes
	d.usage.syncedOrMapped = u.syncedOrMapped
}

// PlainWrites reports whether the program has made only plain writes since [Disk.Settle]: it has neither synced a
// change to a file nor written through a mapping. If so, bytes is the size of those writes and of all new names.
func (d *Disk) PlainWrites() (bytes int64, only bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.usage.bytes, !d.usage.syncedOrMapped
}

// Unused reports whether the program has never tried to write to a file whose name matches the pattern. An empty
// pattern matches all files. Writes before [Disk.Settle] do not count.
func (d *Disk) Unused(files string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name := range d.written {
		if matchesName(files, name) {
			return false
		}
	}
	return true
}
