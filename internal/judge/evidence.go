package judge

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

// Counts holds the number of operations with each outcome.
//
// Callers convert it to loop.Counts for result.json, so the two structs must have the same fields in the same order.
type Counts struct {
	OK      int `json:"ok"`
	Failed  int `json:"fail"`
	Unknown int `json:"info"`
}

// Total is the number of all operations.
func (c Counts) Total() int { return c.OK + c.Failed + c.Unknown }

// Evidence tracks whether a history has any operations that could have shown a violation. If the database was
// down all the time, for example, there are none, and the history satisfies every property trivially.
// [Evidence.DowngradeIfVacuous] turns such a verdict into Unknown.
type Evidence struct {
	Counts Counts

	succeeded    int
	transactions int
	readsTried   bool
	observed     bool // some operation returned information about the store
	// `sets` records, by key, whether a set was read after an element was added to it. Without such a read, a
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
	if op.In.F == history.Txn {
		e.transactions++
	}
	if checker.Succeeded(*op) {
		e.succeeded++
	}
	if op.Outcome == history.OK {
		e.trackSet(op)
	}
	if !e.observed {
		e.observed = observes(op)
		e.readsTried = e.readsTried || asksToRead(op)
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
	return op.In.F.Tells()
}

// observes reports whether an operation returned information about the store. That is true of a read, of a
// compare-and-set, and of a change that returned a value, such as an append that returned its offset.
func observes(op *history.Op) bool {
	switch {
	case op.Outcome != history.OK:
		return false
	case op.In.F == history.Txn:
		return hasRead(op.Out.Value)
	default:
		return op.In.F.Tells() || op.In.F == history.CAS || op.Out.Value != history.Absent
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

// AddTransactions counts all transactions of h, as [Evidence.Add] would count them one by one.
//
// It cannot see the reads of transactions that did not commit, because a txn.History omits them. So it may fail
// to notice that every attempt to read failed. Call [Evidence.NeedsOperations] afterwards to find out whether
// that is possible.
func (e *Evidence) AddTransactions(h *txn.History) {
	e.transactions += len(h.Txns)
	isRead := func(op txn.Op) bool { return op.Kind() == txn.Read }
	for i, t := range h.Txns {
		switch t.Outcome {
		case txn.Committed:
			e.Counts.OK++
			e.succeeded++
			e.observed = e.observed || slices.ContainsFunc(h.OpsOf(int32(i)), isRead)
		case txn.Aborted:
			e.Counts.Failed++
		default:
			e.Counts.Unknown++
		}
	}
}

// NeedsOperations reports whether the result of [Evidence.AddTransactions] cannot be trusted, because it
// depends on reads that the compact txn.History omits. If so, the caller must start over with a new Evidence,
// and pass each operation of the full history to [Evidence.Add].
func (e *Evidence) NeedsOperations() bool {
	// We need the full history in just one case: some transactions committed, none of those read anything, and
	// others did not commit. That could be a workload without reads, which is fine. It could also be a run in
	// which every read failed, which proves nothing. The difference lies in the reads of the uncommitted
	// transactions, and a txn.History drops those.
	return !e.observed && e.Counts.OK > 0 && e.Counts.OK < e.Counts.Total()
}

// setModel is the ID of the set model. A history of sets can reveal a lost element only if somebody read the
// whole set after an add, so [Evidence.Missing] requires such a read for this model.
const setModel = "set"

// Missing returns the reason why the history proves nothing, such as "no transaction committed, so there is
// nothing to judge". It returns "" if the history has enough evidence. The argument is the ID of the model
// being checked, and may be empty.
func (e *Evidence) Missing(model string) string {
	if e.succeeded == 0 && e.transactions > 0 && e.transactions == e.Counts.Total() {
		return "no transaction committed, so there is nothing to judge"
	}
	if reason := checker.Unproven(e.Counts.Total(), e.succeeded); reason != "" {
		return reason
	}
	if e.readsTried && !e.observed {
		return "reads were tried, but none succeeded, so no violation could show"
	}
	if model != setModel {
		return ""
	}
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
	if reason := e.Missing(model); reason != "" && v.Status != checker.Invalid {
		v.Status, v.Summary, v.Reason = checker.Unknown, checker.NothingProved, reason
	}
	return v
}
