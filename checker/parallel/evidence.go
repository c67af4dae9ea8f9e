package parallel

import (
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/history/txn"
)

// Evidence tracks whether a history could have shown a violation. If the database was down all the time, for
// example, the history satisfies every property trivially. [Evidence.DowngradeIfVacuous] turns such a verdict
// into Unknown. This is the one rule for files, runs and certificates.
type Evidence struct {
	Counts history.Counts
	// MayHardlyServe accepts a history with very few successes. The simulator's faults are meant to be that
	// harsh, and its own rules decide whether the store served when it had to.
	MayHardlyServe bool
	// StartUp is the time, in whole seconds, in which a run waited for the store to serve. The failures and unclear
	// answers of that time weaken nothing.
	StartUp time.Duration
	// Restarts holds the times in which a node was down although its fault had ended. Only Start and End are set.
	Restarts []history.FaultInterval
	// Bursts holds the times in which the tester's own bursts of requests ended. Their failures do not count, but unlike
	// a restart they excuse no silence.
	Bursts []history.FaultInterval

	isTruncated  bool // see history.Ignored.IsMissingEnd
	succeeded    int
	transactions int
	readsTried   bool
	observed     bool  // some operation returned information about the store
	lookups      tally // reads, polls and other operations whose purpose is their result
	pollsTried   bool
	delivered    bool // some poll returned an entry
	service      service
	unreadable   unreadableValues
	faults       []history.FaultInterval
	// sets records, by key, whether a set was read after an element was added to it. Without such a read, a
	// lost element would go unseen, so the history proves nothing.
	//
	// The model is not known yet while operations are being counted, so there is an entry for every key whose
	// operations look like those of a set.
	sets map[string]setEvidence
}

// setEvidence tracks whether a set was read after an element was added. Without such a read, a lost element
// would go unnoticed. Both fields are positions in the history's sequence of events.
type setEvidence struct {
	firstAdd int // the earliest acknowledgement of an add, or history.Never
	lastRead int // the latest invocation of a successful read, or -1
}

// isUnread reports whether nobody read the set after its first acknowledged add. It is false if there was no
// such add.
func (s setEvidence) isUnread() bool { return s.firstAdd != history.Never && s.lastRead < s.firstAdd }

// Add counts one operation.
func (e *Evidence) Add(op *history.Op) {
	switch op.Outcome {
	case history.OK:
		e.Counts.OK++
	case history.Failed:
		e.Counts.Failed++
	default:
		e.Counts.Unknown++
	}
	e.unreadable.add(op)
	if op.In.F == history.Follow && op.Outcome != history.Unknown { // it may not have reached the node
		return
	}
	if op.In.F == history.Txn {
		e.transactions++
	}
	if checker.Succeeded(*op) {
		e.succeeded++
	}
	e.service.add(op)
	if op.Outcome == history.OK {
		e.trackSet(op)
	}
	if op.In.F.RequiresResult() && !mayBeRefusal(op) {
		e.lookups.add(op.Outcome == history.OK)
	}
	if op.In.F == history.Poll && !e.delivered {
		e.pollsTried = true
		e.delivered = op.Outcome == history.OK && op.Out.Value != history.Absent && op.Out.Value != history.List()
	}
	if !e.observed {
		e.observed = observes(op)
		e.readsTried = e.readsTried || asksToRead(op)
	}
}

// addIgnored allows for the parts of the history's file that were not read.
func (e *Evidence) addIgnored(parts []history.Ignored) {
	for _, part := range parts {
		e.pollsTried = e.pollsTried || part.IsEmptyPoll
		e.isTruncated = e.isTruncated || part.IsMissingEnd
	}
}

func (e *Evidence) trackSet(op *history.Op) {
	// A read of a set returns its elements as a list. An empty set may also be returned as null.
	isRead := op.In.F == history.Read && (op.Out.Value == history.Absent || op.Out.Value.IsList())
	if !isRead && op.In.F != history.Add {
		return
	}
	if e.sets == nil {
		e.sets = map[string]setEvidence{}
	}
	s, known := e.sets[op.In.Key]
	if !known {
		s = setEvidence{firstAdd: history.Never, lastRead: -1}
	}
	if isRead {
		s.lastRead = max(s.lastRead, op.Invoke)
	} else {
		s.firstAdd = min(s.firstAdd, op.Complete)
	}
	e.sets[op.In.Key] = s
}

func asksToRead(op *history.Op) bool {
	if op.In.F == history.Txn {
		return hasRead(op.In.Value)
	}
	return op.In.F.RequiresResult()
}

// observes reports whether an operation returned information about the store. That is true of a read, of a
// compare-and-set, of an operation on a lock, and of a change that returned a value or a revision.
func observes(op *history.Op) bool {
	switch {
	case op.Outcome != history.OK:
		return false
	case op.In.F == history.Txn:
		return hasRead(op.Out.Value)
	case op.In.F == history.CAS, op.In.F == history.Acquire, op.In.F == history.Release:
		return true
	default:
		return op.In.F.RequiresResult() || op.Out.Value != history.Absent || op.Out.Revision != 0
	}
}

func hasRead(transaction history.Value) bool {
	for m := range transaction.Micros() {
		if m.F == history.Read {
			return true
		}
	}
	return false
}

// AddTransactions counts all transactions of h, which has neither errors nor times nor faults. It reports false
// if those could show a lack of evidence. The caller should then start over with a new Evidence, and pass each
// operation of the full history to [Evidence.Add].
func (e *Evidence) AddTransactions(h *txn.History) (complete bool) {
	e.addIgnored(h.Ignored)
	e.transactions += len(h.Txns)
	isRead := func(op txn.Op) bool { return op.Kind() == txn.Read }
	streak, longest := 0, 0 // of transactions that did not commit
	for i, t := range h.Txns {
		e.service.bySecond.of(0).add(t.Outcome == txn.Committed)
		streak++
		switch t.Outcome {
		case txn.Committed:
			e.Counts.OK++
			e.succeeded++
			e.observed = e.observed || slices.ContainsFunc(h.OpsOf(int32(i)), isRead)
			streak = 0
		case txn.Aborted:
			e.Counts.Failed++
		default:
			e.Counts.Unknown++
		}
		longest = max(longest, streak)
	}
	mayBeUnclear := isOftenUnclear(tally{served: e.Counts.OK, unserved: e.Counts.Unknown})
	return !h.Timed || !mayBeUnclear && longest < silenceRequestsMin
}

// setModel is the ID of the set model. A history of sets can reveal a lost element only if somebody read the
// whole set after an add, so [Evidence.Missing] requires such a read for this model.
const setModel = "set"

// Missing returns the reason why the history proves too little, such as "no transaction committed, so there is
// nothing to judge", and the remedy. The reason is "" if the history has enough evidence. The argument is the ID
// of the model being checked, and may be empty.
func (e *Evidence) Missing(model string) (reason string, remedy checker.Remedy) {
	if e.isTruncated {
		return "the compressed history lacks its end, which may hold a violation; check a whole copy", ""
	}
	if reason := e.Unreadable(); reason != "" {
		return reason, checker.MoreRules
	}
	if reason := e.service.describeUnclear(e.StartUp); reason != "" {
		return reason, checker.MoreRules
	}
	if e.succeeded == 0 && e.transactions > 0 && e.transactions == e.Counts.Total() {
		return "no transaction committed, so there is nothing to check", ""
	}
	if reason := checker.Unproven(e.Counts.Total(), e.succeeded); reason != "" {
		return reason, ""
	}
	if reason := e.describeUnreadSets(); reason != "" && model == setModel {
		return reason, checker.MoreReads
	}
	// The answers to updates make up for reads only if none were tried.
	allReadsFailed := e.lookups.served == 0 && e.lookups.unserved > 0 && !e.MayHardlyServe
	if !e.observed || allReadsFailed {
		return "no read succeeded, so no violation could show", checker.MoreReads
	}
	if model == specs.Log.ID && e.pollsTried && !e.delivered {
		return "no poll returned an entry, so no loss could show", checker.MoreReads
	}
	if reason := e.service.describeThin(e.StartUp, e.faults, e.Restarts, e.Bursts); reason != "" && !e.MayHardlyServe {
		return reason, checker.MoreService
	}
	return "", ""
}

// Warnings returns the weaknesses of the history that do not change its verdict.
func (e *Evidence) Warnings() (warnings []string) {
	// A short history may be meant to show that a failed write stays invisible. A longer one is Unknown.
	updates := e.service.updates
	if e.observed && updates.served == 0 && 0 < updates.unserved && updates.unserved < silenceRequestsMin {
		warnings = append(warnings, "Warning: no update was acknowledged, so no lost update could show.")
	}
	return warnings
}

func (e *Evidence) describeUnreadSets() string {
	var unread []string
	for key, s := range e.sets {
		if s.isUnread() {
			unread = append(unread, key)
		}
	}
	slices.Sort(unread)
	switch {
	case len(unread) == 0:
		return ""
	case len(e.sets) == 1:
		return "nobody read the set after an add, so no loss could show"
	default:
		return fmt.Sprintf("nobody read %d of %d sets after an add, so no loss could show there: %s",
			len(unread), len(e.sets), checker.ListKeys(unread))
	}
}

// DowngradeIfVacuous returns v, the verdict on property p, unless the history could not have shown a violation
// anyway, for example because no operation succeeded. It then returns an Unknown verdict, with the reason from
// [Evidence.Missing]. An Invalid verdict is never changed.
func (e *Evidence) DowngradeIfVacuous(p checker.Property, v checker.Verdict) checker.Verdict {
	model := ""
	if keyed, ok := p.(checker.Keyed); ok {
		model = keyed.Model()
	}
	evidence := *e
	_, isModel := specs.Named(model)
	if _, isLevel := isolation.LevelOf(p); !isModel && !isLevel && !e.readsTried {
		evidence.observed = true // a user's own property may forbid a write, as that of a bounded queue does
	}
	if reason, remedy := evidence.Missing(model); reason != "" && v.Status != checker.Invalid {
		isHarmless := v.Kind == checker.Interrupted || v.Kind == checker.InsufficientCoverage
		namesCause := v.Status == checker.Unknown && v.Kind != "" && !isHarmless
		if namesCause && remedy == checker.MoreService { // such as a node that exited
			return v
		}
		v.Status, v.Summary, v.Reason, v.Remedy = checker.Unknown, checker.SummaryUnknown, reason, remedy
		v.Kind = checker.InsufficientCoverage
		if remedy == checker.MoreRules {
			v.Kind = checker.NotUnderstood
		}
	}
	return v
}
