package promise

import (
	"context"
	"fmt"

	"senkei/checker"
	"senkei/history"
)

// Transactions is a property that checks all transactions of a run together, rather than key by key.
type Transactions struct {
	checker.Property
	// MayRollBack is set if the store makes writes visible before they are durable. See KeepsAcknowledged.
	MayRollBack bool
	MayLag      bool // see [Promise.MayLag]
	Crashes     CrashFinder
	// Weak, if not empty, is a consistency model that the store promises in place of an isolation level. It says
	// nothing about transactions, so a violation of the Property is Unknown.
	Weak string
}

// Check implements checker.Property.
func (t Transactions) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	if t.MayRollBack && !t.MayLag {
		return t.relax(checkWithRollbacks(h, t.Crashes, func(h history.History) checker.Verdict {
			return t.Property.Check(ctx, h, lim)
		}))
	}
	return t.checkDurableReads(ctx, h, lim, t.Crashes.Among(h.Faults))
}

// CheckAssumingCrashes is like Check, but for a history that does not record when nodes crashed. To avoid false
// alarms, it assumes that a crash followed every transaction.
//
// The assumption has an effect only if t.MayRollBack is set. Any unacknowledged write may then have been undone,
// so the check ignores the read-only transactions that saw such a write.
func (t Transactions) CheckAssumingCrashes(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	return t.checkDurableReads(ctx, h, lim, []history.FaultInterval{{To: history.Never}})
}

// checkDurableReads checks h without the reads of writes that one of the crashes may have rolled back.
func (t Transactions) checkDurableReads(
	ctx context.Context, h history.History, lim checker.Limits, crashes []history.FaultInterval,
) checker.Verdict {
	if t.MayRollBack {
		h.Ops = withoutVolatileReads(h.Ops, crashes)
	}
	return t.relax(t.Property.Check(ctx, h, lim))
}

// relax makes a violation Unknown if the store has promised no isolation level.
func (t Transactions) relax(v checker.Verdict) checker.Verdict {
	if t.Weak == "" || v.Status != checker.Invalid {
		return v
	}
	return checker.Verdict{
		Property: v.Property, Summary: checker.SummaryUnknown,
		Reason: fmt.Sprintf("the store promises %s consistency and no isolation level: name one with --level; %s: %s",
			t.Weak, v.Summary, v.Reason),
	}
}

// splitTransactions returns the writes of each key, and its reads by transactions that only read, as operations of their
// own. Each has the ID and the times of its transaction.
func splitTransactions(ops []history.Op) map[string][]history.Op {
	byKey := map[string][]history.Op{}
	for _, txn := range ops {
		readOnly := txn.In.ReadOnly()
		for m := range txn.Done().Micros() {
			op := txn
			op.In, op.Out = history.Input{F: m.F, Key: m.Key, Value: m.Value}, history.Output{}
			if m.F == history.Read {
				op.In.Value, op.Out.Value = history.Absent, m.Value
			}
			if m.F != history.Read || readOnly {
				byKey[m.Key] = append(byKey[m.Key], op)
			}
		}
	}
	return byKey
}

// IsTransactional reports whether p is a [Transactions].
func IsTransactional(p checker.Property) bool {
	_, ok := p.(Transactions)
	return ok
}
