package record

import (
	"fmt"
	"slices"

	"senkei/checker/promise"
)

// MachineSim is the Test.Runtime of runs on virtual time whose nodes are state machines.
const MachineSim = "sim"

// GoSim is the Test.Runtime of runs in which unchanged Go programs run on virtual time. Unlike a [MachineSim] run, such
// a run has the phases and the checks of a run on real nodes.
const GoSim = "virtual"

// Maelstrom is the Test.Runtime of runs whose nodes speak Maelstrom's protocol. Such runs have their own set of
// workloads.
const Maelstrom = "maelstrom"

// KeepsAcknowledged is the Test.Crash value for a store that makes writes visible before they are
// durable, as InnoDB does. A crash may roll back a write that was read but never acknowledged.
const KeepsAcknowledged = promise.KeepsAcknowledged

// KeepsNothing says that a store keeps none of its data across a crash, because the data is only in memory. A
// crashed node restarts empty, so the store may lose writes, but only when all nodes are down at once. It is a
// value for Test.Crash, the field that says which data must survive a crash.
const KeepsNothing = promise.KeepsNothing

// CrashStop is the Test.Crash value for a store that cannot take a crashed node back, such as one that keeps its log
// and its votes only in memory. A run kills at most a minority of its nodes, and restarts none. The others must serve, and
// lose nothing.
const CrashStop = promise.CrashStop

// The values of [Test.Terms].
const (
	// ExclusiveTerms promises that no two nodes lead one term, as in Raft.
	ExclusiveTerms = "exclusive"
	// SharedTerms allows that.
	SharedTerms = "shared"
)

// The values of [Test.Disk].
const (
	PosixDisk   = "posix"   // unsynced changes survive a power cut in any order
	JournalDisk = "journal" // they survive in the order of a journal, as on ext4 and XFS
)

// CheckDiskModel returns an error unless model is a value for [Test.Disk].
func CheckDiskModel(model string) error {
	if !slices.Contains([]string{"", PosixDisk, JournalDisk}, model) {
		return fmt.Errorf("the model of the disks is %s or %s, not %.40q", PosixDisk, JournalDisk, model)
	}
	return nil
}

// CompactRequest is the name of the maintenance request to which [Test.CompactsOnRequest] refers.
const CompactRequest = "compact"
