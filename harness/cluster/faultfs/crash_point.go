//go:build linux && !portable

package faultfs

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"senkei/harness/cluster"
)

// This file implements crash points. A program cannot be killed at an exact call from outside, so the disk freezes at
// that call instead: from then on, every call that would change it blocks until the program is killed. To the program,
// this is a slow disk followed by a crash.
//
// Say that the point is "after the next truncation of log", and the program truncates log and then renames
// snapshot.new. The truncation succeeds and freezes the disk, and the rename blocks. The crash is then "after
// truncating log and before renaming snapshot.new".

// call is one call that changes the program's files.
type call struct {
	kind  cluster.DiskCall
	names []string // the file's name, and for a rename also its new name
}

var gerunds = map[cluster.DiskCall]string{
	cluster.CallCreate: "creating", cluster.CallWrite: "writing", cluster.CallSync: "syncing",
	cluster.CallTruncate: "truncating", cluster.CallRename: "renaming", cluster.CallRemove: "removing",
}

func (c call) String() string { return gerunds[c.kind] + " " + c.names[0] }

func (c call) matches(p cluster.CrashPoint) bool {
	if p.Call != "" && p.Call != c.kind {
		return false
	}
	return p.Files == "" || slices.ContainsFunc(c.names, func(name string) bool {
		matches, err := path.Match(p.Files, name)
		return matches && err == nil
	})
}

// variablePart matches the parts of a file's name that differ between files of one kind, which are numbers and
// hexadecimal identifiers. It also matches the characters that are special in a pattern.
var variablePart = regexp.MustCompile(`[0-9a-f]{8,}(-[0-9a-f]{4,})*|[0-9]+|[*?\[\]\\]`)

// callKindsMax bounds the kinds of call that a disk counts, in case the program gives its files random names.
const callKindsMax = 256

// crashGate counts the program's calls, and freezes the disk at a crash point.
type crashGate struct {
	mu       sync.Mutex
	counts   map[cluster.DiskCallCount]int // the keys have no Count
	patterns map[string]string             // a cache for patternOf

	point   cluster.CrashPoint
	left    int  // matching calls until the point; 0 if none is set
	frozen  bool // calls block
	reached bool
	// last is the latest call that was let through, and blocked is the first one that was not.
	last, blocked call
}

// SetCrashPoint makes the disk freeze at p. The caller must then kill the program, and call [Disk.Thaw].
func (d *Disk) SetCrashPoint(p cluster.CrashPoint) {
	g := &d.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	g.point, g.left = p, max(p.Count, 1)
	g.frozen, g.reached = false, false
	g.last, g.blocked = call{}, call{}
}

// Thaw removes the crash point, and lets calls through again.
func (d *Disk) Thaw() {
	d.gate.mu.Lock()
	defer d.gate.mu.Unlock()
	d.gate.left, d.gate.frozen = 0, false
}

// CrashedAt describes where the program reached the latest crash point. It returns "" if it did not.
func (d *Disk) CrashedAt() string {
	g := &d.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.reached {
		return ""
	}
	var sides []string
	if g.last.kind != "" {
		sides = append(sides, "after "+g.last.String())
	}
	if g.blocked.kind != "" {
		sides = append(sides, "before "+g.blocked.String())
	}
	return strings.Join(sides, " and ")
}

// TakeCalls returns the calls that the program has made since the previous TakeCalls. The keys have no Count.
func (d *Disk) TakeCalls() map[cluster.DiskCallCount]int {
	d.gate.mu.Lock()
	defer d.gate.mu.Unlock()
	counts := d.gate.counts
	d.gate.counts = nil
	return counts
}

// beforeCall begins every FUSE operation that changes the disk. The paths are relative to the mount. It blocks while
// the disk is frozen, so the caller must not yet hold Disk.mu.
func (d *Disk) beforeCall(ctx context.Context, kind cluster.DiskCall, paths ...string) syscall.Errno {
	if top, _, _ := strings.Cut(paths[0], "/"); top != dataDir {
		return 0 // a probe file, or a file that no longer has a name
	}
	// A request without a caller is the kernel writing back a mapped page. A kill does not prevent that, and
	// would wait for it.
	if threadOf(ctx) == 0 {
		return 0
	}
	c := call{kind: kind}
	for _, p := range paths {
		c.names = append(c.names, path.Base(p))
	}
	if d.gate.admit(c) {
		return 0
	}
	return blockWhile(ctx, d.gate.isFrozen)
}

// admit counts c, and reports whether it may go ahead.
func (g *crashGate) admit(c call) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.count(c)
	admitted := !g.frozen
	if g.left > 0 && c.matches(g.point) {
		g.left--
		if g.left == 0 {
			g.frozen, g.reached = true, true
			admitted = g.point.After
		}
	}
	switch {
	case admitted && (g.left > 0 || g.frozen):
		g.last = c
	case !admitted && g.blocked.kind == "":
		g.blocked = c
	}
	return admitted
}

func (g *crashGate) count(c call) {
	kind := cluster.DiskCallCount{Call: c.kind, Files: g.patternOf(c.names[0])}
	if g.counts == nil {
		g.counts = map[cluster.DiskCallCount]int{}
	}
	if g.counts[kind] > 0 || len(g.counts) < callKindsMax {
		g.counts[kind]++
	}
}

func (g *crashGate) isFrozen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.frozen
}

// patternOf returns the pattern for all files of the same kind as name.
func (g *crashGate) patternOf(name string) string {
	pattern, known := g.patterns[name]
	if known {
		return pattern
	}
	if g.patterns == nil || len(g.patterns) >= callKindsMax {
		g.patterns = map[string]string{}
	}
	pattern = variablePart.ReplaceAllString(name, "*")
	g.patterns[name] = pattern
	return pattern
}

// isSet reports whether there is a crash point, reached or not.
func (g *crashGate) isSet() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.left > 0 || g.frozen
}
