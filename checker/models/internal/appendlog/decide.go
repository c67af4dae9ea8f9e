package appendlog

import (
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Decide checks the history of a log, provided that no entry was appended twice. It takes O(n log n) time, plus
// time linear in the size of the polls' results. It may leave the history undecided if no result reveals the offset
// of some acknowledged append.
//
// The offsets in the results dictate the order of any linearization, so Decide only has to check that order against
// real time. Here the poll found nothing at offset 0, so it must take effect before the append. That is impossible,
// because the poll began after the append had ended:
//
//	append "a" = 0   |--|
//	poll(0) = []           |--|
//
// A violation comes with a subset of ops as proof. The subset omits only operations whose absence cannot make a
// legal history look illegal:
//
//   - Polls, because they change nothing.
//   - Appends at higher offsets. If the proof goes up to offset 4, it can omit the append at offset 5.
//   - Appends that began after all operations in the proof had ended.
func Decide(ops []history.Op) (model.Decision, bool) {
	l := newLogOffsets(ops)
	if l == nil {
		return model.Decision{}, false
	}
	if violation := l.recordAllOffsets(); violation != nil {
		return *violation, true
	}
	l.fillHoles()
	ranked, complete := l.ranks()
	if _, late, found := decision.FindInversion(ranked); found {
		early := decision.CheapestInversion(ranked, late, func(r decision.RankedOp) int {
			if ops[r.Position].In.F == history.Append && !l.isRevealed(r.Position) {
				return decision.AnyRank - 1 // last resort: the proof would have to be the whole history
			}
			return r.MinRank
		})
		return l.refute(early.Position, late.Position), true
	}
	// No violation was found. That proves the history legal only if the check covered every constraint. It may have
	// missed some if an append succeeded but its offset is unknown. In that case, leave the history undecided.
	return model.Decision{Legal: true}, complete && !l.ambiguous
}

// Order returns a linearization in which the appends are sorted by offset; see [Decide]. An indeterminate
// append is included if a poll showed its entry, or if it is needed to fill an offset whose entry nobody saw.
func Order(ops []history.Op) []int {
	l := newLogOffsets(ops)
	l.recordAllOffsets()
	l.fillHoles()
	ranked, _ := l.ranks()
	return decision.Linearize(ranked)
}

// logOffsets holds the offsets of entries, as inferred from the results.
type logOffsets struct {
	ops      []history.Op
	appends  map[history.Value]int // by entry: the position of its append
	entries  []history.Value       // by offset; Absent if unknown
	witness  []int                 // by offset: the position of the operation that revealed the entry
	offsetOf []int                 // by position: the append's offset, or noIndex
	filled   []bool                // by position: whether fillHoles assigned the append's offset
	length   int                   // one more than the highest known offset
	// ackedWithoutOffset counts the acknowledged appends whose offsets no result reveals. fillHoles sets it.
	ackedWithoutOffset int
	// ambiguous is set if some of the acknowledged appends with unknown offsets might belong in a gap between
	// the known offsets, and not at the end of the log. Their place in the order is then unknown.
	ambiguous bool
}

// noIndex marks a missing position or index.
const noIndex = -1

// newLogOffsets indexes the appends in ops. It returns nil if [Decide] cannot handle the history, for
// example because an entry was appended twice.
func newLogOffsets(ops []history.Op) *logOffsets {
	l := &logOffsets{
		ops:      ops,
		appends:  make(map[history.Value]int, inspect.CountFunc(ops, history.Append)),
		filled:   make([]bool, len(ops)),
		offsetOf: make([]int, len(ops)),
	}
	for i, op := range ops {
		l.offsetOf[i] = noIndex
		if op.In.F == history.Poll && inspect.IsAcked(op) && !inspect.IsListOrAbsent(op.Out.Value) {
			return nil
		}
		if op.Outcome == history.Failed || op.In.F == history.Poll {
			continue
		}
		if _, again := l.appends[op.In.Value]; again || op.In.F != history.Append {
			return nil
		}
		l.appends[op.In.Value] = i
	}
	l.entries = make([]history.Value, len(l.appends))
	l.witness = make([]int, len(l.appends))
	return l
}

// recordAllOffsets records the offsets in all results, and returns the first violation among them. Appends come first,
// because they state their offsets, whereas a poll only implies those of its entries.
func (l *logOffsets) recordAllOffsets() *model.Decision {
	for _, f := range []history.Func{history.Append, history.Poll} {
		for i, op := range l.ops {
			if op.In.F != f || !inspect.IsAcked(op) {
				continue
			}
			if violation := l.recordOffsets(i, op); violation != nil {
				return violation
			}
		}
	}
	return nil
}

// recordOffsets records the log offsets that appear in op's result. It returns a violation if they contradict what
// is already known. op must be acknowledged, and i is its position in the history.
func (l *logOffsets) recordOffsets(i int, op history.Op) *model.Decision {
	if op.In.F == history.Append {
		if op.Out.Value == history.Absent {
			return nil
		}
		offset, ok := inspect.ParseInt(op.Out.Value, math.MaxInt64)
		if !ok || offset < 0 {
			return blame(decision.Violationf(l.completeProof([]int{i}), "an append was given offset %s", op.Out.Value), i)
		}
		return l.place(i, offset, op.In.Value)
	}
	offset, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
	for v := range op.Out.Value.Elements() {
		if violation := l.place(i, offset, v); violation != nil {
			return violation
		}
		offset++
	}
	return nil
}

// place records that ops[i] showed the entry v at offset. It returns a violation if that contradicts what is
// already known.
func (l *logOffsets) place(i int, offset int64, v history.Value) *model.Decision {
	if offset < int64(len(l.entries)) && l.entries[offset] == v && v != history.Absent {
		return nil
	}
	by, appended := l.appends[v]
	switch {
	case !appended:
		return blame(decision.Violationf(l.completeProof([]int{i}),
			"a poll returned %s, which nobody had appended there", v), i)
	case offset >= int64(len(l.entries)):
		return blame(decision.Violationf(nil, "%s is said to be at offset %d, but only %s can have been appended",
			v, offset, textfmt.Count(len(l.entries), "entry")), i)
	case l.isSkipped(i, int(offset), by):
		return blame(decision.Violationf(l.completeProof([]int{i, l.witness[offset], by}),
			"a poll skipped %s, whose append was acknowledged, and returned %s instead", l.entries[offset], v), i, l.witness[offset])
	case l.offsetOf[by] != noIndex:
		return blame(decision.Violationf(l.completeProof([]int{i, l.witness[l.offsetOf[by]], by}),
			"%s is said to be at offset %d and at offset %d", v, l.offsetOf[by], offset), i, l.witness[l.offsetOf[by]])
	case l.entries[offset] != history.Absent:
		return blame(decision.Violationf(l.completeProof([]int{i, l.witness[offset]}),
			"offset %d was seen with two entries, %s and %s", offset, l.entries[offset], v), i, l.witness[offset])
	default:
		l.entries[offset], l.witness[offset], l.offsetOf[by] = v, i, int(offset)
		l.length = max(l.length, int(offset)+1)
		return nil
	}
}

// blame returns d with the operations at the given positions as its essential ones. A search would not find them in a
// long log, because the proof also holds all appends at lower offsets.
func blame(d model.Decision, positions ...int) *model.Decision {
	slices.Sort(positions)
	d.Essential = slices.Compact(positions)
	return &d
}

// isSkipped reports whether ops[i] is a poll that lacks the entry which an append put at offset. In its place, the
// poll returned the entry of the append ops[by], which is not known to come earlier.
func (l *logOffsets) isSkipped(i, offset, by int) bool {
	isAppended := l.entries[offset] != history.Absent && l.ops[l.witness[offset]].In.F == history.Append
	mayComeLater := l.offsetOf[by] == noIndex || l.offsetOf[by] > offset
	return l.ops[i].In.F == history.Poll && isAppended && mayComeLater &&
		!slices.Contains(slices.Collect(l.ops[i].Out.Value.Elements()), l.entries[offset])
}

// fillHoles assigns appends to the gaps between the known offsets. If entries were seen at offsets 0 and 2, for
// example, some append must have written offset 1.
//
// It fills such holes with appends of unknown outcome. But if an acknowledged append also lacks an offset, that
// append might be the one that belongs in a hole. fillHoles then leaves the holes open, and sets l.ambiguous.
func (l *logOffsets) fillHoles() {
	indeterminate, acked := l.appendsWithoutOffset()
	holes := l.holes()
	l.ackedWithoutOffset = len(acked)
	l.ambiguous = len(acked) > 0 && len(holes) > 0
	if l.ambiguous {
		return
	}
	// Appends of unknown outcome must have written the offsets that nobody saw. Give the lowest of those offsets to
	// the append that began first, and so on. This is the best assignment. Such an append can take effect
	// arbitrarily late, so the only risk is that it began too late for its offset, and low offsets are needed
	// soonest.
	for k, offset := range holes { // there are enough appends, because l.length <= len(l.appends)
		l.filled[indeterminate[k]], l.offsetOf[indeterminate[k]] = true, offset
	}
}

// appendsWithoutOffset returns the positions of the appends whose offsets are unknown, split by their
// outcome. Both results are sorted by Invoke.
func (l *logOffsets) appendsWithoutOffset() (indeterminate, acked []int) {
	for i, op := range l.ops {
		switch {
		case op.In.F != history.Append || op.Outcome == history.Failed || l.offsetOf[i] != noIndex:
		case inspect.IsAcked(op):
			acked = append(acked, i)
		default:
			indeterminate = append(indeterminate, i)
		}
	}
	return indeterminate, acked
}

// holes returns the gaps between the known offsets. If results show only offsets 0 and 3, it
// returns [1, 2].
func (l *logOffsets) holes() []int {
	var holes []int
	for offset, v := range l.entries[:l.length] {
		if v == history.Absent {
			holes = append(holes, offset)
		}
	}
	return holes
}

// ranks numbers the operations on a log in the order that the entries' offsets require. Lower numbers (ranks) must
// take effect first. The append at offset n gets rank 2n+1, so that a poll can fit between any two appends. Call
// fillHoles first, to assign appends to the offsets that nobody saw.
//
// complete is false if the ranks allow some orders that the results rule out. The ranks can then still reveal a
// violation, but cannot prove the history legal.
func (l *logOffsets) ranks() (ranked []decision.RankedOp, complete bool) {
	complete, ranked = true, make([]decision.RankedOp, 0, len(l.ops))
	for i, op := range l.ops {
		r := decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: inspect.Deadline(op), MaxRank: decision.AnyRank}
		switch {
		case op.Outcome == history.Failed:
			continue
		case op.In.F == history.Append && l.offsetOf[i] != noIndex:
			r.MinRank = 2*l.offsetOf[i] + 1
			r.MaxRank = r.MinRank
		case !inspect.IsAcked(op), op.In.F == history.Append && l.ambiguous:
			continue
		case op.In.F == history.Append:
			// Acknowledged appends whose offsets are unknown go at the end of the log, in any order.
			r.MinRank = 2*l.length + 1
		default:
			offset, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
			end := offset
			for range op.Out.Value.Elements() {
				end++
			}
			switch {
			case end > offset:
				// The poll must follow the append of the last entry that it returned.
				r.MinRank = int(2 * end)
			case offset <= int64(l.length):
				// The poll returned nothing, so it must precede the append at the offset that it asked for.
				r.MaxRank = int(2 * offset)
			default:
				// This poll returned nothing, and asked for an offset beyond all known entries. If the log never
				// reached that offset, the poll can go anywhere in the order.
				//
				// But the log may have reached it, through appends whose offsets are unknown. Say that two such
				// appends took offsets 5 and 6, and poll(6) was empty. The poll must precede one of the two, and we
				// do not know which. That constraint goes unchecked, so clear complete.
				complete = complete && offset >= int64(l.length+l.ackedWithoutOffset)
			}
		}
		ranked = append(ranked, r)
	}
	return ranked, complete
}

// refute returns the violation for two operations that are out of order: ops[early] ended before ops[late] began,
// yet their offsets in the log require the opposite order.
func (l *logOffsets) refute(early, late int) model.Decision {
	proof := []int{early, late}
	for _, i := range []int{early, late} {
		if l.ops[i].In.F != history.Append {
			continue
		}
		if !l.isRevealed(i) {
			proof = nil // the append's offset was inferred, so the proof needs the whole history
			break
		}
		if _, reveals := highestOffset(l.ops[i]); !reveals {
			proof = append(proof, l.witness[l.offsetOf[i]])
		}
	}

	why := describeLogInversion(l.ops[early], l.ops[late])
	if proof == nil {
		return decision.Violationf(nil, "%s", why)
	}

	d := decision.Violationf(l.completeProof(proof), "%s", why)
	hasNoResult := func(i int) bool { return !inspect.IsAcked(l.ops[i]) || model.IsStep(l.ops[i]) }
	return *blame(d, slices.DeleteFunc(proof, hasNoResult)...)
}

// describeLogInversion says why x cannot have ended before y began.
func describeLogInversion(x, y history.Op) string {
	been, appended := "had been", "had been appended"
	if model.IsStep(x) {
		been, appended = "was there", "was"
	}
	switch {
	case x.In.F == history.Append && y.In.F == history.Append:
		return fmt.Sprintf("%s was appended after %s %s, but is before it in the log",
			y.In.Value, x.In.Value, been)
	case y.In.F == history.Append:
		return fmt.Sprintf(
			"a poll returned entries up to the offset of %s, or beyond, before the append of that began", y.In.Value)
	case x.In.F == history.Append:
		return fmt.Sprintf("a poll from offset %s returned nothing, but %s %s there or beyond",
			y.In.Value, x.In.Value, appended)
	default:
		return fmt.Sprintf("a poll from offset %s returned nothing, but another one had returned what was there",
			y.In.Value)
	}
}

// isRevealed reports whether the offset of the append l.ops[i] is known from some operation's result. It
// returns false if the offset is unknown, or was only guessed by fillHoles.
func (l *logOffsets) isRevealed(i int) bool { return l.offsetOf[i] != noIndex && !l.filled[i] }

// highestOffset returns the highest offset that op's result reveals, if any.
func highestOffset(op history.Op) (offset int64, reveals bool) {
	if !inspect.IsAcked(op) {
		return 0, false
	}
	if op.In.F == history.Append {
		return inspect.ParseInt(op.Out.Value, math.MaxInt64)
	}
	offset, _ = inspect.ParseInt(op.In.Value, math.MaxInt64)
	offset--
	for range op.Out.Value.Elements() {
		offset, reveals = offset+1, true
	}
	return offset, reveals
}

// completeProof turns a few operations that contradict each other into a self-contained counterexample. It takes
// and returns positions in the history.
//
// Say that one of the operations is an append that got offset 3. Without the appends at offsets 0 to 2, even a
// correct append at offset 3 would look illegal, and the counterexample would prove nothing. So completeProof adds
// the appends that may have filled the lower offsets. Adding them does not remove the original contradiction.
func (l *logOffsets) completeProof(positions []int) []int {
	top, last := int64(noIndex), noIndex
	for _, i := range positions {
		if offset, reveals := highestOffset(l.ops[i]); reveals {
			top, last = max(top, offset), max(last, l.ops[i].Complete)
		}
	}
	proof := slices.Clone(positions)
	for i, op := range l.ops {
		if op.In.F != history.Append || op.Outcome == history.Failed {
			continue
		}
		if offset, reveals := highestOffset(op); reveals && offset <= top {
			proof, last = append(proof, i), max(last, op.Complete)
		}
	}
	for i, op := range l.ops {
		if op.In.F != history.Append || op.Outcome == history.Failed || op.Invoke > last {
			continue
		}
		_, reveals := highestOffset(op)
		knownAboveTop := l.isRevealed(i) && int64(l.offsetOf[i]) > top
		if !reveals && !knownAboveTop {
			proof = append(proof, i)
		}
	}
	return proof
}
