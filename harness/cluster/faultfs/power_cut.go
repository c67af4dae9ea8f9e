//go:build linux && !portable

package faultfs

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// CutPower simulates a power failure, by rolling back unsynced changes. The program must already have been
// killed.
//
// If rng is nil, all unsynced changes are lost. Otherwise a coin flip decides between two outcomes. Either
// all unsynced changes are lost, or a random part of them survives, as on a real disk.
func (d *Disk) CutPower(rng *rand.Rand) error {
	if !d.direct {
		if err := d.syncs.catchUp(); err != nil {
			return err
		}
	}
	if rng != nil && rng.IntN(2) == 0 {
		rng = nil
	}
	err := d.whileUnmounted(func() error {
		d.afterNameChange()
		if rng != nil {
			d.commitSomeNames(rng)
		}
		if err := d.restoreNames(); err != nil {
			return err
		}
		return d.restoreContents(rng)
	})
	if err != nil {
		return fmt.Errorf("discard the disk's unsynced writes: %w", err)
	}
	return nil
}

// commitSomeNames picks the changes of names that survive: all, or the first few as in a journal, or any.
func (d *Disk) commitSomeNames(rng *rand.Rand) {
	changes := d.names.changes
	if len(changes) == 0 {
		return
	}
	switch rng.IntN(4) {
	case 0:
		firstLost := changes[rng.IntN(len(changes))].seq
		d.commitNames(func(c *nameChange) bool { return c.seq < firstLost })
	case 1:
		d.commitNames(func(*nameChange) bool { return rng.IntN(2) == 0 })
	default:
		d.commitNames(func(*nameChange) bool { return true })
	}
}

// restoreContents rolls back the unsynced data of all files. It skips files that have been deleted. It goes by
// the order of their paths, so that the damage depends only on rng.
func (d *Disk) restoreContents(rng *rand.Rand) error {
	where, err := pathsByInode(d.path(liveDir))
	for _, inode := range inPathOrder(where) {
		log := d.contents[inode]
		switch {
		case log == nil || len(log.changes) == 0:
		case inode == d.markInode: // its loss proves the cut
			err = errors.Join(err, log.rollBack(where[inode], nil))
		default:
			err = errors.Join(err, log.rollBack(where[inode], rng))
		}
	}
	return err
}

func (d *Disk) clearKept() error {
	if err := os.RemoveAll(d.path(keptDir)); err != nil {
		return err
	}
	return os.Mkdir(d.path(keptDir), 0o755)
}

// restoreNames undoes all changes in the log of names, newest first. It uses directory descriptors, because paths
// change meanwhile.
func (d *Disk) restoreNames() error {
	if len(d.names.changes) == 0 {
		return nil
	}
	where, err := pathsByInode(d.path(liveDir), d.path(keptDir))
	if err != nil {
		return err
	}
	dirs := writableDirs{}
	defer dirs.close()
	for _, c := range d.names.changes {
		for _, inode := range []uint64{c.from.dir, c.to.dir} {
			if err := dirs.open(inode, where[inode]); err != nil {
				return err
			}
		}
	}
	for _, c := range slices.Backward(d.names.changes) {
		if err := c.undo(dirs.fd(c.from.dir), dirs.fd(c.to.dir)); err != nil {
			return fmt.Errorf("%s: %w", c.to.name, err)
		}
	}
	return nil
}

// undo reverts c, given descriptors of its directories. The later changes that depend on it must have been undone.
func (c *nameChange) undo(fromDir, toDir int) (err error) {
	switch {
	case c.exchanges:
		err = unix.Renameat2(toDir, c.to.name, fromDir, c.from.name, unix.RENAME_EXCHANGE)
	case c.renames():
		err = unix.Renameat(toDir, c.to.name, fromDir, c.from.name)
	case c.placed.exists():
		// A directory is empty by now, unless Senkei itself has put something there.
		err = os.RemoveAll(fmt.Sprintf("/proc/self/fd/%d/%s", toDir, c.to.name))
	}
	if err != nil || c.kept == "" {
		return err
	}
	return unix.Renameat(unix.AT_FDCWD, c.kept, toDir, c.to.name)
}

// writableDirs holds open directories by inode. Each is writable until it is closed.
type writableDirs map[uint64]writableDir

type writableDir struct {
	file *os.File
	mode os.FileMode // before it was opened
}

// open does nothing if path is empty.
func (w writableDirs) open(inode uint64, path string) error {
	if path == "" || w[inode].file != nil {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	file, err := openAsOwner(path, os.O_RDONLY)
	if err != nil {
		return err
	}
	w[inode] = writableDir{file, info.Mode()}
	return file.Chmod(info.Mode() | 0o700)
}

// fd returns -1 for a directory that is not open.
func (w writableDirs) fd(inode uint64) int { return int(w[inode].file.Fd()) }

func (w writableDirs) close() {
	for _, dir := range w {
		_ = dir.file.Chmod(dir.mode) // it has worked before
		_ = dir.file.Close()
	}
}
