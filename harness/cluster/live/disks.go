package live

import (
	"context"
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// Machines is the part of a runtime that disk faults need: it stops and starts nodes. Disks.Equip builds the
// disk faults on top of it.
type Machines interface {
	cluster.Killer
	// Stop kills each program of the node that is still running.
	Stop(ctx context.Context, n history.NodeID) error
	// Begin starts a node, and waits until the node is ready or has exited.
	Begin(ctx context.Context, n history.NodeID) error
	// Excuse sets whether the node is allowed to exit on its own, as during a disk fault. An allowed exit is
	// not reported as an error.
	Excuse(n history.NodeID, may bool)
}

// Silencer is an optional interface of [Machines]. Without it, a power cut looks like a kill to a node's peers.
type Silencer interface {
	// KillSilently calls kill, which stops the nodes. From then until a node is started again, its peers get no end of
	// file, no reset, no refusal and no queued data from it. Link tests are not affected.
	//
	// A node must be able to answer until it dies. Otherwise it would get time to sync what it has acknowledged too early.
	KillSilently(ctx context.Context, kill func() error, nodes ...history.NodeID) error
}

// DiskCapabilities lists the capabilities that require fault-injecting disks.
var DiskCapabilities = []cluster.Capability{
	cluster.CanCutPower, cluster.CanTroubleDisks, cluster.CanSwapDisks, cluster.CanTestDisks, cluster.CanCrashAtCalls,
}

// offerDisks adds the capabilities in DiskCapabilities to o. It marks them as available if the caller wants
// fault-injecting disks and this machine can create them. Otherwise it records why they are unavailable.
func offerDisks(o cluster.Offers, wanted bool) {
	why := disksAvailable()
	if !wanted {
		why = errors.New("the nodes of this run write to this machine's disk, which has no fault injection")
	}
	for _, can := range DiskCapabilities {
		o[can] = why
	}
}

// WantDisks reports whether the given capabilities include power cuts or disk faults. Both require
// fault-injecting disks.
func WantDisks(needs []cluster.Capability) bool {
	return slices.Contains(needs, cluster.CanCutPower) || slices.Contains(needs, cluster.CanTroubleDisks)
}
