//go:build linux && !portable

package faultfs

import (
	"cmp"
	"crypto/sha256"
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
	var seed *damageSeed
	if rng != nil && rng.IntN(2) != 0 {
		seed = &damageSeed{rng.Uint64()}
	}
	err := d.whileUnmounted(func() error {
		d.afterNameChange()
		d.losses = nil
		before, err := d.list()
		if err != nil {
			return err
		}
		before.blank = d.findBlankFiles(before)
		if seed != nil {
			d.commitSomeNames(seed)
		}
		if err := d.restoreNames(before); err != nil {
			return err
		}
		return d.restoreContents(before, seed)
	})
	if err != nil {
		return fmt.Errorf("discard the disk's unsynced writes: %w", err)
	}
	return nil
}

// damageSeed decides which unsynced changes survive one power cut. Each file draws from a stream of its own, so that an
// added log file or sync leaves the damage to the other files as it was.
type damageSeed struct{ value uint64 }

// stream returns the random stream with the given name, or nil if s is nil.
func (s *damageSeed) stream(name string) *rand.Rand {
	if s == nil {
		return nil
	}
	return rand.New(rand.NewChaCha8(sha256.Sum256(fmt.Appendf(nil, "%d %s", s.value, name))))
}

// commitSomeNames picks the changes of names that survive: all, or the first few as in a journal, or any.
func (d *Disk) commitSomeNames(seed *damageSeed) {
	changes := d.names.changes
	if len(changes) == 0 {
		return
	}
	streams := map[string]*rand.Rand{}
	draws := map[uint64]uint64{} // by seq
	for _, c := range slices.Backward(changes) {
		if streams[c.path] == nil {
			streams[c.path] = seed.stream("name " + d.relative(c.path))
		}
		draws[c.seq] = streams[c.path].Uint64()
	}
	switch seed.stream("order").IntN(4) {
	case 0:
		firstLost := slices.MinFunc(changes, func(a, b *nameChange) int { return cmp.Compare(draws[a.seq], draws[b.seq]) })
		d.commitNames(func(c *nameChange) bool { return c.seq < firstLost.seq })
	case 1:
		d.commitNames(func(c *nameChange) bool { return draws[c.seq]%2 == 0 })
	default:
		d.commitNames(func(*nameChange) bool { return true })
	}
}

// restoreContents rolls back the unsynced data of all files, and records the losses. It skips files that have been
// deleted.
func (d *Disk) restoreContents(before listing, seed *damageSeed) error {
	where, failure := pathsByInode(d.path(liveDir))
	for _, inode := range inPathOrder(where) {
		log := d.contents[inode]
		if log == nil || len(log.changes) == 0 {
			continue
		}
		name := d.relative(where[inode])
		rng := seed.stream("data " + name)
		if inode == d.markInode {
			rng = nil // its loss proves the cut
		}
		loss, err := log.rollBack(where[inode], rng)
		failure = errors.Join(failure, err)
		if loss == nil || isWithin(where[inode], d.path(liveDir, probeDir)) {
			continue
		}
		loss.Path = name // of a deleted file that is back
		if names := before.byInode[inode]; len(names) > 0 {
			loss.Path = names[0].path
		}
		loss.NeverSynced, loss.Blank = d.neverSynced[inode], before.blank[inode]
		d.losses = append(d.losses, *loss)
	}
	return failure
}

func (d *Disk) clearKept() error {
	if err := os.RemoveAll(d.path(keptDir)); err != nil {
		return err
	}
	return os.Mkdir(d.path(keptDir), 0o755)
}

// restoreNames undoes all changes in the log of names, newest first, and records the losses. It uses directory
// descriptors, because paths change meanwhile.
func (d *Disk) restoreNames(before listing) error {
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
	return d.noteLostNames(before)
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
