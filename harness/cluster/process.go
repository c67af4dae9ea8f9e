package cluster

import (
	"context"

	"senkei/history"
)

// This file defines the optional interfaces of a Cluster that act on a node's operating-system processes:
// graceful stops, upgrades, resource limits and inspection. Use the [As] function to obtain them.

// Terminator sends each node its Process.StopSignal, and returns once all the nodes have exited. A node that is still
// running after a grace period is killed. Killer.Restart starts the nodes again.
type Terminator interface {
	Terminate(ctx context.Context, nodes ...history.NodeID) error
}

// Version selects the binaries from which nodes are started.
type Version string

const (
	Old Version = "old" // the initial version
	New Version = "new" // the version in Process.Upgrade
)

// Upgrader switches stopped nodes between the old and the new version of their binaries. The switch takes
// effect when they next start.
type Upgrader interface {
	Upgrade(ctx context.Context, to Version, nodes ...history.NodeID) error
}

// AddressSwapper makes stopped nodes swap their IP addresses. Their host names, their clients and their network faults
// follow them. A node with a fixed address keeps it, and it is an error if that leaves fewer than two.
type AddressSwapper interface {
	SwapAddresses(ctx context.Context, nodes ...history.NodeID) error
}

// Limits caps the combined resources of a node's processes.
type Limits struct {
	CPU    int // percent of one processor; 0 is no limit
	Memory int // MiB; 0 is no limit. The kernel kills a process that exceeds it
}

// Limiter limits the CPU and memory of nodes. The limits stay in force when a node restarts.
//
// To heal the fault, pass a zero Limits value. That lifts the limits, and restarts any node that the kernel
// killed for using too much memory.
type Limiter interface {
	Limit(ctx context.Context, l Limits, nodes ...history.NodeID) error
}

// Staller stops single goroutines of nodes. Each goroutine that wakes up stops with a chance of 1 in oneIn. The setting
// stays in force when a node restarts. A oneIn of 0 ends the fault, and lets the stopped goroutines go on.
type Staller interface {
	Stall(ctx context.Context, oneIn int, nodes ...history.NodeID) error
}

// LockStaller is a [Staller] that can also choose one in oneIn of a node's functions, and stop every goroutine that is
// about to take a lock in one of them. Stall with a oneIn of 0 ends this fault too.
type LockStaller interface {
	StallAtLocks(ctx context.Context, oneIn int, nodes ...history.NodeID) error
}

// ProcessState says whether a node's processes are running, paused or stopped.
type ProcessState string

const (
	Running ProcessState = "running" // all are running
	Frozen  ProcessState = "frozen"  // all exist and are paused
	Stopped ProcessState = "stopped" // none exists
	Mixed   ProcessState = "mixed"   // their states differ
)

// NodeState is the state of a node's processes, as reported by the operating system.
type NodeState struct {
	State ProcessState
	// Lives identifies the node's current processes. It is an opaque string, not a count. Compare two values to
	// detect a restart, even one by something other than Senkei, such as a supervisor.
	Lives string
	// An identifier of the node's place in the network, such as its network namespace and address. If it
	// changes during a run, something other than Senkei has changed the node's network. It is empty if the
	// runtime does not give each node a network of its own.
	Place string
	// Limits holds the limits that the operating system enforces.
	Limits Limits
	// StallOneIn is the setting of [Staller] that is in force, or 0.
	StallOneIn int
	// The version, old or new, that the processes are running. It is empty if the system has only one
	// version.
	Version Version
}

// Inspector asks the operating system for the state of a node's processes. The answer does not come from the
// node, or from the code that starts and stops it, so it can confirm that a fault took effect.
type Inspector interface {
	Inspect(ctx context.Context, n history.NodeID) (NodeState, error)
}
