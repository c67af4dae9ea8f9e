//go:build linux && !portable

package faultfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
)

// program makes file calls in a directory, which is on either front end of a Disk or on a real file system.
type program struct {
	t    require.TestingT
	dir  string
	disk *Disk // nil on a real file system
}

var frontEnds = map[string]func(testing.TB) *Disk{"FUSE": newDisk, "direct": newDirectDisk}

func newDirectDisk(t testing.TB) *Disk {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	d, err := NewDirect(filepath.Join(dir, "disk"))
	require.NoError(t, err)
	return d
}

// newProgram empties d.
func newProgram(t require.TestingT, d *Disk) program {
	require.NoError(t, d.whileUnmounted(func() error {
		return errors.Join(os.RemoveAll(d.backingData), os.Mkdir(d.backingData, 0o755))
	}))
	return program{t, d.Data(), d}
}

func (p program) on(name string) string { return filepath.Join(p.dir, name) }

// try makes a call, after announcing it if the disk needs that.
func (p program) try(c Call, do func() error) error {
	if p.disk != nil && p.disk.direct {
		if done, err := p.disk.Record(&c); done || err != nil {
			return err
		}
	}
	return do()
}

// onFile makes a call on a descriptor of c.Path.
func (p program) onFile(c Call, flags int, do func(fd int) error) {
	require.NoError(p.t, p.try(c, func() error {
		fd, err := unix.Open(c.Path, flags|unix.O_CLOEXEC, 0o644)
		if err != nil {
			return err
		}
		return errors.Join(do(fd), unix.Close(fd))
	}))
}

// create makes a file that holds text.
func (p program) create(name, text string) {
	p.onFile(Call{Kind: cluster.CallCreate, Path: p.on(name)}, unix.O_CREAT|unix.O_EXCL, func(int) error { return nil })
	p.write(name, 0, text)
}

// save is create and sync.
func (p program) save(name, text string) {
	p.create(name, text)
	p.sync(name)
}

func (p program) write(name string, at int64, text string) { p.writeWith(0, name, at, text) }

func (p program) writeWith(flags int, name string, at int64, text string) {
	c := Call{Kind: cluster.CallWrite, Path: p.on(name), Offset: at, Bytes: int64(len(text))}
	p.onFile(c, unix.O_WRONLY|flags, func(fd int) error {
		_, err := unix.Pwrite(fd, []byte(text), at)
		return err
	})
	if flags&unix.O_DSYNC != 0 {
		c.Kind = cluster.CallSync
		c.DataOnly = true
		require.NoError(p.t, p.try(c, func() error { return nil }))
	}
}

func (p program) truncate(name string, size int64) {
	c := Call{Kind: cluster.CallTruncate, Path: p.on(name), Offset: size}
	require.NoError(p.t, p.try(c, func() error { return unix.Truncate(c.Path, size) }))
}

const punchHole = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE

func (p program) allocate(name string, mode uint32, at, length int64) {
	c := Call{Kind: cluster.CallWrite, Path: p.on(name), Offset: at, Bytes: length, Allocates: true, Mode: mode}
	p.onFile(c, unix.O_WRONLY, func(fd int) error { return unix.Fallocate(fd, mode, at, length) })
}

func (p program) sync(name string) {
	p.onFile(Call{Kind: cluster.CallSync, Path: p.on(name)}, unix.O_RDONLY, unix.Fsync)
}

func (p program) syncData(name string) {
	p.onFile(Call{Kind: cluster.CallSync, Path: p.on(name), DataOnly: true}, unix.O_RDONLY, unix.Fdatasync)
}

func (p program) mkdir(name string) error {
	return p.try(Call{Kind: cluster.CallCreate, Path: p.on(name)}, func() error { return os.Mkdir(p.on(name), 0o755) })
}

func (p program) link(from, to string) error {
	return p.try(Call{Kind: cluster.CallCreate, Path: p.on(to)}, func() error { return os.Link(p.on(from), p.on(to)) })
}

func (p program) remove(name string) error {
	return p.try(Call{Kind: cluster.CallRemove, Path: p.on(name)}, func() error { return os.Remove(p.on(name)) })
}

func (p program) rename(from, to string, flags uint) error {
	c := Call{Kind: cluster.CallRename, Path: p.on(from), NewPath: p.on(to), Replaces: flags == 0}
	return p.try(c, func() error { return unix.Renameat2(unix.AT_FDCWD, c.Path, unix.AT_FDCWD, c.NewPath, flags) })
}

func (p program) must(errs ...error) { require.NoError(p.t, errors.Join(errs...)) }

// files returns the names of all regular files.
func (p program) files() (names []string) {
	p.must(fs.WalkDir(os.DirFS(p.dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// state describes all files, as in "dir/f=aa00 g=b{512}". A 0 is a zero byte.
func (p program) state() string {
	var all []string
	for _, name := range p.files() {
		data, err := os.ReadFile(p.on(name))
		p.must(err)
		described := name + "="
		for text := strings.ReplaceAll(string(data), "\x00", "0"); text != ""; {
			rest := strings.TrimLeft(text, text[:1])
			if n := len(text) - len(rest); n > 4 {
				described += fmt.Sprintf("%c{%d}", text[0], n)
			} else {
				described += text[:n]
			}
			text = rest
		}
		all = append(all, described)
	}
	return strings.Join(all, " ")
}

func syncPath(t require.TestingT, path string) { program{t: t}.sync(path) }
