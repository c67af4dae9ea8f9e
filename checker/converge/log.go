package converge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/history"
)

// Log returns a property that checks append-only logs whose readers may lag, as in Kafka. Clients append
// messages to a log, and read them back by polling from an offset. Other operations are ignored.
//
// Offsets may have gaps, but the log must obey these rules:
//
//   - Each offset holds one message.
//   - The log has no more copies of a message than there were appends of it. Failed appends do not count.
//   - The offsets of a client's appends on one node increase.
//   - A poll returns messages in order from the requested offset, and misses none. It may stop early.
//   - Once the replicas have had time to agree, a poll may be empty only if it starts past the last message.
//
// The verdict is Valid only if the clients polled enough to expose a lost message. Each acknowledged message
// must appear in some poll, and every node must have been polled up to the end of the log.
//
// A poll of one log names that log in its Key field, and returns a plain list of messages, whose offsets are
// assumed to have no gaps. A poll of several logs leaves Key empty. It asks for {"log":offset,…} and returns
// {"log":[[offset,message],…],…}.
func Log(o Options) checker.Property {
	return checker.Scanned{
		Scanner: property{Options: o, noun: "log", update: history.Append, regroup: distributePolls, check: checkLog},
	}
}

// slot records that a certain message is at a certain offset of the log, and which operation showed that.
type slot struct {
	entry
	known  *history.Op // the earliest-completing append or poll that revealed the entry
	polled bool
}

// logHistory is the parsed history of one log.
type logHistory struct {
	object
	polls   []poll
	appends map[history.Value][]*history.Op
	slots   map[int64]*slot
	offsets []int64 // the keys of slots, ascending
}

// checkLog checks one log against the rules of [Log]. If there are several violations, it prefers to report
// one that Maelstrom would find too.
func checkLog(o object) finding {
	l := &logHistory{object: o, appends: map[history.Value][]*history.Op{}, slots: map[int64]*slot{}}
	if f := l.parse(); f.isViolation() || f.doubt != "" {
		return f
	}
	l.offsets = slices.Sorted(maps.Keys(l.slots))
	var result finding
	for _, check := range []func() finding{l.checkOrigins, l.checkAppendOrder, l.checkPolls, l.checkLastPolls} {
		f := check()
		if f.isViolation() && f.stricter == "" {
			return f
		}
		if !result.isViolation() {
			result = f
		}
	}
	return result
}

// parse fills in the polls, appends and slots fields. It stops and returns a violation if two different messages have
// the same offset.
func (l *logHistory) parse() finding {
	for i := range l.ops {
		op := &l.ops[i]
		if op.In.F == history.Append {
			l.appends[op.In.Value] = append(l.appends[op.In.Value], op)
		}
		if op.Outcome != history.OK || op.In.F != history.Append || op.Out.Value == history.Absent {
			continue
		}
		offset, ok := parseOffset(op.Out.Value)
		if !ok {
			return l.unreadableOffsets(op)
		}
		if f := l.record(entry{offset, op.In.Value}, op); f.isViolation() {
			return f
		}
	}
	// Polls come second, because a poll of one log only implies the offsets of its messages.
	for _, op := range l.succeeded(history.Poll) {
		p, ok := parsePoll(op)
		if !ok {
			return l.unreadableOffsets(op)
		}
		l.polls = append(l.polls, p)
		for _, e := range p.entries {
			if f := l.record(e, op); f.isViolation() {
				return l.preferSkip(f, p, e)
			}
		}
	}
	return finding{}
}

func (l *logHistory) unreadableOffsets(op *history.Op) finding {
	return finding{doubt: fmt.Sprintf("the offsets of %s cannot be read: %s", l.name(op), show(op.Out.Value))}
}

// preferSkip improves on f, which says that the entry e of p shares its offset with another message. If p gives no
// offsets and lacks that message, all that the history shows is that p skipped it.
func (l *logHistory) preferSkip(f finding, p poll, e entry) finding {
	s := l.slots[e.offset]
	appends := l.mayHaveAppended(s.value)
	isAcknowledged := slices.ContainsFunc(appends, func(op *history.Op) bool { return op.Outcome == history.OK })
	isReturned := slices.ContainsFunc(p.entries, func(other entry) bool { return other.value == s.value })
	if isMultiPoll(p.op) || !isAcknowledged || isReturned {
		return f
	}

	// If the append got another offset, p only lacks the message where an earlier poll had it. Name both polls.
	mayBeHere := func(op *history.Op) bool {
		offset, hasOffset := parseOffset(op.Out.Value)
		return op.Outcome == history.OK && (!hasOffset || offset == e.offset)
	}
	if !slices.ContainsFunc(appends, mayBeHere) {
		f.kind = skippedMessage
		return f
	}
	return finding{
		kind: skippedMessage, culprit: p.op, others: slices.Concat(appends, l.mayHaveAppended(e.value)),
		sentence: fmt.Sprintf("the append of %s was acknowledged, but %s skipped it and returned %s instead",
			show(s.value), l.name(p.op), show(e.value)),
	}
}

// record notes that op showed the message e.value at e.offset. It returns a violation if another message was
// already seen at that offset.
func (l *logHistory) record(e entry, op *history.Op) finding {
	s := l.slots[e.offset]
	if s == nil {
		s = &slot{entry: e, known: op}
		l.slots[e.offset] = s
	}
	if s.value != e.value {
		return l.contradiction(sharedOffset, *s, slot{entry: e, known: op})
	}
	if op.Complete < s.known.Complete {
		s.known = op
	}
	s.polled = s.polled || op.In.F == history.Poll
	return finding{}
}

// describeSlot returns a phrase that says how we know that a message is at an offset, such as "process 2's
// append of 7 on n1 got offset 3".
func (l *logHistory) describeSlot(s slot) string {
	if op := s.known; op.In.F == history.Append {
		return fmt.Sprintf("%s's append of %s%s got offset %d%s", op.ClientName(), show(s.value), op.On(), s.offset, l.of())
	}
	return fmt.Sprintf("%s returned %s at offset %d", l.name(s.known), show(s.value), s.offset)
}

// contradiction returns the violation for two observations of the log, a and b, that cannot both be true. For
// example, they show different messages at the same offset. It blames the operation that completed later.
func (l *logHistory) contradiction(kind checker.Kind, a, b slot) finding {
	if b.known.Complete < a.known.Complete {
		a, b = b, a
	}
	return finding{
		kind: kind, sentence: l.describeSlot(a) + ", but " + l.describeSlot(b), culprit: b.known,
		others: slices.Concat([]*history.Op{a.known}, l.mayHaveAppended(a.value), l.mayHaveAppended(b.value)),
	}
}

// mayHaveAppended returns the appends of message v, excluding the appends that failed.
func (l *logHistory) mayHaveAppended(v history.Value) []*history.Op {
	failed := func(op *history.Op) bool { return op.Outcome == history.Failed }
	return slices.DeleteFunc(slices.Clone(l.appends[v]), failed)
}

// checkOrigins checks that every message in the log was really appended. A message cannot appear before its
// append begins. It can appear at a second offset only after a second append begins, and so on.
func (l *logHistory) checkOrigins() finding {
	slots := make([]slot, len(l.offsets))
	for i, offset := range l.offsets {
		slots[i] = *l.slots[offset]
	}
	slices.SortStableFunc(slots, func(a, b slot) int { return a.known.Complete - b.known.Complete })
	earlier := map[history.Value][]slot{}
	origins := map[history.Value][]*history.Op{}
	for _, s := range slots {
		twins := earlier[s.value]
		if len(twins) == 0 {
			origins[s.value] = l.mayHaveAppended(s.value)
		}
		appends := origins[s.value]
		earlier[s.value] = append(twins, s)
		f := finding{
			kind: foreignMessage, culprit: s.known, sentence: l.describeSlot(s),
		}
		switch {
		case len(twins) < len(appends) && appends[len(twins)].Invoke < s.known.Complete:
			continue
		case len(twins) > 0:
			f = l.contradiction(repeatedMessage, twins[len(twins)-1], s)
			if len(twins) > 1 {
				f.sentence += fmt.Sprintf("; that makes %d offsets, more than there were appends of it", len(twins)+1)
			}
		case len(appends) > 0:
			f.sentence += fmt.Sprintf(" before %s began to append it", appends[0].ClientName())
			f.others = appends[:1]
		case len(l.appends[s.value]) > 0:
			failed := l.appends[s.value][0]
			f.sentence += fmt.Sprintf(", although %s's append of it%s failed", failed.ClientName(), failed.On())
			f.others = []*history.Op{failed}
		default:
			f.sentence += ", which nobody appended" + toKey(l.key)
		}
		return f
	}
	return finding{}
}

// checkAppendOrder checks that the successive appends of one client to one node were given increasing
// offsets.
func (l *logHistory) checkAppendOrder() finding {
	previous := map[session]slot{}
	taken := map[int64]slot{}
	for _, op := range l.succeeded(history.Append) {
		offset, ok := parseOffset(op.Out.Value)
		if !ok {
			continue
		}
		s := slot{entry: entry{offset, op.In.Value}, known: op}
		if twin, ok := taken[offset]; ok { // two appends of the same message
			return l.contradiction(sharedOffset, twin, s)
		}
		if before, ok := previous[sessionOf(op)]; ok && offset < before.offset {
			return finding{
				kind: appendWentBack, culprit: op, others: []*history.Op{before.known},
				sentence: fmt.Sprintf("%s, but its later append of %s got offset %d",
					l.describeSlot(before), show(s.value), offset),
			}
		}
		previous[sessionOf(op)], taken[offset] = s, s
	}
	return finding{}
}

// checkPolls checks that each poll returned the known messages in order, starting at the requested offset and skipping
// none.
func (l *logHistory) checkPolls() (result finding) {
	next := map[history.Process]int64{} // the offset after the last one that a client polled
	for _, p := range l.polls {
		if len(p.entries) == 0 {
			continue
		}
		resumesAt, hasPolled := next[p.op.Process]
		next[p.op.Process] = p.entries[len(p.entries)-1].offset + 1
		f, onlyStartIsWrong := l.checkPoll(p)
		if !f.isViolation() {
			continue
		}
		if !onlyStartIsWrong || hasPolled && resumesAt == p.from {
			return f
		}
		if !result.isViolation() {
			result = f
			result.stricter = "it does not compare a poll with the offset that was asked for"
		}
	}
	return result
}

// checkPoll checks that a poll returned its messages in order, and skipped none. The caller must pass a poll
// with at least one message.
//
// onlyStartIsWrong is true if the poll's only error is that it did not start at the requested offset. Maelstrom
// can miss that error, because it does not compare a poll with its request.
func (l *logHistory) checkPoll(p poll) (f finding, onlyStartIsWrong bool) {
	subject := fmt.Sprintf("%s from offset %d", l.name(p.op), p.from)
	for i := 1; i < len(p.entries); i++ {
		if before, offset := p.entries[i-1].offset, p.entries[i].offset; offset <= before {
			return finding{
				kind: pollWentBack, culprit: p.op,
				sentence: fmt.Sprintf("%s returned offset %d after offset %d", subject, offset, before),
			}, false
		}
	}
	first := p.entries[0].offset
	skip := func(s *slot, to int64) finding {
		return finding{
			kind: skippedMessage, culprit: p.op,
			others:   append([]*history.Op{s.known}, l.mayHaveAppended(s.value)...),
			sentence: fmt.Sprintf("%s, but %s skipped it and returned offset %d", l.describeSlot(*s), subject, to),
		}
	}
	start, _ := slices.BinarySearch(l.offsets, first)
	for i, e := range p.entries {
		if expected := l.offsets[start+i]; e.offset != expected {
			return skip(l.slots[expected], e.offset), false
		}
	}
	if first < p.from {
		return finding{
			kind: pollWentBack, culprit: p.op, sentence: fmt.Sprintf("%s returned offset %d", subject, first),
		}, true
	}
	asked, _ := slices.BinarySearch(l.offsets, p.from)
	if asked == start {
		return finding{}, false
	}
	// The client asked to read the log from one offset, but the reply starts at a higher one, and skips some
	// messages. If no other read of the log returned a skipped message either, the store may have lost it. That
	// is more serious than a wrong starting offset, so look for such a message first.
	for _, offset := range l.offsets[asked:start] {
		if s := l.slots[offset]; !s.polled {
			return skip(s, first), false
		}
	}
	return skip(l.slots[l.offsets[asked]], first), true
}

// checkLastPolls checks that every replica ended with all of the log's messages. It looks at the last polls, or
// reads of the log, on each replica (see object.lastReads).
//
// Only an empty reply can prove a loss, because it says that the log has no further messages. A reply with too
// few messages proves nothing, because a store is allowed to return a log in pieces.
func (l *logHistory) checkLastPolls() (result finding) {
	byOp := map[*history.Op]poll{}
	for _, p := range l.polls {
		byOp[p.op] = p
	}
	stoppedEarly := ""
	for _, op := range l.lastReads(l.succeeded(history.Poll)) {
		p := byOp[op]
		from, _ := slices.BinarySearch(l.offsets, p.from)
		if from == len(l.offsets) {
			continue
		}
		if len(p.entries) > 0 {
			// This is the last time that the client read the log on this node. If the reply ends before the log
			// does, we cannot tell whether the node has the remaining messages, so the verdict is Unknown. Even
			// if it returned them earlier, it may have lost them since.
			if end := p.entries[len(p.entries)-1].offset; end < l.offsets[len(l.offsets)-1] {
				stoppedEarly = fmt.Sprintf("the last poll%s%s stopped at offset %d, so a loss after it could not show",
					l.of(), op.On(), end)
			}
			continue
		}
		for _, offset := range l.offsets[from:] {
			if s := l.slots[offset]; l.quiet.isFinal(op) && l.quiet.settledSince(endOf(s.known), op) {
				return l.explainEmptyFinalPoll(p, s)
			}
		}
		if result.doubt == "" {
			result.doubt = fmt.Sprintf("the last poll%s%s returned nothing although offset %d exists, but %s",
				l.of(), op.On(), l.offsets[from], l.quiet.describeWhyInconclusive(op, history.Append))
		}
	}
	if result.doubt == "" {
		result.doubt = cmp.Or(l.describeMissingEvidence(), stoppedEarly)
	}
	return result
}

// explainEmptyFinalPoll returns the violation for a lost message. p is a poll that returned nothing, although
// it began after the replicas should have agreed. s is a message that it should have returned.
func (l *logHistory) explainEmptyFinalPoll(p poll, s *slot) finding {
	f := finding{
		kind: lostMessage, culprit: p.op,
		others: append([]*history.Op{s.known}, l.mayHaveAppended(s.value)...),
		sentence: fmt.Sprintf("%s, but %s's final poll%s from offset %d, %s, returned nothing",
			l.describeSlot(*s), p.op.ClientName(), p.op.On(), p.from, l.quiet.describeWait(p.op, history.Append)),
	}
	if !slices.ContainsFunc(l.offsets, func(offset int64) bool { return !l.slots[offset].polled }) {
		f.stricter = "it asks only that some poll returns each message, on any node"
	}
	return f
}

// describeMissingEvidence checks whether the clients read enough of the log to expose a lost message. That
// requires every message to have been read back, and every node to have been read up to the end of the log. It
// returns a phrase that describes the first gap in this coverage, or "" if there is none.
func (l *logHistory) describeMissingEvidence() string {
	polled := map[history.Value]int{}
	for _, offset := range l.offsets {
		s := l.slots[offset]
		if !s.polled && !slices.ContainsFunc(l.offsets, func(at int64) bool { return l.slots[at].polled }) {
			return l.describeSlot(*s) + ", but no poll returned any entry of that log"
		}
		if !s.polled {
			return l.describeSlot(*s) + ", but no poll reached it"
		}
		polled[s.value]++
	}
	for _, op := range l.succeeded(history.Append) { // an append need not return its offset
		if polled[op.In.Value]--; polled[op.In.Value] < 0 {
			return fmt.Sprintf("%s was acknowledged, but no poll returned %s", l.name(op), show(op.In.Value))
		}
	}
	if len(l.offsets) == 0 {
		return ""
	}
	last := l.offsets[len(l.offsets)-1]
	var complete []*history.Op
	for _, p := range l.polls {
		if len(p.entries) > 0 && p.entries[len(p.entries)-1].offset == last {
			complete = append(complete, p.op)
		}
	}
	if on, found := l.findNodeWithoutRead(complete); found {
		return fmt.Sprintf("no poll%s%s reached offset %d, so no loss could show there", l.of(), on, last)
	}
	return ""
}
