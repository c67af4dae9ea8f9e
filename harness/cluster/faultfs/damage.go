//go:build linux && !portable

package faultfs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"syscall"
	"time"
)

// This file damages data at rest, in two ways:
//   - Disk.Rot flips a bit, and Disk.Mend flips it back.
//   - Disk.PutBack replaces the program's data with an older copy, or with an empty directory.

// bitFlip records one corrupted bit.
type bitFlip struct {
	path        string
	at          int64
	before      byte
	bit         byte
	description string // describes the byte as read back after the flip
}

// Rot simulates bit rot: it flips one random bit in one file. The program must be stopped.
//
// files is a pattern for the file's name, and an empty pattern matches all files. Rot picks the matching
// file that was written most recently, because the program is likely to read that file at startup.
func (d *Disk) Rot(files string, rng *rand.Rand) error {
	return d.whileUnmounted(func() error {
		latest, size, err := d.latestFile(files)
		if err != nil {
			return err
		}
		f := bitFlip{path: latest, at: rng.Int64N(size), bit: 1 << rng.IntN(8)}
		f.before, err = byteAt(f.path, f.at)
		if err != nil {
			return err
		}
		err = writeByte(f.path, f.at, f.before^f.bit)
		now, again := byteAt(f.path, f.at)
		if err := errors.Join(err, again); err != nil || now == f.before {
			return errors.Join(errors.New("the disk keeps what was written"), err)
		}
		f.description = fmt.Sprintf("byte %d of %s was %#02x, and %#02x had been written",
			f.at, filepath.Base(f.path), now, f.before)
		d.flips = append(d.flips, f)
		return nil
	})
}

// latestFile returns the path and size of the most recently written non-empty file whose name matches the pattern.
func (d *Disk) latestFile(files string) (latest string, size int64, err error) {
	where, err := pathsByInode(d.backingData)
	if err != nil {
		return "", 0, err
	}
	var written time.Time
	for _, inode := range inPathOrder(where) {
		p := where[inode]
		info, err := os.Lstat(p)
		if err != nil {
			return "", 0, err
		}
		matches, err := path.Match(files, info.Name())
		if err != nil {
			return "", 0, err
		}
		hasData := info.Mode().IsRegular() && info.Size() > 0
		selected := files == "" || matches
		modified := info.ModTime()
		if d.direct { // real times would differ between two runs of a simulation
			modified = time.Unix(int64(d.written[info.Name()]), 0)
		}
		if hasData && selected && !modified.Before(written) {
			latest, size, written = p, info.Size(), modified
		}
	}
	if latest == "" {
		return "", 0, errors.New("no file on the disk holds anything that could rot")
	}
	return latest, size, nil
}

// Mend restores the bits that Disk.Rot flipped. It skips bytes that were overwritten since the flip. The
// program must be stopped.
func (d *Disk) Mend() error {
	return d.whileUnmounted(func() error {
		var failed []error
		for _, f := range d.flips {
			if now, err := byteAt(f.path, f.at); err == nil && now == f.before^f.bit {
				failed = append(failed, writeByte(f.path, f.at, f.before))
			}
		}
		d.flips = nil
		return errors.Join(failed...)
	})
}

func byteAt(path string, at int64) (byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	b := make([]byte, 1)
	_, err = file.ReadAt(b, at)
	return b[0], err
}

func writeByte(path string, at int64, b byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{b}, at)
	return errors.Join(err, file.Close())
}

// Copy saves a copy of the program's data. Disk.PutBack can later replace the data with this copy. The
// program may be running.
func (d *Disk) Copy(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	cp := exec.CommandContext(ctx, "cp", "-a", d.backingData, d.path(savedDir))
	if output, err := cp.CombinedOutput(); err != nil {
		return fmt.Errorf("copy the disk: %w: %s", err, output)
	}
	return nil
}

// Copied reports whether the disk holds a saved copy that PutBack could swap in.
func (d *Disk) Copied() bool {
	_, err := os.Lstat(d.path(savedDir))
	return err == nil
}

// PutBack swaps the program's data with the saved copy (see Disk.Copy), or with an empty directory if there
// is no copy. The replaced data becomes the saved copy, so a second call undoes the first. The program must
// be stopped.
func (d *Disk) PutBack() error {
	return d.whileUnmounted(func() error {
		now, saved, aside := d.backingData, d.path(savedDir), d.path("aside")
		info, err := os.Stat(now)
		if err != nil {
			return err
		}
		if !d.Copied() {
			if err := emptyLike(saved, info); err != nil {
				return err
			}
		}
		d.swapped = !d.swapped
		clear(d.neverSynced)
		return errors.Join(os.Rename(now, aside), os.Rename(saved, now), os.Rename(aside, saved))
	})
}

// Forget deletes the saved copy of the data, and keeps the data that is in use.
//
// If [Disk.PutBack] has swapped the data, the swap can no longer be undone, and [Disk.Damage] stops reporting
// it.
func (d *Disk) Forget() error {
	d.mountMu.Lock()
	defer d.mountMu.Unlock()
	d.swapped = false
	return os.RemoveAll(d.path(savedDir))
}

// Wipe deletes the program's data for good. The program must be stopped.
func (d *Disk) Wipe() error {
	if err := d.Forget(); err != nil {
		return err
	}
	if err := d.PutBack(); err != nil {
		return err
	}
	return d.Forget()
}

// emptyLike creates an empty directory at path, with the same owner and permissions as "other".
func emptyLike(path string, other os.FileInfo) error {
	stat := other.Sys().(*syscall.Stat_t)
	return errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, other.Mode().Perm()),
		os.Chown(path, int(stat.Uid), int(stat.Gid)))
}
