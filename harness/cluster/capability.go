package cluster

import (
	"errors"
	"fmt"
)

// Capability names something that a cluster can do other than serve clients. Faults list the ones they need
// (nemesis.Fault.Needs), and runtimes the ones they offer (Runtime.Offers). A running cluster implements each
// through an interface of this package, which As finds.
type Capability string

const (
	// CanStart is that nodes of the system can be started at all. No cluster has an
	// interface for it.
	CanStart Capability = "start"

	CanKill          Capability = "kill"           // Killer
	CanPause         Capability = "pause"          // Pauser
	CanCutLinks      Capability = "partition"      // Network
	CanCutKinds      Capability = "message filter" // MessageFilter
	CanDelay         Capability = "delay"          // Shaper, like the seven below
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
	CanSlow          Capability = "processor limit" // Limiter, like the one below
	CanLimitMemory   Capability = "memory limit"
	CanUpgrade       Capability = "other version" // Upgrader
	CanTroubleDisks  Capability = "disk"          // Disks
	CanSwapDisks     Capability = "other disks"   // DiskSwapper

	CanTestLinks      Capability = "link test"  // LinkTester
	CanTestDisks      Capability = "disk test"  // DiskTester
	CanInspect        Capability = "inspect"    // Inspector
	CanTellStatus     Capability = "status"     // Observer
	CanCopyLogs       Capability = "logs"       // Logger
	CanDetach         Capability = "detach"     // Detacher
	CanTellInvariants Capability = "invariants" // InvariantReporter
)

// Offers says what a runtime can do with clusters of one system: nil for a capability that
// they will have, else the reason why not, for a person. What is not in it is not offered
// either.
type Offers map[Capability]error

// Offer returns offers of CanStart and these capabilities, and of nothing else.
func Offer(capabilities ...Capability) Offers {
	o := Offers{CanStart: nil}
	for _, can := range capabilities {
		o[can] = nil
	}
	return o
}

// Lacks returns nil if all that is needed is offered, and CanStart with it. Otherwise it says
// why not of the first that is not; the error wraps errors.ErrUnsupported.
func (o Offers) Lacks(needs ...Capability) error {
	for _, can := range append([]Capability{CanStart}, needs...) {
		switch why, told := o[can]; {
		case !told:
			return fmt.Errorf("%s: %w", can, errors.ErrUnsupported)
		case why != nil:
			return unsupported{why}
		}
	}
	return nil
}

// unsupported says only the reason and is errors.ErrUnsupported all the same.
type unsupported struct{ error }

func (unsupported) Is(target error) bool { return target == errors.ErrUnsupported }
