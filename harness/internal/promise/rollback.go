package promise

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/check/judge"
	"senkei/internal/check/observed"
	"senkei/internal/check/violation"
	"senkei/nemesis"
)

// This file handles stores that promise only KeepsAcknowledged. Such a store may let clients read a write
// before it is durable, and then lose that write in a crash. The history then looks invalid, although the
// store kept its promise. The code here removes the reads of such writes, and checks the key again.

// crashKinds lists the built-in fault kinds that end a node's processes or discard its unsynced writes.
var crashKinds = []string{"kill", "power", "crash", "restart", "terminate", "memory", "disk"}

// IsCrash reports whether faults of the given kind are crashes. If the user has defined a kind with this name, that
// definition decides, even if the name is in crashKinds.
func IsCrash(kind string, defined []nemesis.Definition) bool {
	for _, d := range defined {
		if d.Name == kind {
			return d.Effect == nemesis.Crashes
		}
	}
	return slices.Contains(crashKinds, kind)
}

// crashesAmong returns the faults that are crashes.
func crashesAmong(faults []history.Span, defined []nemesis.Definition) []history.Span {
	return slices.DeleteFunc(slices.Clone(faults), func(f history.Span) bool { return !IsCrash(f.Kind, defined) })
}

// crashedAfter reports whether any of the crash faults ended after the given position in the history.
func crashedAfter(crashes []history.Span, position int) bool {
	return slices.ContainsFunc(crashes, func(f history.Span) bool { return f.To > position })
}

// tolerateRollbacks revises a verdict for a store that promises only KeepsAcknowledged. For each Invalid key,
// it removes the reads of values that a crash may have rolled back (see withoutRolledBackReads), and checks
// the key again.
func (c Checker) tolerateRollbacks(
	ctx context.Context, p checker.Property, verdict checker.Verdict, lim checker.Limits,
) checker.Verdict {
	all, filtered := c.Lookup(), c.lookupWithoutRolledBack()
	return c.recheck(ctx, p, verdict, lim, filtered, func(key string) bool {
		ops, err := all(key)
		remaining, _ := filtered(key)
		return err == nil && len(remaining) < len(ops)
	})
}

// lookupWithoutRolledBack returns a function that fetches a key's operations, leaving out the reads that would
// make a permitted rollback look like a violation.
//
// Say a write of 5 is never acknowledged, a client reads 5, and then the node crashes. The store is allowed to
// forget the 5, so the read that returned it is left out.
func (c Checker) lookupWithoutRolledBack() judge.Lookup {
	operations := c.Lookup()
	crashes := crashesAmong(c.Faults, c.Defined)
	return func(key string) ([]history.Op, error) {
		ops, err := operations(key)
		return withoutRolledBackReads(ops, crashes), err
	}
}

// recheck checks some of a verdict's Invalid keys a second time, against the property p. It returns a copy of
// the verdict with the new results for those keys.
//
// A key is rechecked only if selects(key) is true. Its history comes from operations(key).
func (c Checker) recheck(ctx context.Context, p checker.Property, verdict checker.Verdict, lim checker.Limits,
	operations func(key string) ([]history.Op, error), selects func(key string) bool,
) checker.Verdict {
	keyed, ok := p.(checker.Keyed)
	if !ok || verdict.Status != checker.Invalid {
		return verdict
	}
	var keys []string
	rest := slices.DeleteFunc(slices.Clone(verdict.Parts), func(part checker.Verdict) bool {
		if part.Status != checker.Invalid || !selects(part.Key) {
			return false
		}
		keys = append(keys, part.Key)
		return true
	})
	if len(keys) == 0 {
		return verdict
	}
	judged := judge.CheckKeys(judge.WithoutGauge(ctx), keyed, lim, keys, operations, c.Faults)
	parts := append(judged.Parts, rest...)
	violation.Sort(parts, c.Faults)
	return checker.MergeKeys(verdict.Property, parts...)
}

// withoutRolledBackReads drops the reads of values or elements that a crash may have rolled back. One qualifies if no
// write of it was acknowledged, and a crash came during or after its first write. So does the absence of a key,
// between a delete of unknown outcome and a crash.
//
// For example, process 1 writes 5 with an unknown outcome, process 2 reads 5, the node is killed, and process
// 3 reads the old value 4. The read of 5 is dropped, because the store never promised to keep that value.
func withoutRolledBackReads(ops []history.Op, crashes []history.Span) []history.Op {
	type writes struct {
		first        int
		acknowledged bool
	}
	of := map[history.Value]writes{}
	for _, op := range ops {
		if !mayHaveWritten(op) {
			continue
		}
		w, known := of[op.In.Value]
		if !known {
			w.first = op.Invoke
		}
		w.acknowledged = w.acknowledged || op.Outcome == history.OK
		of[op.In.Value] = w
	}
	mayBeRolledBack := func(v history.Value) bool {
		w, known := of[v]
		return known && !w.acknowledged && crashedAfter(crashes, w.first)
	}
	firstDelete := slices.IndexFunc(ops, func(op history.Op) bool {
		return op.In.F == history.Delete && op.Outcome == history.Unknown
	})
	inSum := unacknowledgedSummands(ops, crashes)
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		if op.Outcome != history.OK || !op.Looked() {
			return false
		}
		mayShowDelete := op.Out.Value == history.Absent && firstDelete >= 0 && ops[firstDelete].Invoke < op.Complete
		if mayShowDelete && crashedAfter(crashes, op.Invoke) {
			return true
		}
		isSum := history.IsWhole(op.Out.Value) || op.Out.Value.IsMap()
		overlaps := func(s history.Span) bool { return s.From < op.Complete && op.Invoke < s.To }
		if isSum && slices.ContainsFunc(inSum, overlaps) {
			return true
		}
		return slices.ContainsFunc(observed.Found(&op), mayBeRolledBack)
	})
}

// unacknowledgedSummands returns, for each add or transfer of unknown outcome, the span from its invocation to the end
// of the next crash. A sum does not show its parts, so any read in such a span may include a part that is rolled back.
func unacknowledgedSummands(ops []history.Op, crashes []history.Span) (spans []history.Span) {
	for _, op := range ops {
		if op.Outcome != history.Unknown || op.In.F != history.Add && op.In.F != history.Transfer {
			continue
		}
		if i := slices.IndexFunc(crashes, func(f history.Span) bool { return f.To > op.Invoke }); i >= 0 {
			spans = append(spans, history.Span{From: op.Invoke, To: crashes[i].To})
		}
	}
	return spans
}

// mayHaveRolledBack reports whether the store was allowed to take back something that a client has read.
func (c Checker) mayHaveRolledBack() bool {
	if c.Crash != KeepsAcknowledged {
		return false
	}
	crashes := crashesAmong(c.Faults, c.Defined)
	for _, ops := range c.ByKey() {
		if len(withoutRolledBackReads(ops, crashes)) < len(ops) {
			return true
		}
	}
	return false
}

// mayHaveWritten reports whether op may have stored its input value.
func mayHaveWritten(op history.Op) bool {
	if op.In.F.Looks() || op.In.Value == history.Absent || op.Outcome == history.Failed {
		return false
	}
	return op.Outcome != history.OK || op.Changed()
}
