package promise

import (
	"context"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/checker/observed"
	"senkei/checker/parallel"
	"senkei/history"
)

// This file handles stores that promise only KeepsAcknowledged. Such a store may let clients read a write
// before it is durable, and then lose that write in a crash. The history then looks invalid, although the
// store kept its promise.
//
// A read of such a write is "volatile". It must fit all that came before it, like any read. But it binds the store only
// until the next crash, which is its "horizon". Take this history of a set:
//
//	add 1    add 2 (unknown)    read {1, 2}    crash    read {1}
//
// It is checked twice: up to the crash, and as a whole without the first read. Both checks pass. The first would fail if
// the first read were {2}, and the second would fail if the last read were.

// crashKinds lists the built-in fault kinds that end a node's processes or discard its unsynced writes.
var crashKinds = []string{"kill", "power", "crash", "restart", "terminate", "memory", "disk"}

// A CrashFinder finds the crashes of a run.
type CrashFinder struct {
	// Defined says for each of the user's own kinds of fault whether it is a crash.
	Defined map[string]bool
	// Unconfirmed is set if there may have been a crash that the history lacks.
	Unconfirmed bool
}

// IsCrash reports whether faults of the given kind are crashes. If the user has defined a kind with this name, that
// definition decides, even if the name is in crashKinds.
func (c CrashFinder) IsCrash(kind string) bool {
	if isCrash, isDefined := c.Defined[kind]; isDefined {
		return isCrash
	}
	return slices.Contains(crashKinds, kind)
}

// Among returns the faults that are crashes. If one may be missing, it returns a single crash that spans the history.
func (c CrashFinder) Among(faults []history.FaultInterval) []history.FaultInterval {
	if c.Unconfirmed {
		return []history.FaultInterval{{To: history.Never}}
	}
	return slices.DeleteFunc(slices.Clone(faults), func(f history.FaultInterval) bool { return !c.IsCrash(f.Kind) })
}

// rollbackProperty wraps a property so that it tolerates rollbacks.
type rollbackProperty struct {
	checker.Keyed
	crashes CrashFinder
}

// CheckKey implements checker.Keyed.
func (p rollbackProperty) CheckKey(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict {
	return checkWithRollbacks(h, p.crashes, func(h history.History) checker.Verdict {
		return p.Keyed.CheckKey(ctx, key, h, lim)
	})
}

// checkWithRollbacks applies check to h up to each horizon, without the volatile reads whose horizons have passed.
func checkWithRollbacks(
	h history.History, crashes CrashFinder, check func(history.History) checker.Verdict,
) checker.Verdict {
	horizons := findHorizons(h.Ops, crashes.Among(h.Faults))

	// Most crashes roll nothing back. So check many horizons at once, and bisect only if that fails.
	var checkAll func(some []int) checker.Verdict
	checkAll = func(some []int) checker.Verdict {
		part := h
		part.Ops = opsUpTo(h.Ops, horizons, some[0], some[len(some)-1])
		v := check(part)
		if v.Status != checker.Invalid || len(some) == 1 {
			return v
		}

		late := checkAll(some[len(some)/2:])
		if late.Status == checker.Invalid {
			return late
		}
		if early := checkAll(some[:len(some)/2]); early.Status != checker.Valid {
			return early
		}
		return late
	}
	return checkAll(append(slices.Compact(slices.Sorted(maps.Values(horizons))), history.Never))
}

// findHorizons returns the horizon of each volatile read that has one, by the read's ID. A horizon is a position in the
// history. That of a read during a crash is the read's own invocation.
func findHorizons(ops []history.Op, crashes []history.FaultInterval) map[int]int {
	isVolatile := volatileReads(ops, crashes)
	horizons := map[int]int{}
	for _, op := range ops {
		next := slices.IndexFunc(crashes, func(f history.FaultInterval) bool {
			// Other faults, such as a failing disk, may stop a process only while they are being healed, or even later.
			stopsAtOnce := f.Kind == "kill" || f.Kind == "power"
			return f.To > op.Invoke || !stopsAtOnce
		})
		if next >= 0 && isVolatile(op) {
			horizons[op.ID] = max(op.Invoke, crashes[next].From)
		}
	}
	return horizons
}

// opsUpTo returns the operations that must fit together with the volatile reads whose horizons lie from first to last.
func opsUpTo(ops []history.Op, horizons map[int]int, first, last int) (kept []history.Op) {
	end := last // of the last of those reads
	for _, op := range ops {
		horizon, isVolatile := horizons[op.ID]
		switch {
		case op.Invoke > end, isVolatile && horizon < first:
		case isVolatile && horizon <= last:
			kept, end = append(kept, op), max(end, op.Complete)
		case op.Complete <= last, op.Outcome != history.OK:
			kept = append(kept, op)
		case !isLookup(op): // its answer may come from after a rollback
			kept = append(kept, withUnknownOutcome(op))
		}
	}
	return kept
}

// volatileReads returns a function that reports whether an operation only read, and may have seen an update that one of
// the crashes was allowed to take back. An operation that also writes is never volatile: by acknowledging it, the store
// promises to keep what it read too.
func volatileReads(ops []history.Op, crashes []history.FaultInterval) func(history.Op) bool {
	written := map[history.Value]bool{}
	firstRemoval, firstSummand := history.Never, history.Never
	for _, op := range ops {
		crashFollows := slices.ContainsFunc(crashes, func(f history.FaultInterval) bool { return f.To > op.Invoke })
		if op.Outcome != history.Unknown || !crashFollows {
			continue
		}
		for _, v := range observed.Written(&op) {
			written[v] = true
		}
		switch op.In.F {
		case history.Delete, history.Dequeue, history.Drain:
			firstRemoval = min(firstRemoval, op.Invoke)
		case history.Add, history.Transfer:
			firstSummand = min(firstSummand, op.Invoke)
		}
	}

	return func(op history.Op) bool {
		if op.Outcome != history.OK || !isLookup(op) {
			return false
		}
		// Neither an absence nor a sum names the updates behind it.
		isSum := history.IsWhole(op.Out.Value) || op.Out.Value.IsMap() || op.Out.Value == history.Absent
		if isSum && firstSummand < op.Complete || op.Out.Value == history.Absent && firstRemoval < op.Complete {
			return true
		}
		return slices.ContainsFunc(observed.Found(&op), func(v history.Value) bool { return written[v] })
	}
}

// withoutVolatileReads drops all volatile reads. That is for replicas that may lag, and so may show a write long after
// its rollback.
func withoutVolatileReads(ops []history.Op, crashes []history.FaultInterval) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), volatileReads(ops, crashes))
}

// lookupWithoutVolatileReads applies [withoutVolatileReads] to the operations of each key.
func (c Checker) lookupWithoutVolatileReads() parallel.Lookup {
	operations := c.Lookup()
	crashes := c.Crashes.Among(c.Faults)
	return func(key string) ([]history.Op, error) {
		ops, err := operations(key)
		return withoutVolatileReads(ops, crashes), err
	}
}

// mayHaveRolledBack reports whether the store was allowed to take back something that a client has read.
func (c Checker) mayHaveRolledBack() bool {
	if c.Crash != KeepsAcknowledged {
		return false
	}
	crashes := c.Crashes.Among(c.Faults)
	for _, ops := range c.ByKey() {
		if slices.ContainsFunc(ops, volatileReads(ops, crashes)) {
			return true
		}
	}
	return false
}

// isLookup reports whether op is known to have changed nothing.
func isLookup(op history.Op) bool {
	foundEmptyQueue := op.In.F == history.Dequeue && op.Outcome == history.OK && op.Out.Value == history.Absent
	return op.WasReadOnly() || op.In.ReadOnly() || foundEmptyQueue
}

// withUnknownOutcome returns op as if its answer were lost, so that a checker may leave it out.
func withUnknownOutcome(op history.Op) history.Op {
	op.Outcome, op.Out, op.Complete = history.Unknown, history.Output{}, history.Never
	return op
}
