// Package traits names the ways in which runtimes and systems differ, so that the harness needs to know none of them.
//
// A running cluster or a system states a trait by implementing one of the interfaces here, which the harness looks up
// with cluster.As or cluster.SystemAs. A failed lookup is silent, so each implementation asserts its interface at compile
// time. The interfaces for faults are public, and in package cluster.
//
// A check sees no cluster, but only the runtime's name in a stored run. The traits that must outlive the cluster are
// therefore the fields of [Runtime].
package traits

// Runtime holds the traits of a runtime that bear on a run's phases, its verdict and its report. The zero value
// describes a user's own runtime: it starts real nodes on this machine, and every check applies.
type Runtime struct {
	// VirtualClock is set if the run's time is simulated, so that nothing outside the run can stall or disturb it.
	VirtualClock bool
	// InProcess is set if the nodes are state machines inside Senkei. They have no logs or files, their faults take
	// effect exactly as planned, and their messages are traced.
	InProcess bool
	// ChecksInvariants is set if the runtime looks inside the nodes. It then compares their replicas, and detects their
	// crashes, in place of the harness.
	ChecksInvariants bool
	// OwnLivenessRule is set if the runtime has a rule for liveness that replaces the one of package liveness.
	OwnLivenessRule bool
	// External is set if Senkei did not start the cluster. It sees neither the nodes' data nor their other clients.
	External bool
	// Containers is set if each node has a network namespace of its own.
	Containers bool
	// DisksNeedRoot is set if Senkei mounts the nodes' disks on this machine, so that disk faults need root.
	DisksNeedRoot bool
	// StartsDescribedStores is set if the runtime can start a store from its description.
	StartsDescribedStores bool
	// NoReplay is set if "senkei replay" cannot repeat the runtime's runs.
	NoReplay bool
}

// Of returns the traits of the runtime with the given name. Runs store these names, so they must not change.
func Of(name string) Runtime {
	switch name {
	case "docker":
		return Runtime{StartsDescribedStores: true, Containers: true}
	case "local":
		return Runtime{StartsDescribedStores: true, DisksNeedRoot: true}
	case "endpoints":
		return Runtime{External: true}
	case "virtual":
		return Runtime{StartsDescribedStores: true, VirtualClock: true}
	case "sim":
		return Runtime{VirtualClock: true, InProcess: true, ChecksInvariants: true, OwnLivenessRule: true}
	case "maelstrom":
		return Runtime{OwnLivenessRule: true, NoReplay: true}
	}
	return Runtime{}
}

// SimulatesPrograms reports whether real programs run on a virtual clock. Waiting is then free, but every request costs
// CPU time.
func (r Runtime) SimulatesPrograms() bool { return r.VirtualClock && !r.InProcess }
