// Package blame decides whether the store is to blame for a time without service. Every check of availability and
// recovery asks it, and this file has the whole rule.
//
// A time without writes makes a run INVALID only if the store has missed a [Demand], and none of the excuses below
// applies. With an excuse, the run is UNKNOWN, and its verdict quotes the excuse.
//
// An excuse needs a fact. Those about the machine are a signal that Senkei did not send, Docker's report of a kill for
// memory, the error of which a node died, and Senkei's own measured stalls. A phrase in a log excuses nothing.
//
// Only [history.Op.Wrote] shows that the store accepts writes, whatever the workload. A read, a read-only transaction, a
// refused compare-and-set or a dequeue from an empty queue does not.
//
// A time without writes that misses no demand is never INVALID. A healthy majority is one whose nodes no fault has hit, and
// that are connected to each other.
//
//   - If the planned faults leave no healthy majority, the store owes nothing. The run can be VALID.
//   - If they leave one, but the store does not promise that a majority serves, it owes nothing while a fault is in force,
//     however short its time to recover. The run can be VALID, with a warning. See [Owed].
//   - Any other time without writes makes the run UNKNOWN if it is longer than the time to recover, because the cause may be
//     a busy machine. That is a gap between two faults, or one under a fault that was not planned to test the promise.
//
// A demand is missed only if the run has watched for all of its time. If the run ended first, or another fault took the
// majority away before then, the run is UNKNOWN. After the faults, that time does not include a stall of Senkei, and begins
// anew with each answer that was not understood. The requests must also have reached the store, and have worked before: if
// no write ever succeeded, or most failed throughout the run, it is UNKNOWN too.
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
	// Expectation is an expect that the user wrote in a step of the schedule. `available: true` allows gaps of two seconds,
	// `recovers-within` names its time, and `commits: some` needs one write. It binds every store, whatever it promises.
	Expectation Demand = 1 << iota
	// Election is a step's `leader: new` or `leader: one`.
	Election
	// Majority is the promise `available: majority`: while a minority is away, no time without a write lasts longer than
	// times.recover. It is demanded only under the faults that Senkei plans for this, such as [scenes.Availability].
	// Such a fault stays until a write succeeds after the election, or until times.recover has passed.
	Majority

	// The remaining demands bind every store. They are due times.recover after the last fault has ended.

	// AnyOperation demands that some operation succeeds again.
	AnyOperation
	// AnyWrite demands that some write succeeds again.
	AnyWrite
	// EveryRequest demands that each node, key and kind of request works again, if it did before. It concerns a store that
	// otherwise serves. Package recovery knows which single requests a correct store may refuse.
	EveryRequest
	// Restart demands that each node starts again.
	Restart

	duringFaults = Expectation | Majority
	afterFaults  = AnyOperation | AnyWrite | EveryRequest | Restart
)

// excuses lists every reason why a correct store may miss a demand, each with the demands that it excuses.
var excuses = []struct {
	demands Demand
	find    func(Run, Failure) string
}{
	// The faults were not as scheduled: one was unconfirmed, unhealed or late, and the store has not served since.
	{duringFaults, Run.deviation},
	// The machine ended a node, either during the time in question, or so that no healthy majority was left. Or that
	// majority was lost to the exit of a single node, or to a fault that began when nodes had exited already.
	{duringFaults | Election, Run.exit},

	// The store may have accepted a write whose answer Senkei did not understand.
	{duringFaults | AnyWrite, Run.unclearAnswer},
	// Only writes of silent client programs failed, and the programs may be what hangs.
	{duringFaults, Run.silentClient},
	// The outage is within its limit without the time in which Senkei stood still, or held back all writes.
	{duringFaults | Election, Run.unobserved},
	// Nobody asked the store in vain: no request failed or had to wait, apart from a few to nodes under a fault.
	{Expectation, Run.idleClients},
	// The nodes that might have accepted a write got none in the second half of the time: the rate was low, their clients
	// still waited for earlier answers, or they asked only for locks that may have been held.
	{Majority, Run.scarceWrites},
	// Fewer than [recovery.FailuresMin] writes were tried.
	{AnyWrite, Run.fewAttempts},

	// A node was down in the end, and the store may need it. A store that promises to serve with a majority needs no
	// minority for a write.
	{AnyWrite | EveryRequest, Run.neededNode},
	// A node cannot start, but it was upgraded, or hit by one of the user's own faults.
	{AnyOperation | Restart, Run.damagedNode},
	// A fault may still be in force, or a correct store need not survive it.
	{afterFaults, Run.lastingFault},
	// The machine ended a node at any time.
	{AnyWrite | EveryRequest, Run.machine},
	// Senkei chose the requests, and they may not suit the user's own workload.
	{EveryRequest, Run.ownWorkload},
	// Senkei did not start the nodes, so the route to them may be broken.
	{AnyOperation | EveryRequest, Run.endpoints},
	// A node was down, and was not shown to be unable to start.
	{AnyOperation, Run.untriedRestart},
	// The machine ended a node that is down.
	{AnyOperation | Restart, Run.machineOfDownNodes},
}

// Failure is a demand that the store has missed.
type Failure struct {
	Demand Demand

	// During the faults, From and To bound the time in which a write was due.
	From, To time.Duration
	// Limit is how long the store may go without service.
	Limit time.Duration
	// Lasted, if it is later than To, is the time up to which the store was seen not to serve.
	Lasted time.Duration
	// Until, if it is later than To, is how long the store went on to accept no write under the same fault.
	Until time.Duration
	// Deviation describes a fault that was not as scheduled, and may have been in force in that time.
	Deviation string

	// For AnyWrite, Attempts counts the failed writes. IsUnclear is set if the last was not sent, or its answer was not
	// understood.
	Attempts  int
	IsUnclear bool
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

// Owed returns the parts of a period with a healthy majority in which the store owes writes. That is the whole period if it
// promises that a majority serves. Any other store may need each of its nodes, so it owes nothing under one of the faults,
// which must be in order of their start.
func Owed(healthy history.Period, promisesMajority bool, faults nemesis.Schedule) (owed []history.Period) {
	if promisesMajority {
		return []history.Period{healthy}
	}

	from := healthy.From
	for _, s := range faults {
		if to := min(s.Start(), healthy.To); from < to {
			owed = append(owed, history.Period{From: from, To: to})
		}
		from = max(from, s.At+s.For)
	}

	if from < healthy.To {
		owed = append(owed, history.Period{From: from, To: healthy.To})
	}
	return owed
}

// Run holds the evidence from which excuses follow.
type Run struct {
	// Deaths lists the nodes that the machine ended.
	Deaths []Death

	// These fields are needed for the demands during the faults.
	Keys    iter.Seq2[string, []history.Op]
	Applied nemesis.Schedule
	// Stalls lists the times in which Senkei itself stood still, and HeldBack those that [HeldBack] returns.
	Stalls, HeldBack []history.Period
	// Leader returns the node that the status polls of an interval show to lead, or "".
	Leader func(from, to time.Duration) history.NodeID
	// Exits lists the times in which a node was down because it had exited.
	Exits []Exit
	// KeptMajority reports whether the faults and Exits left a healthy majority throughout an interval.
	KeptMajority func(from, to time.Duration) bool

	// These fields are needed for the demands after the faults.
	// Down lists the nodes that were not up in the end, and Unstartable those of them that have had all their time to start.
	Down, Unstartable []history.NodeID
	// Opaque lists the user's own faults whose effects Senkei cannot know.
	Opaque []nemesis.Definition
	// Unsurvivable describes the first fault that a correct store need not recover from, if there was one.
	Unsurvivable string

	NeedsNoDownNode bool // the store promises that a majority serves, and one was up in the end
	HasExits        bool // some node exited on its own
	IsHealed        bool // every fault was healed
	IsInterrupted   bool
	IsExternal      bool // Senkei did not start the nodes
	HasUpgrades     bool
	HasOwnWorkload  bool // the workload is not built in
}
