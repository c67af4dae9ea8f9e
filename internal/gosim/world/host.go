//go:build linux && !portable

package world

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
	"unsafe"

	"senkei/internal/gosim/abi"
)

// NodeDir is a host's directory as its processes see it, and their working directory. Unlike [Host.Dir], it is the same
// in every run, so it is the path to put in arguments and configuration files.
const NodeDir = abi.HostDir + "/data"

// Host is a simulated machine. Its address, clock, files and log outlive its processes.
type Host struct {
	world *World
	name  string
	ip    netip.Addr
	dir   string
	rng   *rand.Rand
	clock clock
	disk  *disk         // nil unless it is faulty
	now   time.Duration // the latest time that one of its processes has reached

	modified    map[int64]int64 // by inode: the wall clock's reading when the file was last written
	hasSymlinks bool            // see abi.Port

	traps hostTraps

	networkStack

	log      []LogLine
	unending []byte // the start of a line
	logBytes int    // the memory that those two take

	logWatches []*LogWatch
}

// LogLine is a line that a process wrote to its standard output or standard error, without the newline.
type LogLine struct {
	At   time.Duration
	Text string
}

var hostName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// AddHost adds a host, whose name all processes can resolve. The first gets the address 10.0.0.2.
func (w *World) AddHost(name string) (*Host, error) {
	taken := slices.ContainsFunc(w.hosts, func(h *Host) bool { return h.name == name })
	if taken || name == "localhost" || !hostName.MatchString(name) {
		return nil, fmt.Errorf("%q cannot be the name of a new host", name)
	}
	number := len(w.hosts) + 1
	h := &Host{
		world: w, name: name, ip: netip.AddrFrom4([4]byte{10, 0, byte(number >> 8), byte(number)}),
		dir: filepath.Join(w.config.Dir, "host-"+name, "data"), rng: w.newRand(w.seeds.Uint64(), 0),
		clock:    clock{percent: 100},
		modified: map[int64]int64{},
	}
	h.clock.epoch = w.config.Date.UnixNano()
	if err := os.MkdirAll(h.dir, 0o755); err != nil {
		return nil, err
	}
	w.hosts = append(w.hosts, h)
	names := []byte("127.0.0.1 localhost\n")
	for _, h := range w.hosts {
		names = fmt.Appendf(names, "%s %s\n", h.ip, h.name)
	}
	return h, os.WriteFile(filepath.Join(w.config.Dir, "hosts"), names, 0o644)
}

// Name returns the host's name.
func (h *Host) Name() string { return h.name }

// IP returns the host's address. Addresses in 127.0.0.0/8 reach the host that uses them.
func (h *Host) IP() netip.Addr { return h.ip }

// Dir returns the real path of the host's directory; see [NodeDir].
func (h *Host) Dir() string { return h.dir }

// ForgetFiles must be called after the host's files have been deleted from outside. New files may get their inodes.
func (h *Host) ForgetFiles() {
	clear(h.modified)
	if h.disk != nil {
		h.disk.namesVersion++
	}
}

// Log returns what the host's processes have written so far. The caller must not change it.
func (h *Host) Log() []LogLine { return h.log }

// logSlack is how far a log may exceed abi.LogMiB. It gives the process the time to notice that itself, and to name the
// place in its code.
const logSlack = 32 << 20

// addToLog records the process's output. A full log fails the world, because a dropped line might have shown a crash.
func (p *Process) addToLog(text []byte) {
	h := p.host
	p.port.LogFull = h.logBytes > abi.LogMiB<<20
	if h.logBytes > abi.LogMiB<<20+logSlack {
		h.world.fail(&Unsupported{Host: h.name, What: fmt.Sprintf("a log of more than %d MiB", abi.LogMiB), Place: "println"})
		return
	}
	if p.client != nil {
		_, _ = p.client.stderr.Write(text) // a lost line must not fail the run
	}

	h.logBytes += len(text)
	for {
		line, rest, ended := bytes.Cut(text, []byte("\n"))
		h.unending = append(h.unending, line...)
		if !ended {
			return
		}
		h.endLine(p.now)
		text = rest
	}
}

func (h *Host) endLine(at time.Duration) {
	h.log = append(h.log, LogLine{at, string(h.unending)})
	h.logBytes += int(unsafe.Sizeof(LogLine{}))
	h.unending = h.unending[:0]
	h.notifyLogWatches(h.log[len(h.log)-1])
}

// hostAt returns the host that ip means on h, or nil if there is none.
func (h *Host) hostAt(ip netip.Addr) *Host {
	if ip.IsLoopback() || ip.IsUnspecified() {
		return h
	}
	for _, other := range h.world.hosts {
		if other.ip == ip {
			return other
		}
	}
	return nil
}
