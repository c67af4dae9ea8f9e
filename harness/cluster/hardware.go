package cluster

import (
	"context"
	"time"

	"senkei/history"
)

// This file defines the optional interfaces of a Cluster that inject and observe hardware faults: power cuts,
// skewed clocks and bad disks. Use the [As] function to obtain them.

// PowerCutter cuts the power of nodes. The nodes stop as with Killer.Kill, and may also lose some or all of
// their unsynced writes. Killer.Restart starts them again.
type PowerCutter interface {
	CutPower(ctx context.Context, nodes ...history.NodeID) error
}

// Clocks skews the nodes' clocks. The skew survives restarts.
//
// Jump moves the clocks forward by the given amount, or back if the amount is negative.
//
// Rate sets the clocks' speed as a percentage of the true speed. 100 restores the true speed.
//
// Strobe makes each clock jump back and forth between its normal reading and a reading that is offset by the
// given amount. The clock jumps once per period. A period of 0 ends the strobing.
type Clocks interface {
	Jump(ctx context.Context, by time.Duration, nodes ...history.NodeID) error
	Rate(ctx context.Context, percent int, nodes ...history.NodeID) error
	Strobe(ctx context.Context, by, period time.Duration, nodes ...history.NodeID) error
}

// ClockReading compares the time that a node's processes see with the true time.
type ClockReading struct {
	Ahead  time.Duration // negative if behind
	Rate   int           // percent of the true speed
	Strobe time.Duration // amplitude of the strobe; 0 if there is none
}

// ClockReader reads the clock that a node's processes see.
type ClockReader interface {
	ReadClock(ctx context.Context, n history.NodeID) (ClockReading, error)
}

// DiskFaultKind is a kind of disk fault, such as a slow or a full disk.
type DiskFaultKind string

const (
	// DiskSlow means that every sync takes many times as long.
	DiskSlow DiskFaultKind = "slow"
	// DiskStalled means that writes block until the fault is healed.
	DiskStalled DiskFaultKind = "stalled"
	// DiskFailing means that writes fail with an I/O error. The node is expected to stop. Healing the fault
	// with Disks.Cure restarts the node.
	DiskFailing DiskFaultKind = "failing"
	// DiskFull means that every write fails for lack of space. The node is expected to stop. Healing the
	// fault with Disks.Cure restarts the node.
	DiskFull DiskFaultKind = "full"
	// DiskRotten means that stored data is corrupted, and the node is restarted so that it reads that data.
	//
	// On a real node, the fault flips one bit of a file. Healing it with Disks.Cure repairs the disk.
	//
	// In the simulator, the fault corrupts a log entry, and the node must refuse to start. Healing it
	// replaces the node with a new, empty server (see Replacer).
	DiskRotten DiskFaultKind = "rotten"

	// DiskUnsyncable means that writes succeed but syncs fail with an I/O error. As with DiskFailing,
	// Disks.Cure restarts the node if it has stopped.
	DiskUnsyncable DiskFaultKind = "unsyncable"
	// DiskEmpty restarts the node on an empty disk. The node keeps its name, but has lost all its data. See
	// DiskSwapper.
	DiskEmpty DiskFaultKind = "empty"
	// DiskOld restarts the node on a copy of its own disk that is one second out of date. See DiskSwapper.
	DiskOld DiskFaultKind = "old"
)

// DiskFault describes a disk fault to inject: its kind, and the files that it affects.
type DiskFault struct {
	Trouble DiskFaultKind
	// Files restricts the fault to files whose names match this pattern, in which * matches any
	// characters and ? matches one. Empty means the whole disk.
	Files string
	// Delay is how much longer each sync takes under DiskSlow. Zero means the runtime's default.
	Delay time.Duration
	// Percent is the share of the calls that fail under DiskFailing or DiskUnsyncable. Zero means all.
	Percent int
	// Crashable is set under DiskStalled if another fault may hold the node down. Cure must then not restart it.
	Crashable bool
}

// Disks injects and heals disk faults. A disk has one fault at a time.
//
// The Trouble method injects a fault. The Cure method heals it, and returns once the nodes serve again. Cure
// ignores healthy disks, so it is safe to repeat.
type Disks interface {
	Trouble(ctx context.Context, f DiskFault, nodes ...history.NodeID) error
	Cure(ctx context.Context, f DiskFault, nodes ...history.NodeID) error
}

// DiskSwapper restarts nodes on substitute disks, to simulate data loss or a restore from an old backup.
//
// Implementations must also support one separate feature: limiting a disk fault to some files
// (DiskFault.Files).
type DiskSwapper interface {
	// SwapDisks gives each node an empty disk (DiskEmpty) or an outdated copy of its own disk (DiskOld).
	SwapDisks(ctx context.Context, with DiskFaultKind, nodes ...history.NodeID) error
	// ReturnDisks ends the fault that SwapDisks began, and waits until the nodes serve clients. It is safe to pass
	// nodes whose disks were never swapped.
	//
	// A node that could not recover on the empty or outdated disk gets its original disk back. A node that is
	// already serving stays on the new disk, because going back would discard whatever it has written since.
	ReturnDisks(ctx context.Context, nodes ...history.NodeID) error
}

// DiskTest is the result of writing and syncing a small file on a node's disk.
type DiskTest struct {
	Write, Sync error         // errors of the write and the sync
	Hangs       bool          // the test did not finish
	Took        time.Duration // how long the test ran, minus a healthy disk's time if that is known
	// Unused is true if the node itself has never written to a file that the test's pattern matches, so that a fault
	// of these files cannot affect it. It is false if the runtime cannot tell.
	Unused bool
	// OnlyPlainWrites is true if the node has never synced a change to a file, nor written through a mapping. It is false
	// if the runtime cannot tell. If it is true, Written is the number of bytes that the node has written. Both fields
	// cover the whole disk, whatever the pattern.
	OnlyPlainWrites bool
	Written         int64
}

// DiskDamage describes the damage found in the contents of a node's disk.
type DiskDamage struct {
	// A description of each corruption, such as a flipped bit, that was on the disk when the node last
	// started.
	Rotten []string
	// Swapped is true while an older copy or an empty disk stands in for the node's original disk. It stays true even
	// if the node has written to the substitute.
	Swapped bool
	// Lost describes the unsynced data that the last power cut destroyed. With real nodes, it describes the damage
	// to a test file. The runtime writes that file before the cut, and leaves half of it unsynced.
	Lost string
	// LossErr is nil if a power cut is confirmed, and otherwise says why it is not. On a real disk, the test file
	// must have kept its synced half and lost some of the rest. A simulated disk only has to have lost power at
	// least once.
	LossErr error
}

// DiskTester examines nodes' disks, to confirm that a disk fault has taken effect. The nodes need not be running.
type DiskTester interface {
	// TestDisk writes and syncs a test file on node n's disk. The files argument is a pattern, as in
	// DiskFault.Files. The test file is given a matching name, so that a fault with that pattern affects it.
	TestDisk(ctx context.Context, n history.NodeID, files string) (DiskTest, error)
	// ReadDisk reports the damage that faults have done to the data on node n's disk. It does not ask
	// the node.
	ReadDisk(ctx context.Context, n history.NodeID) (DiskDamage, error)
}
