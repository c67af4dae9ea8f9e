package nodedata

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"senkei/harness/cluster/diskloss"
	"senkei/internal/base/redact"
)

// Copy receives the data of one node. It holds only directories and regular files.
type Copy struct {
	dir      string
	withheld Withheld
	room     int64
	length   int64 // of the copied files, with their holes
	buffer   []byte

	files, omitted int
	omissions      []string // the first maxListed, each with its reason
	overflows      int      // files that turned out too large
	diskFull       bool
}

const (
	chunkBytes = 64 << 10
	// overlapBytes of a chunk are searched again with the next, for a secret that spans both.
	overlapBytes = 4 << 10
	// A file that is longer than the room may be sparse, so it is tried, until maxOverflows such tries have failed.
	maxOverflows = 3
)

var (
	zeros         [chunkBytes]byte
	errSecret     = errors.New("it holds a secret or a private key")
	errCompressed = errors.New("it is compressed, so it cannot be searched for the run's secrets")
	errTooLarge   = errors.New("it exceeds the limit")
	errTooMany    = fmt.Errorf("there are more than %d files", maxFiles)
)

// AddDir copies a directory of this machine, the smallest files first.
func (c *Copy) AddDir(ctx context.Context, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	type entry struct {
		name string
		fs.FileInfo
	}
	var entries []entry
	walkErr := fs.WalkDir(root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		info, statErr := root.Lstat(name)
		switch {
		case len(entries) == maxFiles:
			return errTooMany
		case err != nil || statErr != nil:
			c.omit(name, cmp.Or(err, statErr))
		default:
			entries = append(entries, entry{name, info})
		}
		return ctx.Err()
	})
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.Size(), b.Size()) })
	for _, e := range entries {
		target, _ := root.Readlink(e.name) // empty unless it is a link
		c.add(ctx, e.name, e, target, func() (io.ReadCloser, error) { return root.Open(e.name) })
	}
	return walkErr
}

// AddTar copies an archive of one directory, as Docker makes it.
func (c *Copy) AddTar(ctx context.Context, r io.Reader) error {
	archive := tar.NewReader(r)
	for range maxFiles {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		_, name, _ := strings.Cut(header.Name, "/")
		open := func() (io.ReadCloser, error) { return io.NopCloser(archive), nil }
		c.add(ctx, cmp.Or(name, "."), header.FileInfo(), header.Linkname, open)
	}
	return errTooMany
}

// add copies one entry, or notes why not. target is that of a link.
func (c *Copy) add(ctx context.Context, name string, info fs.FileInfo, target string, open func() (io.ReadCloser, error)) {
	path := filepath.Join(c.dir, name)
	var err error
	switch {
	case !filepath.IsLocal(name):
		err = errors.New("it lies outside the data directory")
	case c.withheld.Secrets.Text(name) != name:
		err = errSecret
	case slices.Contains(c.withheld.Private, name):
		err = errors.New("it comes from the description, which other users may not read")
	case target != "":
		err = fmt.Errorf("it is a link to %s", target)
	case info.IsDir():
		err = os.MkdirAll(path, 0o755)
	case !info.Mode().IsRegular():
		err = errors.New("it is a socket, a pipe or a device")
	case c.withheld.Secrets != nil && slices.Contains(compressedExtensions, filepath.Ext(name)):
		err = errCompressed
	case info.Size() > c.room && c.overflows >= maxOverflows, info.Size() > maxLength-c.length:
		err = errTooLarge
	default:
		err = c.copyFile(ctx, path, info, open)
	}
	if errors.Is(err, errTooLarge) {
		c.overflows++
		err = fmt.Errorf("with %s, %w", diskloss.Size(info.Size()), err)
	}
	if err != nil {
		c.omit(name, err)
	}
}

func (c *Copy) omit(name string, why error) {
	c.diskFull = c.diskFull || errors.Is(why, syscall.ENOSPC)
	c.omitted++
	if len(c.omissions) < maxListed {
		c.omissions = append(c.omissions, name+": "+why.Error())
	}
}

// copyFile copies a file whole, or not at all.
func (c *Copy) copyFile(ctx context.Context, path string, info fs.FileInfo, open func() (io.ReadCloser, error)) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	from, err := open()
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode()&0o044|0o600)
	if err != nil {
		return err
	}
	written, err := c.copySparse(ctx, to, from, info.Size())
	if err := errors.Join(err, to.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	c.room -= written
	c.length += info.Size()
	c.files++
	return nil
}

// copySparse copies size bytes, and leaves a hole for each chunk of zeros.
func (c *Copy) copySparse(ctx context.Context, to *os.File, from io.Reader, size int64) (written int64, _ error) {
	if c.buffer == nil {
		c.buffer = make([]byte, overlapBytes+chunkBytes)
	}
	clear(c.buffer[:overlapBytes])
	for at := skipHole(from, 0, size); at < size; at = skipHole(from, at+chunkBytes, size) {
		window := c.buffer[:overlapBytes+min(chunkBytes, size-at)]
		chunk := window[overlapBytes:]
		_, err := io.ReadFull(from, chunk)
		switch {
		case err != nil || bytes.Equal(chunk, zeros[:len(chunk)]):
		case written+int64(len(chunk)) > c.room:
			err = errTooLarge
		case c.withheld.Secrets.OccursIn(window) || redact.HoldsPrivateKey(window):
			err = errSecret
		case c.withheld.Secrets != nil && (hasCompressedStream(window) || at == 0 && beginsWithZlib(chunk)):
			err = errCompressed
		default:
			_, err = to.WriteAt(chunk, at)
			written += int64(len(chunk))
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return 0, err
		}
		copy(c.buffer, window[len(chunk):])
	}
	return written, to.Truncate(size)
}

// skipHole moves r from the given offset to its next data, if it can, and returns the new offset.
func skipHole(r io.Reader, at, size int64) int64 {
	const seekData = 3 // SEEK_DATA on Linux
	file, isFile := r.(*os.File)
	if !isFile || runtime.GOOS != "linux" || at >= size {
		return at
	}
	next, err := file.Seek(at, seekData)
	if errors.Is(err, syscall.ENXIO) {
		return size
	}
	return max(at, next)
}
