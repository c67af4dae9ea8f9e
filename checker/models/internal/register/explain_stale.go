package register

import (
	"fmt"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file holds the patterns of [Explain] in which a register goes back to an older value or revision. A
// witness is an operation that shows a read to be stale. It stored or observed some other value before the read began.

// explainOldRevision describes two operations whose revisions went backwards: the first ended before the second
// began, yet the second got the lower revision.
func (e explanation) explainOldRevision() *prose.Narrative {
	for _, late := range e.essential {
		for _, early := range e.essential {
			newer, known := inspect.ValueAfter(early)
			older, knownToo := inspect.ValueAfter(late)
			// Deleting an absent key may return any revision, so a delete's revision is weak evidence. Skip a pair
			// that includes a delete, unless the violation consists of that pair alone.
			hasDelete := early.In.F == history.Delete || late.In.F == history.Delete
			if hasDelete && len(e.essential) > 2 {
				continue
			}
			wentBack := late.Out.Revision != 0 && early.Out.Revision > late.Out.Revision && inspect.Precedes(early, late)
			if !known || !knownToo || !wentBack {
				continue
			}
			lapse, at := textfmt.RelativeTime(late.Start-early.End, "before"), fmt.Sprintf(" at revision %d",
				early.Out.Revision)
			if _, stored := inspect.StoredValue(late); stored {
				return prose.Tell(fmt.Sprintf("%s got revision %d, but %s %s the %s began",
					late.Request(), late.Out.Revision, e.describeWitness(early, newer, at), lapse, late.In.F.Noun()),
					"each change of a key has to get a greater revision than all before").About(early, late)
			}
			// If the timing alone shows that the older value had been overwritten, describe an ordinary stale read.
			// That is easier to follow than an argument about revisions.
			if e.replacedInRealTime(older, early) {
				return e.describeOverwrite(late, older, early, nil)
			}

			// The value may have been written last, with too low a revision, so it is not called overwritten.
			return prose.Tell(fmt.Sprintf("%s, of revision %d, although %s %s the %s began",
				prose.DescribeObservation(late, older), late.Out.Revision, e.describeWitness(early, newer, at), lapse,
				late.In.F.Noun())).About(early, late)
		}
	}
	return nil
}

// replacedInRealTime reports whether the timing of the operations alone proves that the value "old" was overwritten
// by the value that newerOp wrote or read. Here it proves that 2 overwrote 1:
//
//	write 1   |--|          the only write of the old value
//	write 2         |--|    every write of 2 begins after that
//	read = 2          |--|  newerOp
func (e explanation) replacedInRealTime(old history.Value, newerOp history.Op) bool {
	newer, _ := inspect.ValueAfter(newerOp)
	if newer == old || !e.hasSingleOrigin(old) {
		return false
	}
	return old == history.Absent || slices.ContainsFunc(e.ops, func(op history.Op) bool {
		v, known := inspect.ValueAfter(op)
		return known && v == old && e.wasStoredAfter(newerOp, op)
	})
}

// explainStaleRead describes an operation that observed a value which had already been overwritten. The
// pattern is:
//
//	read = 1   |--|               optional: shows that 1 is older than 2
//	write 2          |--|         the witness: writes or reads another value
//	read = 1               |--|   the stale operation
func (e explanation) explainStaleRead() *prose.Narrative {
	for _, late := range slices.Backward(e.essential) {
		found, ok := inspect.ObservedValue(late)
		if !ok {
			continue
		}
		var witness *history.Op
		var before []history.Op
		for i, op := range e.essential {
			v, known := inspect.ValueAfter(op)
			switch {
			case op.ID == late.ID:
			case known && v == found:
				before = append(before, op)
			case known && inspect.Precedes(op, late) && witness == nil:
				witness = &e.essential[i]
			default:
				witness, before = nil, e.essential // the proof does not fit this pattern
			}
		}
		switch {
		case witness == nil || len(before) > 1:
		case len(before) == 1 && !e.wasStoredAfter(*witness, before[0]):
		case len(before) == 0 && !e.isCertainlyNewer(*witness, found):
			return e.explainDisagreement(*witness, late, found)
		case len(before) == 0 && e.mayShowLateSwap(late, *witness):
			return e.describeLateSwap(late, found, *witness)
		case len(before) == 0 && !e.mayPrecede(found, *witness): // then the witness has not overwritten it
		default:
			return e.describeOverwrite(late, found, *witness, before)
		}
	}
	return nil
}

// mayPrecede reports whether the register can have held v before op ended.
func (e explanation) mayPrecede(v history.Value, op history.Op) bool {
	return v == history.Absent || slices.ContainsFunc(e.storers(v), func(storer *history.Op) bool {
		return !inspect.Precedes(op, *storer)
	})
}

// mayShowLateSwap reports whether observer found the value of a compare-and-set that may have run after write. The
// compare-and-set may then be at fault, and not the observer:
//
//	write 2      |--|
//	cas 1 → 3     |----|
//	read = 3          |--|
func (e explanation) mayShowLateSwap(observer, write history.Op) bool {
	swap := e.sourceOf(observer)
	if swap.In.F != history.CAS || swap.ID == observer.ID || !write.Changed() || write.In.Expect == swap.In.Value {
		return false
	}
	return swap.Invoke > write.Invoke || inspect.IsAcked(swap) && !inspect.Precedes(swap, write)
}

// describeLateSwap describes the pattern of [explanation.mayShowLateSwap].
func (e explanation) describeLateSwap(observer history.Op, found history.Value, write history.Op) *prose.Narrative {
	swap := e.sourceOf(observer)
	unexpected := "did not hold " + swap.In.Expect.String()
	if swap.In.Expect == history.Absent {
		unexpected = "was not empty"
	}
	return prose.Tell(
		fmt.Sprintf("%s, although %s had been acknowledged, and %s cannot have succeeded after that",
			prose.DescribeObservation(observer, found), write.Request(), swap.Request()),
		fmt.Sprintf("either %s was stored when the register %s, or %s got an outdated result",
			swap.In.Value, unexpected, observer.ClientName()),
	).About(observer, write, swap)
}

// wasStoredAfter reports whether the first operation's value is certainly newer than the second operation's.
// For example, 2 is newer than 1 in both of these cases:
//
//   - Every write of 2 began after a read of 1 had ended.
//   - A compare-and-set changed 1 to 2, and 1 was written only once.
func (e explanation) wasStoredAfter(witness, other history.Op) bool {
	v, _ := inspect.ValueAfter(witness)
	if was, _ := inspect.ValueAfter(other); witness.Out.Swapped && witness.In.Expect == was && e.hasSingleOrigin(was) {
		return true
	}
	for _, op := range e.ops {
		if stored, ok := inspect.StoredValue(op); ok && stored == v && !inspect.Precedes(other, op) {
			return false
		}
	}
	return v != history.Absent
}

// isCertainlyNewer reports whether the value that newerOp wrote or read is certainly newer than the value
// "old". Only then may an explanation say that "old" had been overwritten. It assumes that some operation
// observed "old" after newerOp had ended.
func (e explanation) isCertainlyNewer(newerOp history.Op, old history.Value) bool {
	// There are two easy cases. If newerOp is a write, its value replaced whatever was there, so it counts as
	// newer. If "old" is Absent, the register's initial state, then every value is newer.
	if _, stored := inspect.StoredValue(newerOp); stored || old == history.Absent {
		return true
	}
	// newerOp is a read. The value that it returned is certainly newer than "old" only if that value was written
	// after every write of "old", so check each of those writes.
	for _, op := range e.ops {
		if v, ok := inspect.StoredValue(op); ok && v == old && !e.wasStoredAfter(newerOp, op) {
			return false
		}
	}
	return true
}

// explainDisagreement describes two reads that differ although nothing was written in between. For example,
// writes of 1 and 2 both end, then one read returns 1, and the next read returns 2. One of the reads is
// stale, and the history does not show which.
func (e explanation) explainDisagreement(early, late history.Op, found history.Value) *prose.Narrative {
	first, _ := inspect.ValueAfter(early)
	return prose.Tell(
		fmt.Sprintf("%s, but %s, %s; neither was stored in between",
			prose.DescribeObservation(late, found), prose.DescribeResult(early, first),
			textfmt.RelativeTime(late.Start-early.End, "before")),
		"both had to find the same value, so one of them was out of date; the history does not show which",
	)
}

// describeWitness returns a clause that says how op stored or observed v. To mention a revision, pass a
// phrase such as " at revision 7" as the last argument. Otherwise pass "".
func (e explanation) describeWitness(op history.Op, v history.Value, at string) string {
	switch _, stored := inspect.StoredValue(op); {
	case stored && at == "":
		return op.Request() + " was acknowledged"
	case stored:
		return op.Request() + " was acknowledged" + at + ","
	case op.In.F == history.Read:
		return fmt.Sprintf("%s had returned %s already%s,", op.Request(), v, at)
	default:
		return fmt.Sprintf("%s had been refused because it found %s%s,", op.Request(), v, at)
	}
}

// describeOverwrite returns the sentences that explain a stale read: staleOp observed oldValue, although newerOp
// had already written or read a newer value.
//
// ageEvidence is optional. It may hold one operation, which shows that oldValue is indeed the older of the two
// values.
func (e explanation) describeOverwrite(
	staleOp history.Op, oldValue history.Value, newerOp history.Op, ageEvidence []history.Op,
) *prose.Narrative {
	newer, _ := inspect.ValueAfter(newerOp)
	was := ", which had been overwritten: "
	if oldValue == history.Absent {
		was = " although a value had been stored: "
	}
	verb := "return"
	if staleOp.In.F == history.CAS {
		verb = "find"
	}
	wanted := fmt.Sprintf("%s %s or something newer", verb, newer)
	if newer == history.Absent {
		wanted = "find the key empty, or " + verb + " something newer"
	}
	because := "a"
	if len(ageEvidence) > 0 && oldValue != history.Absent && e.hasSingleOrigin(oldValue) {
		because = fmt.Sprintf("%s, stored only once by then, had been there before: %s; so a",
			oldValue, e.describePresence(ageEvidence[0], oldValue))
	}
	return prose.Tell(
		fmt.Sprintf("%s%s%s %s the %s began",
			prose.DescribeObservation(staleOp, oldValue), was, e.describeWitness(newerOp, newer, ""),
			textfmt.RelativeTime(staleOp.Start-newerOp.End, "before"), staleOp.In.F.Noun()),
		fmt.Sprintf("%s linearizable %s had to %s", because, staleOp.In.F.Noun(), wanted),
	).About(staleOp, newerOp)
}

// describePresence returns a clause that cites op as evidence that the register held v. The clause is op's
// request, followed by "had been acknowledged", "had returned it" or "had been refused because it found v".
func (e explanation) describePresence(op history.Op, v history.Value) string {
	switch _, stored := inspect.StoredValue(op); {
	case stored:
		return op.Request() + " had been acknowledged"
	case op.In.F == history.Read:
		return fmt.Sprintf("%s had returned it", op.Request())
	default:
		return fmt.Sprintf("%s had been refused because it found %s", op.Request(), v)
	}
}

// explainReappearance describes a value that was stored only once, yet came back after it had been replaced. For
// example, three successive reads return 1, 2 and 1. The history does not show which of them was stale, so the
// explanation names all three.
func (e explanation) explainReappearance() *prose.Narrative {
	if len(e.essential) != 3 {
		return nil
	}
	if !inspect.Precedes(e.essential[0], e.essential[1]) || !inspect.Precedes(e.essential[1], e.essential[2]) {
		return nil
	}
	var found [3]history.Value
	var who [3]string
	for i, op := range e.essential {
		v, ok := inspect.ValueAfter(op)
		if !ok {
			return nil
		}
		found[i], who[i] = v, op.Request()
	}
	if found[0] != found[2] || found[0] == found[1] || !e.hasSingleOrigin(found[0]) {
		return nil
	}

	// Name the update, because a common cause is that the store has applied it twice.
	rule := "no operation had deleted the key, so it cannot be empty again"
	if found[0] != history.Absent {
		rule = fmt.Sprintf("only %s had stored it, so it cannot have come back", e.storers(found[0])[0].Request())
	}

	// The request of a refused compare-and-set does not show the value that it found.
	course := fmt.Sprintf("%s was there, then %s, and then %s again, as %s show one after the other",
		found[0], found[1], found[2], textfmt.Enumerate(who[:]))
	for i, op := range e.essential {
		if inspect.IsRefusedCAS(&op) {
			course += fmt.Sprintf("; %s was refused because it found %s", who[i], found[i])
		}
	}
	return prose.Tell(course, rule)
}
