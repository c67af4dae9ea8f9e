//go:build linux && !portable

package world

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster"
	"senkei/harness/cluster/faultfs"
	"senkei/internal/gosim/abi"
)

// disk translates the system calls of a host's processes into calls of a faultfs.Disk, which has the rules.
type disk struct {
	*faultfs.Disk
	namesVersion uint64 // see abi.Port
}

// AssertionFile is the one file of a node that is not on its disk, so that no fault loses or tears what it reports there.
const AssertionFile = "/tmp/senkei-assertions.jsonl"

// Holds reports whether a real path is on the disk.
func (d *disk) Holds(path string) bool {
	return d.Disk.Holds(path) && !strings.HasSuffix(path, AssertionFile)
}

// diskClient is the disk's state for one process.
type diskClient struct {
	files   map[int32]faultfs.Call  // by descriptor: a call on its file, with no Kind yet
	pending map[int32]*faultfs.Call // by ticket: blocked calls, and syncs that have begun
}

// UseFaultyDisk gives the host a disk that can lose power, and have all other faults of a real node's disk. It must
// come before the host has files or processes, and it changes [Host.Dir].
func (h *Host) UseFaultyDisk() (*faultfs.Disk, error) {
	parent, err := filepath.EvalSymlinks(filepath.Dir(h.dir))
	if err == nil {
		parent, err = filepath.Abs(parent)
	}
	if err != nil {
		return nil, err
	}
	d, err := faultfs.NewDirect(filepath.Join(parent, "disk"))
	if err != nil {
		return nil, fmt.Errorf("disk of %s: %w", h.name, err)
	}
	h.disk, h.dir = &disk{Disk: d, namesVersion: 1}, d.Data()
	return d, nil
}

// publishDisk puts the disk's state into the port. Faults begin and end only while the driver has the turn.
func (p *Process) publishDisk() {
	p.port.HasSymlinks = p.host.hasSymlinks
	if d := p.host.disk; d != nil {
		p.port.HealthyDisk = d.Healthy()
		p.port.NamesVersion = d.namesVersion
	}
}

func (p *Process) setModified(file, wall int64) {
	p.host.modified[file] = wall
	for _, other := range p.host.world.processes {
		if other.host == p.host && other != p {
			other.port.StaleCaches = true
		}
	}
}

func (p *Process) modifiedAt(file int64) int64 {
	if wall, known := p.host.modified[file]; known {
		return wall
	}
	return p.port.Epoch
}

// handle handles a message about the disk. The process may have closed or changed the file since a message that is no
// call. But no name has changed, because that takes a call.
func (d *disk) handle(p *Process, m abi.Message, data []byte) reply {
	if p.disk.files == nil {
		p.disk = diskClient{files: map[int32]faultfs.Call{}, pending: map[int32]*faultfs.Call{}}
	}
	switch m.Op {
	case abi.DiskIdentify:
		p.disk.files[m.FD] = p.openFile(m.FD)
		if d.Holds(p.disk.files[m.FD].Path) {
			return reply{result: 1}
		}
	case abi.DiskWritten, abi.DiskStored:
		c := p.describe(m, nil)
		d.Admit(&c, p.now) // it only counts the call
		d.RecordWritten(&c, m.Args[2], data)
	case abi.DiskBeginSync:
		c := p.describe(m, nil)
		p.disk.pending[m.Ticket] = &c
		p.checkDisk(d.BeginSync(&c))
	case abi.DiskSync:
		return d.attempt(p, m.Ticket, p.disk.pending[m.Ticket])
	case abi.DiskSyncAll:
		d.SyncAll()
	default:
		return d.handleChange(p, m, data)
	}
	return reply{}
}

func (d *disk) handleChange(p *Process, m abi.Message, data []byte) reply {
	blocked := p.disk.pending[m.Ticket]
	delete(p.disk.pending, m.Ticket)
	c := p.describe(m, data)
	switch {
	case c.Kind == cluster.CallRename && d.Holds(c.Path) != d.Holds(c.NewPath):
		return reply{errno: syscall.EXDEV}
	case !d.Holds(c.Path):
		return reply{}
	case opensUnnamedFile(m):
		return reply{errno: syscall.EOPNOTSUPP} // as on FUSE
	case blocked == nil || blocked.Kind != c.Kind:
		return d.attempt(p, m.Ticket, &c)
	}
	// Another goroutine may have changed the file meanwhile.
	blocked.Path, blocked.NewPath, blocked.Unlinked = c.Path, c.NewPath, c.Unlinked
	blocked.Offset = c.Offset
	return d.attempt(p, m.Ticket, blocked)
}

func opensUnnamedFile(m abi.Message) bool {
	return m.Op == abi.DiskOpen && m.Args[0]&unix.O_TMPFILE == unix.O_TMPFILE
}

// attempt records c, unless the disk blocks or refuses it.
func (d *disk) attempt(p *Process, ticket int32, c *faultfs.Call) reply {
	wait, errno := d.Admit(c, p.now)
	if wait > 0 {
		p.disk.pending[ticket] = c
		return reply{result: int64(wait), ticket: ticket}
	}
	delete(p.disk.pending, ticket)
	if errno != 0 {
		return reply{errno: errno}
	}
	if c.Kind == cluster.CallRename || c.Kind == cluster.CallRemove {
		d.namesVersion++
		p.publishDisk()
	}
	done, err := d.Record(c)
	switch {
	case errors.Is(err, syscall.ENOTEMPTY):
		return reply{errno: syscall.ENOTEMPTY}
	case err != nil:
		p.checkDisk(err)
	case done:
		return reply{result: 1}
	case c.Kind == cluster.CallWrite:
		return reply{result: c.Bytes}
	}
	return reply{}
}

func (p *Process) checkDisk(err error) {
	if err != nil {
		p.host.world.fail(fmt.Errorf("keep track of the disk of %s: %w", p.host.name, err))
	}
}

// describe returns the call that a message announces. The result has no Path if the call is bound to change nothing.
func (p *Process) describe(m abi.Message, paths []byte) faultfs.Call {
	return p.describeOn(p.disk.files[m.FD], m, paths)
}

// describeOn is describe, given a call on the file that the process has open as m.FD.
func (p *Process) describeOn(c faultfs.Call, m abi.Message, paths []byte) faultfs.Call {
	first, second, _ := strings.Cut(strings.TrimSuffix(string(paths), "\x00"), "\x00")
	c.Offset, c.Bytes = m.Args[0], m.Args[1]
	switch m.Op {
	case abi.DiskBeginSync, abi.DiskSync:
		c.Kind = cluster.CallSync
		c.DataOnly = m.Args[2] == 1
	case abi.DiskWrite, abi.DiskWritten, abi.DiskStored:
		c.Kind = cluster.CallWrite
		c.Mapped = m.Op == abi.DiskStored
	case abi.DiskAllocate:
		c.Kind = cluster.CallWrite
		c.Allocates = true
		c.Mode = uint32(m.Args[2])
	case abi.DiskTruncate:
		if first != "" {
			c = faultfs.Call{Path: regularFile(p.resolve(first)), Offset: m.Args[0]}
		}
		c.Kind = cluster.CallTruncate
	case abi.DiskRename:
		c = describeEntryCall(m, p.resolve(first))
		c.NewPath = p.resolve(second)
		if c.NewPath == "" {
			return faultfs.Call{}
		}
	default:
		c = describeEntryCall(m, p.resolve(first))
	}
	return c
}

// describeEntryCall describes a call on the directory entry at path. The result has no Path if it changes nothing.
func describeEntryCall(m abi.Message, path string) faultfs.Call {
	const removeDir = 0x200 // AT_REMOVEDIR
	flags := m.Args[0]
	info, err := os.Lstat(path)
	exists := err == nil
	switch {
	case opensUnnamedFile(m), !exists && (m.Op == abi.DiskCreate || m.Op == abi.DiskOpen && flags&syscall.O_CREAT != 0):
		return faultfs.Call{Kind: cluster.CallCreate, Path: path}
	case exists && m.Op == abi.DiskOpen && flags&(syscall.O_TRUNC|syscall.O_EXCL) == syscall.O_TRUNC:
		return faultfs.Call{Kind: cluster.CallTruncate, Path: regularFile(path)}
	case exists && m.Op == abi.DiskRemove && info.IsDir() == (flags&removeDir != 0):
		return faultfs.Call{Kind: cluster.CallRemove, Path: path}
	case exists && m.Op == abi.DiskRename:
		return faultfs.Call{Kind: cluster.CallRename, Path: path, Replaces: flags == 0}
	}
	return faultfs.Call{}
}

// regularFile returns the path of the regular file that path leads to, or "".
func regularFile(path string) string {
	path, _ = filepath.EvalSymlinks(path)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return path
}

// resolve turns a path of the process into one of ours, with no symbolic link before its last element. It returns "" if
// the directory does not exist.
func (p *Process) resolve(path string) string {
	if rest, ok := strings.CutPrefix(path, abi.RealHostDir+"/"); ok { // the process has followed the links itself
		path = filepath.Join(filepath.Dir(p.host.dir), rest)
		if syscall.Access(filepath.Dir(path)+"/", unix.F_OK) != nil {
			return ""
		}
		return path
	}
	if rest, ok := strings.CutPrefix(path, "/proc/self/"); ok {
		path = p.procPath(rest)
	}
	dir, name := filepath.Split(strings.TrimRight(path, "/"))
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	return filepath.Join(dir, name)
}

func (p *Process) procPath(name string) string { return "/proc/" + strconv.Itoa(p.pid) + "/" + name }

// openFile returns a call on the file that the process has open as fd.
func (p *Process) openFile(fd int32) faultfs.Call {
	link := p.procPath("fd/" + strconv.Itoa(int(fd)))
	var stat syscall.Stat_t
	path, err := os.Readlink(link)
	if err != nil || syscall.Stat(link, &stat) != nil {
		return faultfs.Call{}
	}
	if path, unlinked := strings.CutSuffix(path, " (deleted)"); unlinked {
		return faultfs.Call{Path: path, Inode: stat.Ino, Unlinked: link}
	}
	return faultfs.Call{Path: path, Inode: stat.Ino}
}
