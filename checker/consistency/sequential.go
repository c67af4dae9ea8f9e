package consistency

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/base/textfmt"
)

// checkSequential checks sequential consistency: some total order of the operations must explain every result
// and respect the order of each process (Lamport, "How to make a multiprocessor computer that correctly
// executes multiprocess programs", 1979).
//
// The argument causal is the verdict on causal consistency. Its status selects the method:
//
//   - Invalid: sequential consistency is stronger, so it is violated too.
//   - Valid: every read has a known source, so package isolation can decide; see checkAsTransactions.
//   - Unknown: the bounded search in sequential_search.go is used.
func (r *record) checkSequential(ctx context.Context, causal Verdict, memoryBytes int64) Verdict {
	verdict := Verdict{Model: Sequential}
	if causal.Status == checker.Invalid {
		verdict.Status, verdict.Reason, verdict.Ops = checker.Invalid, causal.Reason, causal.Ops
		return verdict
	}
	if causal.Status == checker.Valid { // Valid implies that every read was traced to its write
		return r.checkAsTransactions(ctx)
	}
	s := newSearch(ctx, r, memoryBytes)
	switch s.run() {
	case found:
		verdict.Status = checker.Valid
	case exhausted:
		verdict.Status = checker.Invalid
		verdict.Reason, verdict.Ops = s.explain()
	case outOfTime:
		verdict.Reason = s.unknownReason(budgetGiven(ctx) + " ended")
	case outOfSteps:
		verdict.Reason = s.unknownReason("its bounds were reached")
	}
	return verdict
}

// unknownReason returns the reason for an Unknown verdict, with the search's progress.
func (s *search) unknownReason(why string) string {
	return textfmt.Sentence(fmt.Sprintf("to find one order of operations on %d keys can take exponential "+
		"time, and %s; the longest order found explains %d of %d operations",
		s.keys, why, s.deepest, len(s.accesses)))
}

// explain describes why the longest order that the search found could not be extended, and returns the
// operations involved. The search must have tried all orders.
func (s *search) explain() (string, []history.Op) {
	var parts []string
	var accesses []int
	for _, w := range s.findWaitCycle() {
		part := s.processName(w.blocked) + " " + s.describeAccess(w.blocked)
		if w.blocker == noBlocker {
			part += ", which fits nowhere any more"
		} else {
			part += " only after " + s.processName(w.blocker) + " " + s.describeAccess(w.blocker)
		}
		parts = append(parts, part)
		accesses = append(accesses, w.blocked, w.blocker)
	}
	return textfmt.Sentence(fmt.Sprintf("no order of all operations keeps the order of each process; the "+
		"longest one, of %d operations, ends where %s",
		s.deepest, strings.Join(parts, ", and "))), s.ops(accesses...)
}

// checkAsTransactions decides sequential consistency with package isolation. It turns each access into a
// transaction. Sequential consistency is then the same as serializability that respects session order.
func (r *record) checkAsTransactions(ctx context.Context) Verdict {
	var b txn.Builder
	for i, a := range r.accesses {
		if i%1024 == 1023 && ctx.Err() != nil {
			return Verdict{Model: Sequential, Reason: "It was not decided in " + budgetGiven(ctx) + "."}
		}
		e := txn.Event{Line: i + 1, Client: strconv.Itoa(a.session), Outcome: txn.Committed}
		key := strconv.Itoa(a.key)
		// A read of a deleted key and a read of the initial state can both return history.Absent. To tell them
		// apart, use the index of each write in place of the value that it wrote. That leaves history.Absent
		// for the initial state alone.
		if a.reads {
			found := history.Absent
			if a.source != initial {
				found = history.Int(int64(a.source))
			}
			e.Ops = append(e.Ops, history.Micro{F: history.Read, Key: key, Value: found})
		}
		if a.stores {
			e.Ops = append(e.Ops, history.Micro{F: history.Write, Key: key, Value: history.Int(int64(i))})
		}
		if err := b.Add(&e); err != nil {
			panic("consistency: " + err.Error()) // registers hold single values
		}
	}
	h, err := b.History()
	if err != nil {
		panic("consistency: " + err.Error())
	}
	exam := isolation.Examine(h)
	v := exam.CheckLevels(ctx, isolation.SessionSerializable)[0]
	switch v.Status {
	case checker.Valid:
		return Verdict{Model: Sequential, Status: checker.Valid}
	case checker.Unknown:
		return Verdict{Model: Sequential, Reason: textfmt.Sentence(v.Reason)}
	}
	f := exam.Explain(ctx, v)
	access := func(i int32) int { return int(h.Txns[i].Line) - 1 }
	var ops []int
	for _, i := range f.Core {
		ops = append(ops, access(i))
	}
	slices.SortStableFunc(ops, func(a, b int) int { return r.accesses[a].session - r.accesses[b].session })
	var parts []string
	for n, i := range ops {
		if n > 0 && r.accesses[ops[n-1]].session == r.accesses[i].session {
			parts[len(parts)-1] += " and then " + r.describeAccess(i)
		} else {
			parts = append(parts, r.processName(i)+" "+r.describeAccess(i))
		}
	}
	return r.invalidVerdict(Sequential, describeConflict(parts), ops...)
}

// describeConflict says that the accesses of several processes, one clause for each, fit no order.
func describeConflict(clauses []string) string {
	if len(clauses) <= 2 {
		return strings.Join(clauses, ", but ") + ", which no single order has"
	}
	text := fmt.Sprintf("no single order fits these %d sequences", len(clauses))
	for _, clause := range clauses {
		text += ". " + textfmt.Capitalize(clause)
	}
	return text
}

// describeAccess describes access i without naming the process, as in "read 1 from x" or "wrote 1 to x".
func (r *record) describeAccess(i int) string {
	if r.accesses[i].reads {
		return r.describeRead(i)
	}
	return r.describeWrite(i)
}
