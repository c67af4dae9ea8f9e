package nodelog

import (
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/harness/rundir"
)

// Phrases is a set of literal texts. Unlike [Patterns], it is fast enough for a log of any size.
type Phrases []string

var (
	// FullDisk holds the operating systems' words for a full disk, as Go and C spell them.
	FullDisk = Phrases{
		"no space left on device", "No space left on device", "disk quota exceeded", "Disk quota exceeded",
		"not enough space on the disk",
	}
	// Shortage holds the errors with which the machine denies a node something: disk space, memory, files or its port.
	// They excuse only a node that died of them; see [Logs.DiedOf].
	Shortage = slices.Concat(FullDisk, Phrases{
		"out of memory", "Out of memory", "cannot allocate memory", "Cannot allocate memory",
		"java.lang.OutOfMemoryError", " MemoryError", "std::bad_alloc", "memory allocation of ",
		"too many open files", "Too many open files", "failed to create new OS thread",
		"address already in use", "Address already in use", "Address in use", "Only one usage of each socket address",
	})
	// InstalledSnapshot holds the lines with which a follower takes the leader's snapshot, in hashicorp/raft, etcd's Raft
	// and Dragonboat. None of them is logged for a node's own snapshot at its start.
	InstalledSnapshot = Phrases{"Installed remote snapshot", "] restored snapshot [index: ", " starts to restore snapshot index "}
)

// In reports whether one of the phrases occurs in log.
func (p Phrases) In(log string) bool {
	return slices.ContainsFunc(p, func(phrase string) bool { return strings.Contains(log, phrase) })
}

// Find returns a clause that quotes the first line with one of the phrases, such as `n2 logged "…" in line 7 of
// n2.log`, or "". It skips the lines that match a pattern in allowed, and the logs that it cannot read.
func (p Phrases) Find(dir rundir.Dir, nodes []history.NodeID, allowed Patterns) string {
	for _, n := range nodes {
		found, _, _ := findLine(dir, n, 0, p.In, func(line string) bool { return p.In(line) && !allowed.Match(line) })
		if found != "" {
			return string(n) + " logged " + found
		}
	}
	return ""
}
