package nodelog

import (
	"slices"
	"strings"

	"senkei/harness/record/rundir"
	"senkei/history"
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
	// They exempt only a node that died of them; see [Logs.DiedOf].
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

// InLogs reports whether one of the nodes has logged one of the phrases.
func (p Phrases) InLogs(dir rundir.Dir, nodes []history.NodeID) bool {
	return slices.ContainsFunc(nodes, func(n history.NodeID) (found bool) {
		_ = eachBlockOf(dir.NodeLog(n), 0, func(block string, _ int64) bool { // an unreadable log is skipped
			found = p.In(block)
			return !found
		})
		return found
	})
}
