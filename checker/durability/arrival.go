package durability

import (
	"fmt"
	"slices"

	"senkei/history"
)

// This file looks for the return of writes that the final reads lacked. A store may have a write on disk without showing
// it. For example, a Raft leader that appends no empty entry applies its log only at the next update.

// findArrival returns the first read of l.Later that shows all the lost writes, or nil. named is the one that the
// explanation names. In a register, it hides the earlier ones.
func (l *lossFinder) findArrival(named history.Op, lost []history.Op) *history.Op {
	wanted := []history.Op{named}
	if !replacesValue(named) {
		wanted = append(wanted, lost...)
	}

	for _, op := range l.Later {
		isMissing := func(write history.Op) bool { return !l.shows(op, write) }
		switch {
		case op.Outcome == history.OK && op.WasReadOnly() && !slices.ContainsFunc(wanted, isMissing):
			return &op
		case op.Outcome != history.Failed && !op.WasReadOnly() && op.In.Value == named.In.Value:
			return nil // later reads may show this write instead
		}
	}
	return nil
}

// inferArrival is like [lossFinder.findArrival], for lost writes that no single read shows. It returns the operation of
// l.Later by which they may have survived all the same, or nil.
func (l *lossFinder) inferArrival(named history.Op, lost []history.Op) *history.Op {
	switch {
	case l.isSum():
		return l.findAgreeingRead(named, l.Later)

	case replacesValue(named):
		// Once the register is overwritten, any read agrees with its earlier writes.
		later := l.Later
		if i := slices.IndexFunc(later, mayHaveUpdated); i >= 0 {
			later = later[:i]
		}
		return l.findAgreeingRead(named, later)

	default:
		return l.findElements(append([]history.Op{named}, lost...))
	}
}

// findElements returns the operation of l.Later by which the elements of all the writes have been found, or nil. A log or
// a queue returns them over several operations.
func (l *lossFinder) findElements(writes []history.Op) *history.Op {
	for _, op := range l.Later {
		isRepeated := func(write history.Op) bool { return op.In.F == write.In.F && op.In.Value == write.In.Value }
		if mayHaveUpdated(op) && slices.ContainsFunc(writes, isRepeated) {
			return nil // later reads may show this update instead
		}
		if op.Outcome != history.OK {
			continue
		}

		writes = slices.DeleteFunc(writes, func(write history.Op) bool { return l.shows(op, write) })
		if len(writes) == 0 {
			return &op
		}
	}
	return nil
}

// findAgreeingRead returns the first read among the later operations that needs no loss of write to explain it, or nil.
// The read need not show write itself: it may return a sum, or the value of a subsequent write that timed out.
func (l *lossFinder) findAgreeingRead(write history.Op, later []history.Op) *history.Op {
	extended := *l
	extended.history.Ops = appendShifted(l.history.Ops, later)
	extended.setOptionalWrites(nil)

	for i, op := range extended.history.Ops[len(l.history.Ops):] {
		isUnchanged := op.Out.Value == l.finalRead.Out.Value
		isRead := op.Outcome == history.OK && op.WasReadOnly() && op.In.F != history.Watch
		if isRead && !isUnchanged && extended.agrees(op, write) {
			return &later[i]
		}
	}
	return nil
}

// agrees reports whether read is certainly consistent with write. The caller must have made the right writes optional.
func (l *lossFinder) agrees(read, write history.Op) bool {
	if l.ignoresModel() {
		return !l.lacks(read)(write)
	}
	return l.isLegal(read)
}

// appendShifted returns ops, followed by the operations of a later history. Those get new IDs and positions.
func appendShifted(ops, later []history.Op) []history.Op {
	nextID, nextPosition := 0, 0
	for _, op := range ops {
		nextID, nextPosition = max(nextID, op.ID+1), max(nextPosition, op.Invoke+1)
		if op.Complete != history.Never {
			nextPosition = max(nextPosition, op.Complete+1)
		}
	}

	all := slices.Clone(ops)
	for i, op := range later {
		op.ID = nextID + i
		op.Invoke, op.Complete = op.Invoke+nextPosition, history.Shift(op.Complete, nextPosition)
		all = append(all, op)
	}
	return all
}

func mayHaveUpdated(op history.Op) bool {
	return op.Outcome != history.Failed && !op.In.ReadOnly() && !op.WasReadOnly()
}

// isArrivalInDoubt reports whether l.arrival found another value in the register than that of write. That value may have
// replaced the write's. But the store may as well have lost the write, and kept a concurrent or a later one.
func (l *lossFinder) isArrivalInDoubt(write history.Op) bool {
	return !l.isSum() && replacesValue(write) && !l.shows(*l.arrival, write)
}

// describeArrival returns a sentence about l.arrival.
func (l *lossFinder) describeArrival(g gap) string {
	op := *l.arrival
	subject := fmt.Sprintf("After the final reads, a %s%s%s", op.In.F.Noun(), op.On(), g.at(op.Start))
	switch {
	case l.isSum():
		return fmt.Sprintf("%s agreed with it: %s.", subject, describeResult(op))
	case l.isArrivalInDoubt(g.write):
		return fmt.Sprintf("%s showed that they had been stale: %s.", subject, describeResult(op))
	default:
		return subject + " did find it."
	}
}
