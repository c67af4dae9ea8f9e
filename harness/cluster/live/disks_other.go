//go:build !linux || portable

package live

import (
	"errors"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/history"
)

func disksAvailable() error {
	return errors.New("disks for fault injection are available only on Linux")
}

// Disks is always empty on this platform.
type Disks map[history.NodeID]*disk

// disk stands in for Linux's fault-injecting disk, so that code which uses Disks compiles on every platform. It is
// never instantiated.
type disk struct{}

func (*disk) Data() string    { panic("live: no disk") }
func (*disk) Backing() string { panic("live: no disk") }
func (*disk) Settle() error   { panic("live: no disk") }
func (*disk) Wipe() error     { panic("live: no disk") }

// NewDisks always fails on this platform.
func NewDisks(owner.Dir, []history.NodeID) (Disks, error) { return nil, disksAvailable() }

// Close does nothing.
func (Disks) Close() error { return nil }

// Equip returns c unchanged. On Linux it adds support for power cuts and disk faults, which this platform lacks.
func (Disks) Equip(c cluster.Cluster, _ Machines) cluster.Cluster { return c }
