package durability

import (
	"slices"
	"sort"

	"senkei/checker/observed"
	"senkei/history"
)

// This file chooses the write that an explanation names, once the final read is known to be illegal. It also
// keeps a write that is still there from being called lost.
//
// The proof stops at the first write that the final read contradicts. That write makes a poor explanation. If 1 and
// then 8 are written, and the final read finds nothing, the reader expects to hear of the 8: the 1 had been overwritten.

// confirmLost returns the lost writes, without any that the final read shows.
func (l *lossFinder) confirmLost() []history.Op {
	// Say that 1 is written, then 2, and the final read finds 1. If the write of 2 is too recent to be in l.acked, the
	// search blames the write of 1, because the read is legal if that write takes effect last. So search again, with
	// the recent writes as suspects too.
	endedBeforeRead := func(op history.Op) bool { return op.Complete < l.finalRead.Invoke }
	mayBeMisled := replacesValue(l.lost[0]) && !l.excusesRecent && slices.ContainsFunc(l.recent, endedBeforeRead)
	if mayBeMisled {
		for _, op := range l.recent {
			if endedBeforeRead(op) {
				l.acked = append(l.acked, op)
			}
		}
		slices.SortFunc(l.acked, byCompletion)
		l.recent = slices.DeleteFunc(l.recent, endedBeforeRead)

		proved := l.lost
		l.lost, l.excusesRecent = nil, true
		l.identifyLost()
		if l.doubt {
			l.lost = proved
		}
	}

	// An element in the wrong place makes a read illegal, but it is not lost.
	return slices.DeleteFunc(slices.Clone(l.lost), func(write history.Op) bool { return l.shows(l.finalRead, write) })
}

// deliversAll reports whether the object is a queue or a stack that may have handed out every acknowledged element. Its
// operations can then conflict only in other ways, as when a dequeue finds nothing while an element is waiting.
func (l *lossFinder) deliversAll() bool {
	delivered := map[history.Value]bool{}
	unanswered := 0 // takes that may each have removed an element
	for _, op := range l.history.Ops {
		if op.Outcome == history.OK {
			for _, v := range observed.Found(&op) {
				delivered[v] = true
			}
		} else if op.Outcome == history.Unknown && (op.In.F == history.Dequeue || op.In.F == history.Pop) {
			unanswered++
		}
	}

	missing := 0
	for _, op := range slices.Concat(l.acked, l.recent) {
		if op.In.F != history.Enqueue && op.In.F != history.Push {
			return false
		}
		if !delivered[op.In.Value] && op.Complete < l.finalRead.Invoke {
			missing++
		}
	}
	return missing <= unanswered
}

// lastLost returns the last write that is as certainly lost as lost[0]. isPartial says that more writes may be lost than
// those in lost.
func (l *lossFinder) lastLost(lost []history.Op, isPartial bool) history.Op {
	qualifies := func(write history.Op) bool { return l.isAsCertain(write, lost[0]) }
	if isPartial {
		if write, ok := l.searchLastLost(qualifies); ok {
			return write
		}
	}

	for _, write := range slices.Backward(lost[1:]) {
		if qualifies(write) {
			return write
		}
	}
	return lost[0]
}

// searchLastLost looks for the last lost write among those that identifyLost did not reach. It makes them mandatory from
// the end, until the final read becomes illegal.
func (l *lossFinder) searchLastLost(qualifies func(history.Op) bool) (history.Op, bool) {
	reached := l.lost[len(l.lost)-1].Complete
	optional := slices.Clone(l.lost)
	var suspects []history.Op
	for _, op := range l.acked {
		switch {
		case op.Complete <= reached:
		case qualifies(op):
			suspects = append(suspects, op)
		default:
			optional = append(optional, op)
		}
	}

	l.doubt = false
	firstKept := sort.Search(len(suspects), func(n int) bool {
		l.setOptionalWrites(slices.Concat(optional, suspects[:n]))
		return l.isLegal(l.finalRead)
	})
	if l.doubt || firstKept == 0 {
		return history.Op{}, false
	}
	return suspects[firstKept-1], true
}

// isAsCertain reports whether the verdict on the lost write "first" also holds for write, given that the final read
// lacks it. A later write may not have had the time to reach every node, or another node may have it.
func (l *lossFinder) isAsCertain(write, first history.Op) bool {
	return len(l.unaskedNodes(write)) <= len(l.unaskedNodes(first)) && !l.isStillShown(write)
}

// isStillShown reports whether the last read of any replica shows write.
func (l *lossFinder) isStillShown(write history.Op) bool {
	showsWrite := func(read history.Op) bool { return l.shows(read, write) }
	return showsWrite(l.finalRead) || slices.ContainsFunc(l.otherReads, showsWrite)
}

// isKept reports whether a replica's last read, or a later page of it, shows an element. That read may be illegal for
// another reason, such as an element that is repeated or out of place.
func (l *lossFinder) isKept(write history.Op) bool {
	if replacesValue(write) {
		return false
	}
	lastReads := append(slices.Clone(l.otherReads), l.finalRead)
	return slices.ContainsFunc(l.history.Ops, func(op history.Op) bool {
		isLast := func(read history.Op) bool { return read.Node == op.Node && read.Invoke <= op.Invoke }
		return op.WasReadOnly() && op.Invoke > write.Complete && slices.ContainsFunc(lastReads, isLast) && l.shows(op, write)
	})
}

// findShownGap returns the gap that the explanation shows: that of write, or of another write that replaced it.
// lost lists the known lost writes.
func (l *lossFinder) findShownGap(write history.Op, lost []history.Op) gap {
	// In a collection or a sum, each earlier loss would make a read illegal too.
	var excused []history.Op
	if !replacesValue(write) && write.ID != lost[0].ID {
		excused = slices.DeleteFunc(slices.Concat(l.acked, l.recent), func(op history.Op) bool {
			return op.ID == write.ID || op.Complete < lost[0].Complete
		})
	}
	g := l.findGap(write, excused)

	// The last legal read of a register may show a write that was concurrent, or too recent for the proof. That one is
	// lost, and write was properly overwritten.
	if replacesValue(write) && g.wasSeen() && !l.shows(g.seen, write) {
		suspects := slices.Concat(l.acked, l.recent)
		if l.ignoresModel() {
			suspects = lost
		}
		for _, op := range suspects {
			isInGap := op.Complete > write.Invoke && op.Invoke < g.seen.Complete && op.Complete < l.finalRead.Invoke
			if isInGap && l.shows(g.seen, op) && !l.isStillShown(op) {
				g.write = op
			}
		}
	}
	return l.alignWithResults(g)
}

// alignWithResults makes g agree with what its reads returned. findGap only asks whether a read is legal. But a legal
// poll may not reach the write's offset, an illegal read may hold the write and be wrong otherwise, and a bisection may
// skip a read that still shows the write. l.optional must be as findGap left it.
func (l *lossFinder) alignWithResults(g gap) gap {
	if l.isSum() {
		if g.missed.Invoke < g.seen.Complete { // of two reads that overlap, neither is the later
			g.seen = g.write
		}
		return g
	}
	reads := l.readsAfter(g.write)
	if !replacesValue(g.write) || !l.shows(g.seen, g.write) {
		g.seen = g.write
	}
	for _, read := range reads {
		if read.Invoke >= g.seen.Invoke && read.Complete < l.finalRead.Invoke && l.shows(read, g.write) {
			g.seen = read
		}
	}

	followsSeen := func(read history.Op) bool {
		return read.Invoke > max(g.seen.Complete, g.write.Complete) && !l.shows(read, g.write)
	}
	if followsSeen(g.missed) {
		return g
	}
	reads = slices.DeleteFunc(reads, func(read history.Op) bool { return !followsSeen(read) })
	g.missed = l.finalRead
	for _, read := range reads[:min(len(reads), staleChecksMax)] {
		if l.misses(read, g.write) {
			g.missed = read
			break
		}
	}
	if g.missed.Invoke < g.seen.Complete {
		g.seen = g.write
	}
	return g
}

// shows reports whether the result of read holds the value of write. A sum shows none of its parts.
func (l *lossFinder) shows(read, write history.Op) bool {
	switch {
	case l.isSum():
		return false
	case replacesValue(write):
		return read.Out.Value == write.In.Value
	default:
		return slices.Contains(observed.Found(&read), write.In.Value)
	}
}

// replacesValue reports whether op is a write to a register, which hides all earlier writes.
func replacesValue(op history.Op) bool {
	return op.In.F == history.Write || op.In.F == history.CAS || op.In.F == history.Delete
}

func byCompletion(a, b history.Op) int { return a.Complete - b.Complete }
