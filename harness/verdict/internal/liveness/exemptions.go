package liveness

import (
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

// This file lists the demands on a store, and the exemptions from them. The package comment states the rule.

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
	// otherwise serves. [recovery.DoubtAbout] knows which single requests a correct store may refuse.
	EveryRequest
	// Restart demands that each node starts again.
	Restart

	duringFaults = Expectation | Majority
	afterFaults  = AnyOperation | AnyWrite | EveryRequest | Restart
)

// exemptions lists every reason why a correct store may miss a demand, each with the demands from which it exempts the store.
var exemptions = []struct {
	demands Demand
	find    func(Evidence, Failure) string
}{
	// The faults were not as scheduled: one was unconfirmed, unhealed or late, and the store has not served since.
	{duringFaults, Evidence.deviation},
	// The machine ended a node, either during the time in question, or so that no healthy majority was left. Or that
	// majority was lost to the exit of a single node, or to a fault that began when nodes had exited already.
	{duringFaults | Election, Evidence.exit},

	// The store may have accepted a write whose answer Senkei did not understand.
	{duringFaults | AnyWrite, Evidence.unclearAnswer},
	// Only writes of silent client programs failed, and the programs may be what hangs.
	{duringFaults, Evidence.silentClient},
	// The outage is within its limit without the time in which Senkei stood still, or held back all writes.
	{duringFaults | Election, Evidence.unobserved},
	// Nobody asked the store in vain: no request failed or had to wait, apart from a few to nodes under a fault.
	{Expectation, Evidence.idleClients},
	// The nodes that might have accepted a write got none in the second half of the time: the rate was low, their clients
	// still waited for earlier answers, or they asked only for locks that may have been held.
	{Majority, Evidence.scarceWrites},
	// Fewer than [recovery.FailuresMin] writes were tried.
	{AnyWrite, Evidence.fewAttempts},

	// A node was down in the end, and the store may need it. A store that promises to serve with a majority needs no
	// minority for a write.
	{AnyWrite | EveryRequest, Evidence.neededNode},
	// A node cannot start, but it was upgraded, or hit by one of the user's own faults.
	{AnyOperation | Restart, Evidence.damagedNode},
	// A fault may still be in force, or a correct store need not survive it.
	{afterFaults, Evidence.lastingFault},
	// The machine ended a node at any time.
	{AnyWrite | EveryRequest, Evidence.machine},
	// Senkei chose the requests, and they may not suit the user's own workload.
	{EveryRequest, Evidence.ownWorkload},
	// Senkei did not start the nodes, so the route to them may be broken.
	{AnyOperation | EveryRequest, Evidence.endpoints},
	// A node was down, and was not shown to be unable to start.
	{AnyOperation, Evidence.untriedRestart},
	// The machine ended a node that is down.
	{AnyOperation | Restart, Evidence.machineOfDownNodes},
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

// Exemption returns a sentence that says why the store need not be to blame for f, or "" if it is to blame.
func (r Evidence) Exemption(f Failure) string {
	for _, e := range exemptions {
		if e.demands&f.Demand == 0 {
			continue
		}
		if exemption := e.find(r, f); exemption != "" {
			return exemption
		}
	}
	return ""
}

// accuse returns an Invalid verdict, or an Unknown one if there is doubt.
func accuse(kind checker.Kind, summary, reason, doubt string) checker.Verdict {
	if doubt != "" {
		return checker.Verdict{Kind: kind, Summary: checker.SummaryUnknown, Reason: reason + " " + doubt + "."}
	}
	return checker.Verdict{
		Status: checker.Invalid, Kind: kind, Summary: summary,
		Reason: reason + " If the store only needs more time, raise times.recover in the description.",
	}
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
