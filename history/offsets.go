package history

import (
	"maps"
	"slices"
	"strconv"
)

// This file renumbers the offsets of log entries. The checkers expect consecutive offsets from 0, but some
// stores start at 1 (NATS) or skip offsets (Kafka).
//
// Renumbering has a risk: if a store returns a wrong offset, renumbering could hide that violation. Offsets
// are therefore renumbered only if the user asks for it with Options.Gaps, or if several observations agree
// that the store counts differently.

// renumberedNote is the entry in History.Notes that tells the user that log offsets were renumbered as 0, 1,
// 2 and so on.
const renumberedNote = "The offsets of logs do not begin at 0 or leave numbers out, " +
	"so entries are counted from 0 instead."

// parseOffset parses a non-negative offset.
func parseOffset(v Value) (int64, bool) {
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil && n >= 0
}

// pollsSeveral reports whether the request polls several logs at once (see Input.Value). Unlike a poll of one
// log, such a poll returns each entry together with its offset.
func (in *Input) pollsSeveral() bool { return in.F == Poll && in.Value.IsMap() }

// logSummary summarizes the offsets observed in one log.
type logSummary struct {
	ops           []int           // indexes of the successful polls, and of the appends that did not fail
	appendOffsets map[Value]int64 // offsets returned by appends, by entry
	appends       int             // appends that did not fail
	lowest        int64           // lowest offset returned by an append or requested by a poll
	highest       int64           // highest offset that any answer shows
	first         int             // index of the append with the lowest offset
	last          int             // index of the append with the highest offset

	// hasTrustedOffsets is set if we believe the offsets that the appends returned. If three appends returned
	// 100, 101 and 102, the store may simply number its entries from 100, or it may be giving wrong answers. We
	// believe it if either of these holds:
	//   - A poll found the entry at the highest of those offsets, 102.
	//   - Offsets grew over time, as they should: the append that got 100 finished before the append that got
	//     102 began.
	hasTrustedOffsets bool
	// skipsOffsets is set if a poll shows that the store leaves gaps between offsets. Say that appends of a, b and
	// c returned the offsets 0, 2 and 4, and a poll from 0 returned [a, b, c]. Without gaps, b would be at offset 1
	// and c at 2, so both got a higher offset than their place in the poll implies.
	//
	// One poll must show at least two such entries, because a single one may be a bug in the store.
	skipsOffsets bool
}

// summarizeLogs returns a summary of the offsets in each log, by key. Callers use the summaries to renumber the
// offsets so that they count 0, 1, 2 and so on.
//
// It returns nil, which leaves all offsets as they are, if no operation reports an offset, or if some poll
// reads several logs at once.
func summarizeLogs(ops []Op) map[string]*logSummary {
	first := 0
	for first < len(ops) && !ops[first].reportsOffset() {
		first++
	}
	if first == len(ops) {
		return nil
	}
	logs := map[string]*logSummary{}
	for i := range ops {
		op := &ops[i]
		if op.In.pollsSeveral() {
			return nil
		}
		concernsLog := op.In.F == Append || op.reportsOffset()
		if op.Outcome == Failed || !concernsLog {
			continue
		}
		l := logs[op.In.Key]
		if l == nil {
			l = &logSummary{appendOffsets: map[Value]int64{}, lowest: Never, highest: -1, first: i, last: i}
			logs[op.In.Key] = l
		}
		l.ops = append(l.ops, i)
		if op.In.F != Append {
			continue
		}
		l.appends++
		if offset, ok := parseOffset(op.Out.Value); ok && op.Outcome == OK {
			l.appendOffsets[op.In.Value] = offset
			if offset < l.lowest {
				l.lowest, l.first = offset, i
			}
			if offset > l.highest {
				l.highest, l.last = offset, i
			}
		}
	}
	for _, l := range logs {
		l.compareWithPolls(ops)
	}
	return logs
}

// reportsOffset reports whether op gives information about a log's offsets. That is true of a successful
// poll, and of a successful append that returned an offset.
func (op *Op) reportsOffset() bool {
	if op.In.F == Append {
		return op.Outcome == OK && op.Out.Value != Absent
	}
	return op.Outcome == OK && op.In.F == Poll
}

// compareWithPolls uses the polls to find out how the store numbers this log's entries, and sets
// l.hasTrustedOffsets and l.skipsOffsets.
//
// Say that a poll from offset 0 returned [a, b, c]. If the append of c returned 2, the poll confirms that
// offset. If the appends of b and c returned 2 and 4, the store leaves gaps between its offsets.
func (l *logSummary) compareWithPolls(ops []Op) {
	l.hasTrustedOffsets = ops[l.first].Complete < ops[l.last].Invoke
	for _, i := range l.ops {
		if ops[i].In.F != Poll {
			continue
		}
		at, _ := parseOffset(ops[i].In.Value)
		l.lowest = min(l.lowest, at)
		displaced := 0
		for v := range ops[i].Out.Value.Elements() {
			offset, isKnown := l.appendOffsets[v]
			if isKnown && offset > at {
				displaced++
			}
			if isKnown && offset == at && v == ops[l.last].In.Value {
				l.hasTrustedOffsets = true
			}
			l.highest = max(l.highest, at)
			at++
		}
		l.skipsOffsets = l.skipsOffsets || displaced > 1
	}
}

// Counted returns a copy of h in which the offsets of each log are renumbered consecutively from 0. For
// example, the offsets 3, 5 and 9 become 0, 1 and 2. Reading a file with Options.Gaps set has the same effect.
func (h History) Counted() History {
	h.Ops = slices.Clone(h.Ops)
	for _, l := range summarizeLogs(h.Ops) {
		l.renumberByRank(h.Ops)
	}
	return h
}

// The checker needs each log's offsets to run 0, 1, 2 and so on, so the Assembler renumbers logs that have gaps
// or start higher. It cannot do that when streaming (see Options.Each), because the operations have already
// been handed over. logBounds detects such logs, so that the Assembler can return ErrNotStreamed instead.
//
// For each log's key, it holds the number of appends and the highest offset. For example, 3 appends and an
// offset of 7 show that the log may need renumbering.
type logBounds map[string]logBound

type logBound struct {
	appends int64 // appends that did not fail
	end     int64 // one above the highest offset that any answer shows
}

func (l *logBounds) add(op *Op) {
	concernsLog := op.In.F == Append || op.In.F == Poll
	if op.Outcome == Failed || !concernsLog {
		return
	}
	if *l == nil {
		*l = logBounds{}
	}
	bound := (*l)[op.In.Key]
	if op.In.F == Append {
		bound.appends++
		if offset, ok := parseOffset(op.Out.Value); ok {
			bound.end = max(bound.end, offset+1, offset) // offset+1 may overflow
		}
	} else {
		offset, _ := parseOffset(op.In.Value)
		for range op.Out.Value.Elements() {
			bound.end = max(bound.end, offset+1, offset)
			offset++
		}
	}
	(*l)[op.In.Key] = bound
}

// haveGaps reports whether some log has an offset that is too high for its number of appends. For example,
// three appends can fill only the offsets 0 to 2.
func (l logBounds) haveGaps() bool {
	for _, bound := range l {
		if bound.end > bound.appends {
			return true
		}
	}
	return false
}

// mayRenumber reports whether renumberLogs may change the log offsets in the history.
func (a *Assembler) mayRenumber() bool {
	if a.isKafka { // splitKafkaBatches does the renumbering
		return false
	}
	// By default, we renumber a log whose offsets start above 0, because a log is assumed to start empty. But if
	// the user gave initial values, the log may already hold entries, and its offsets may be correct as they are.
	// In that case, renumber only if the user asks for it.
	hasInitialValues, userAskedToRenumber := a.options.Begun, a.options.Gaps
	return !hasInitialValues || userAskedToRenumber
}

// renumberLogs renumbers the entries of all logs from 0, in two cases:
//   - The user set Options.Gaps, or polls show that the store skips offsets. The gaps are then closed, so that
//     the offsets 3, 5 and 9 become 0, 1 and 2.
//   - The history shows that the store's offsets start above 0. The lowest offset is then subtracted from every
//     offset.
//
// Otherwise it changes nothing.
func (a *Assembler) renumberLogs() {
	if !a.mayRenumber() {
		return
	}
	logs := summarizeLogs(a.h.Ops)
	lowest, hasTrustedOffsets, skipsOffsets := int64(Never), false, false
	for _, l := range logs {
		lowest = min(lowest, l.lowest)
		// Look for evidence that the store skips offsets or starts above 0. Only a log with an unusually high
		// offset can provide it: with the usual numbering, n appends get the offsets 0 to n-1.
		if l.highest >= int64(l.appends) {
			hasTrustedOffsets = hasTrustedOffsets || l.hasTrustedOffsets
			skipsOffsets = skipsOffsets || l.skipsOffsets
		}
	}
	switch {
	case a.options.Gaps, skipsOffsets:
		for _, l := range logs {
			l.renumberByRank(a.h.Ops)
		}
	case hasTrustedOffsets && lowest > 0:
		for _, l := range logs {
			l.renumber(a.h.Ops, func(offset int64) int64 { return offset - lowest })
		}
		a.Note("The offsets of logs begin at %d, so entries are counted from 0 instead.", lowest)
		return
	default:
		return
	}
	a.Note(renumberedNote)
}

// renumber rewrites the offsets in this log's polls and appends, in place. newOffset maps each of the store's
// offsets to the one that the checkers should see.
func (l *logSummary) renumber(ops []Op, newOffset func(int64) int64) {
	for _, i := range l.ops {
		op := &ops[i]
		if offset, ok := parseOffset(op.In.Value); ok && op.In.F == Poll {
			op.In.Value = Int(newOffset(offset))
		} else if offset, ok := parseOffset(op.Out.Value); ok && op.In.F == Append {
			op.Out.Value = Int(newOffset(offset))
		}
	}
}

// renumberByRank replaces each offset by its index among the log's sorted offsets. For example, 3, 5 and 9
// become 0, 1 and 2.
func (l *logSummary) renumberByRank(ops []Op) {
	offsets := l.entryOffsets(ops)
	all := slices.Sorted(maps.Values(offsets))
	for _, i := range l.ops { // the same entry may have been appended at several offsets
		if offset, ok := parseOffset(ops[i].Out.Value); ok && ops[i].In.F == Append {
			all = append(all, offset)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	l.renumber(ops, func(offset int64) int64 {
		at, _ := slices.BinarySearch(all, offset)
		return int64(at)
	})
	for _, i := range l.ops {
		op := &ops[i]
		lacksOffset := op.In.F == Append && op.Outcome == OK && op.Out.Value == Absent
		// The renumbering above gave consecutive numbers to all entries whose offset we know. That leaves no
		// room for an entry whose offset we never learned, so the checker would think that its append was lost.
		// To avoid that, change the append's outcome to Unknown.
		if _, isKnown := offsets[op.In.Value]; lacksOffset && !isKnown {
			op.Outcome, op.Complete = Unknown, Never
			op.Err = "nothing tells its offset"
		}
	}
}

// entryOffsets returns the offset of each entry of the log.
//
// If an entry's append reported an offset, that offset is used. Otherwise the offset is inferred from the
// polls that returned the entry. Each poll gives a lower bound: for example, the third entry of a poll from
// offset 5 has an offset of at least 7. The highest of these bounds is used.
//
// An entry is left out if its append reported no offset and no poll returned it.
func (l *logSummary) entryOffsets(ops []Op) map[Value]int64 {
	offsets := maps.Clone(l.appendOffsets)
	for range l.appends + 1 { // raising one offset may raise others, so repeat until none changes
		changed := false
		for _, i := range l.ops {
			if ops[i].In.F != Poll {
				continue
			}
			at, _ := parseOffset(ops[i].In.Value)
			for v := range ops[i].Out.Value.Elements() {
				offset, known := offsets[v]
				_, isReported := l.appendOffsets[v]
				isTooLow := !known || offset < at
				if !isReported && isTooLow {
					offsets[v], offset = at, at
					changed = true
				}
				at = offset + 1
			}
		}
		if !changed {
			break
		}
	}
	return offsets
}
