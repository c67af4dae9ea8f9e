package cluster

import (
	"errors"
	"fmt"
)

// Capability names an optional feature of a cluster, such as the ability to kill a node. Senkei uses capabilities
// to tell, before a run starts, whether its faults can be injected: it compares what each fault needs
// (nemesis.Fault.Needs) with what the runtime supports (Runtime.Offers).
//
// Each capability corresponds to an optional interface, named in the comment beside its constant below. Use the
// [As] function to get that interface from a running cluster. When you add a capability, also add it to the
// "interfaces" table in package clustertest.
type Capability string

const (
	// CanStart means that the runtime is able to run this system at all. Unlike the other capabilities, it
	// has no optional interface.
	CanStart Capability = "start"

	CanKill          Capability = "kill"           // Killer
	CanPause         Capability = "pause"          // Pauser
	CanCutLinks      Capability = "partition"      // Network
	CanCutKinds      Capability = "message filter" // MessageFilter
	CanDelay         Capability = "delay"          // Shaper, which also provides those below, down to CanReset
	CanLose          Capability = "loss"
	CanDuplicate     Capability = "duplicate"
	CanReorder       Capability = "reorder"
	CanCorrupt       Capability = "corrupt"
	CanLimit         Capability = "bandwidth"
	CanFlap          Capability = "flap"
	CanReset         Capability = "reset"
	CanCutClients    Capability = "clients"         // ClientNetwork
	CanChangeMembers Capability = "members"         // Members
	CanTransfer      Capability = "transfer"        // Leadership
	CanReplace       Capability = "replace"         // Replacer
	CanCutPower      Capability = "power"           // PowerCutter
	CanSetClocks     Capability = "clock"           // Clocks
	CanReadClocks    Capability = "clock reading"   // ClockReader
	CanTerminate     Capability = "terminate"       // Terminator
	CanSlow          Capability = "processor limit" // Limiter, also for CanLimitMemory
	CanLimitMemory   Capability = "memory limit"
	CanUpgrade       Capability = "other version"    // Upgrader
	CanSwapAddresses Capability = "other addresses"  // AddressSwapper
	CanTroubleDisks  Capability = "disk"             // Disks
	CanSwapDisks     Capability = "other disks"      // DiskSwapper
	CanCrashAtCalls  Capability = "crash points"     // Crasher
	CanStall         Capability = "goroutine stalls" // Staller
	CanTrap          Capability = "function traps"   // Trapper

	CanTestLinks      Capability = "link test"   // LinkTester
	CanTestDisks      Capability = "disk test"   // DiskTester
	CanInspect        Capability = "inspect"     // Inspector
	CanTellStatus     Capability = "status"      // Observer
	CanCopyLogs       Capability = "logs"        // Logger
	CanWatchLogs      Capability = "log watches" // LogWatcher
	CanDetach         Capability = "detach"      // Detacher
	CanTellInvariants Capability = "invariants"  // InvariantReporter
)

// Offers says which capabilities a runtime provides for one system. A capability is offered if it maps to
// nil. If it maps to an error, it is not offered, and the error explains why. A capability without an entry
// is not offered either.
type Offers map[Capability]error

// Offer returns an Offers value that provides the given capabilities. It always includes CanStart.
func Offer(capabilities ...Capability) Offers {
	o := Offers{CanStart: nil}
	for _, can := range capabilities {
		o[can] = nil
	}
	return o
}

// Lacks returns an error for the first capability in needs that is not offered, or nil if all are. The
// error matches errors.ErrUnsupported.
//
// CanStart is always checked first, even if it is not among the arguments.
func (o Offers) Lacks(needs ...Capability) error {
	for _, can := range append([]Capability{CanStart}, needs...) {
		switch why, listed := o[can]; {
		case !listed:
			return fmt.Errorf("%s: %w", can, errors.ErrUnsupported)
		case why != nil:
			return unsupported{why}
		}
	}
	return nil
}

// unsupported makes an error match errors.ErrUnsupported without changing its text.
type unsupported struct{ error }

func (unsupported) Is(target error) bool { return target == errors.ErrUnsupported }
