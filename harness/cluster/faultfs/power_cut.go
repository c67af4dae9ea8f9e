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
// all unsynced changes are lost, or a random part of them survives, in any order that POSIX allows.
func (d *Disk) CutPower(rng *rand.Rand) error { return d.cutPower(rng, false) }

// CutPowerInOrder is like [Disk.CutPower], but keeps the order of a journal, as ext4 and XFS do. With the same rng, it
// does the same damage, as far as that order allows.
func (d *Disk) CutPowerInOrder(rng *rand.Rand) error { return d.cutPower(rng, true) }

func (d *Disk) cutPower(rng *rand.Rand, inOrder bool) error {
	if !d.direct {
		d.syncs.catchUp()
	}
	var seed *damageSeed
	if rng != nil && rng.IntN(2) != 0 {
		seed = &damageSeed{rng.Uint64()}
	}
	if err := d.whileUnmounted(func() error { return d.rollBack(seed, inOrder) }); err != nil {
		return fmt.Errorf("discard the disk's unsynced writes: %w", err)
	}
	return nil
}

// rollBack undoes the unsynced changes that do not survive, and records the losses.
func (d *Disk) rollBack(seed *damageSeed, inOrder bool) error {
	d.afterNameChange()
	d.losses = nil
	before, err := d.list()
	if err != nil {
		return err
	}
	before.blank = d.findBlankFiles(before)

	// The names come first, because a file's damage is drawn by the name that it is left with.
	pending := slices.Clone(d.names.changes)
	survives := d.drawNames(seed)
	var end journalEnd
	if inOrder {
		survives, end = d.orderNames(survives)
	}
	d.commitNames(survives)
	after, err := d.restoreNames(before)
	if err != nil {
		return err
	}

	files, err := d.drawTears(seed)
	if err != nil {
		return err
	}
	if inOrder {
		d.orderSizes(files, end)
	}

	proof := d.proveJournal(pending, after, files)
	d.noteLostNames(before, after, proof)
	return d.restoreContents(files, before, proof)
}

// damageSeed decides which unsynced changes survive one power cut. Each file draws from a stream of its own, so that an
// added log file or sync leaves the damage to the other files as it was.
type damageSeed struct{ value uint64 }

// stream returns the random stream with the given name.
func (s *damageSeed) stream(name string) *rand.Rand {
	return rand.New(rand.NewChaCha8(sha256.Sum256(fmt.Appendf(nil, "%d %s", s.value, name))))
}

// drawNames picks the changes of names that survive: all, or the first few, or any. If seed is nil, none does.
func (d *Disk) drawNames(seed *damageSeed) func(*nameChange) bool {
	changes := d.names.changes
	if seed == nil || len(changes) == 0 {
		return func(*nameChange) bool { return false }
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
		return func(c *nameChange) bool { return c.seq < firstLost.seq }
	case 1:
		return func(c *nameChange) bool { return draws[c.seq]%2 == 0 }
	default:
		return func(*nameChange) bool { return true }
	}
}

// drawTears picks what survives of each file with unsynced data. It skips files that have been deleted.
func (d *Disk) drawTears(seed *damageSeed) ([]*tornFile, error) {
	where, err := pathsByInode(d.path(liveDir))
	var files []*tornFile
	for _, inode := range inPathOrder(where) {
		log := d.contents[inode]
		if log == nil || len(log.changes) == 0 {
			continue
		}
		f := &tornFile{inode: inode, path: where[inode], log: log, sizes: log.sizes(fileAt(where[inode]).size)}
		if seed != nil && inode != d.markInode { // the loss of the mark proves the cut
			f.tear = log.drawTear(f.sizes, seed.stream("data "+d.relative(f.path)))
		}
		files = append(files, f)
	}
	return files, err
}

// restoreContents rolls back the data of the files, and records the losses.
func (d *Disk) restoreContents(files []*tornFile, before listing, proof journalProof) (failure error) {
	for _, f := range files {
		loss, err := f.rollBack()
		failure = errors.Join(failure, err)
		if loss == nil || d.isProbe(f.path) {
			continue
		}
		loss.Path = d.relative(f.path) // of a deleted file that is back
		if names := before.byInode[f.inode]; len(names) > 0 {
			loss.Path = names[0].path
		}
		loss.NeverSynced, loss.Blank = d.neverSynced[f.inode], before.blank[f.inode]
		proof.mark(loss, f.undoneSpan())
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

// restoreNames undoes all changes in the log of names, newest first, and lists the names that are left. It uses
// directory descriptors, because paths change meanwhile.
func (d *Disk) restoreNames(before listing) (listing, error) {
	if len(d.names.changes) == 0 {
		return before, nil
	}
	where, err := pathsByInode(d.path(liveDir), d.path(keptDir))
	if err != nil {
		return listing{}, err
	}
	dirs := writableDirs{}
	defer dirs.close()
	for _, c := range d.names.changes {
		for _, inode := range []uint64{c.from.dir, c.to.dir} {
			if err := dirs.open(inode, where[inode]); err != nil {
				return listing{}, err
			}
		}
	}
	for _, c := range slices.Backward(d.names.changes) {
		if err := c.undo(dirs.fd(c.from.dir), dirs.fd(c.to.dir)); err != nil {
			return listing{}, fmt.Errorf("%s: %w", c.to.name, err)
		}
	}
	return d.list()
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
