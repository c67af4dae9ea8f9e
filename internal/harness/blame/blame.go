// Package blame decides whether the store is to blame for a time without service.
package blame

import (
	"iter"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// Demand is a kind of service that a store owes. Demands can be combined into a set with "|".
type Demand uint8

// The demands.
const (
	// Expectation is a step's `available: true`, `commits: some` or `recovers-within`.
	Expectation Demand = 1 << iota
	// Majority is the promise `available: majority`.
	Majority
	// AnyOperation demands that some operation succeeds after the faults.
	AnyOperation
	// AnyWrite demands that some write succeeds after the faults.
	AnyWrite
	// EveryRequest demands that each node, key and kind of request works again after the faults.
	EveryRequest
	// Restart demands that each node starts again after the faults.
	Restart

	duringFaults = Expectation | Majority
	afterFaults  = AnyOperation | AnyWrite | EveryRequest | Restart
)

// excuses lists every reason why a correct store may miss a demand.
var excuses = []struct {
	demands Demand
	find    func(Run, Failure) string
}{
	{duringFaults, Run.unclearAnswer},
	{duringFaults, Run.silentClient},
	{duringFaults, Run.heldWrites},
	{duringFaults, Run.stall},
	{Majority, Run.scarceWrites},

	{AnyWrite | EveryRequest, Run.neededNode},
	{AnyOperation | Restart, Run.damagedNode},
	{afterFaults, Run.lastingFault},
	{AnyWrite | EveryRequest, Run.machine},
	{EveryRequest, Run.ownWorkload},
	{AnyOperation | EveryRequest, Run.endpoints},
	{AnyOperation, Run.untriedRestart},
	{AnyOperation | Restart, Run.machineOfDownNodes},
}

// Failure is a demand that the store has missed. From and To are set only for a demand during the faults.
type Failure struct {
	Demand   Demand
	From, To time.Duration
}

// Excuse returns a sentence that says why the store need not be to blame for f, or "" if it is to blame.
func (r Run) Excuse(f Failure) string {
	for _, e := range excuses {
		if e.demands&f.Demand == 0 {
			continue
		}
		if excuse := e.find(r, f); excuse != "" {
			return excuse
		}
	}
	return ""
}

// Run holds the evidence from which excuses follow.
type Run struct {
	// These fields are needed for the demands during the faults.
	Keys    iter.Seq2[string, []history.Op]
	Applied nemesis.Schedule
	// Stalls lists the times in which Senkei itself stood still.
	Stalls []history.Period
	// Leader returns the node that the status polls of an interval show to lead, or "".
	Leader func(from, to time.Duration) history.NodeID

	// These fields are needed for the demands after the faults.
	Nodes []history.NodeID
	// Down lists the nodes that were not up in the end, and Unstartable those of them that have had all their time to start.
	Down, Unstartable []history.NodeID
	// Exited lists the nodes that exited on their own, and Killed those of them that something outside the run killed.
	Exited, Killed []history.NodeID
	// Shortage quotes a line in which one of the nodes logged that the machine denied it something, or returns "".
	Shortage func([]history.NodeID) string
	// Opaque lists the user's own faults whose effects Senkei cannot know.
	Opaque []nemesis.Definition
	// Unsurvivable describes the first fault that a correct store need not recover from, if there was one.
	Unsurvivable string

	IsHealed       bool // every fault was healed
	IsInterrupted  bool
	IsExternal     bool // Senkei did not start the nodes
	HasUpgrades    bool
	HasOwnWorkload bool // the workload is not built in
}
