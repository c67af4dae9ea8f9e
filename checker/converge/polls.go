package converge

import (
	"maps"
	"slices"
	"strconv"

	"senkei/history"
)

// This file parses the two forms of poll that [Log] accepts. A poll with a key reads one log. A multi-log poll has no
// key and reads several logs at once. It is split into one part for each log, so that each log can be checked
// separately.

// entry is one message in a log, and the offset at which the log holds it.
type entry struct {
	offset int64
	value  history.Value
}

// poll holds the request and the result of a successful poll of one log. An operation that polls several logs
// gives one such value for each log.
type poll struct {
	op      *history.Op
	from    int64
	entries []entry
}

func parseOffset(v history.Value) (int64, bool) {
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// logKey returns the history's key for a log that is named in a poll of several logs. Such a poll is a JSON
// object like {"7":0}, in which even a numeric name has to be quoted. So logKey turns the string "7" into the
// key 7.
func logKey(name history.Value) string {
	if text, isText := name.Text(); isText && history.IsWhole(text) {
		return text
	}
	return history.KeyOf(name)
}

// canonicalKey converts an operation's key to the form that logKey returns for the same log.
func canonicalKey(key string) string { return logKey(history.KeyValue(key)) }

// isMultiPoll reports whether op polls several logs at once. A poll of that kind asks for {"k":offset,…} and
// returns {"k":[[offset,message],…],…}.
func isMultiPoll(op *history.Op) bool { return op.In.F == history.Poll && op.In.Value.IsMap() }

// distributePolls regroups a history so that each log can be checked on its own.
//
// The input has the operations of each log under that log's key. But a poll that reads logs A and B at once has
// no single key, and arrives under the empty key. distributePolls splits it into a poll of A and a poll of B,
// and yields each with the other operations of its log.
//
// The empty key must come first in the input, as it does if the keys are sorted. Otherwise log A would be
// yielded before its share of such polls was known.
func distributePolls(keys keyedOps) keyedOps {
	return func(yield func(string, []history.Op) bool) {
		shared := map[string][]history.Op{}
		for key, ops := range keys {
			if key == "" {
				ops = indexMultiPolls(ops, shared)
			}
			if len(shared) > 0 && key != "" {
				name := canonicalKey(key)
				ops = slices.Concat(ops, shared[name])
				slices.SortFunc(ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
				delete(shared, name)
			}
			if len(ops) > 0 && !yield(key, ops) {
				return
			}
		}
		for _, key := range slices.Sorted(maps.Keys(shared)) { // logs without appends
			if !yield(key, shared[key]) {
				return
			}
		}
	}
}

// indexMultiPolls splits each multi-log poll in ops, and adds each part to byKey under the key of its log. It
// returns the appends and single-log polls in ops, and drops all other operations.
func indexMultiPolls(ops []history.Op, byKey map[string][]history.Op) (rest []history.Op) {
	for _, op := range ops {
		switch {
		case isMultiPoll(&op):
			splitPoll(op, func(key string, part history.Op) { byKey[key] = append(byKey[key], part) })
		case op.In.F == history.Append, op.In.F == history.Poll:
			rest = append(rest, op)
		}
	}
	return rest
}

// splitPoll splits a poll of several logs into one operation for each log, and passes each to emit.
//
// Say the reply has messages for log A but none for B. That does not prove that B had none, because the store
// may limit the size of a reply. So B's operation is marked as failed, and the checks ignore it.
func splitPoll(op history.Op, emit func(key string, part history.Op)) {
	unanswered := map[string]history.Value{} // the requested offsets, by key
	for name, from := range op.In.Value.Entries() {
		unanswered[logKey(name)] = from
	}
	emitPart := func(name, entries history.Value) {
		key, part := logKey(name), op
		// history.Map fails only on duplicate keys, which a map with one entry cannot have.
		part.In.Value, _ = history.Map(history.Entry{Key: name, Value: unanswered[key]})
		part.Out.Value, _ = history.Map(history.Entry{Key: name, Value: entries})
		delete(unanswered, key)
		emit(key, part)
	}
	returnedAny := false
	for name, entries := range op.Out.Value.Entries() {
		if op.Outcome == history.OK && entries != history.Absent && entries != history.List() {
			returnedAny = true
			emitPart(name, entries)
		}
	}
	if returnedAny {
		op.Outcome = history.Failed
	}
	for name := range op.In.Value.Entries() {
		if _, ok := unanswered[logKey(name)]; ok {
			emitPart(name, history.List())
		}
	}
}

// parsePoll parses a successful poll of one log. A poll of several logs must first be split up by splitPoll.
func parsePoll(op *history.Op) (p poll, ok bool) {
	p.op = op
	if !isMultiPoll(op) {
		p.from, ok = parseOffset(op.In.Value)
		for v := range op.Out.Value.Elements() {
			p.entries = append(p.entries, entry{p.from + int64(len(p.entries)), v})
		}
		return p, ok && (op.Out.Value == history.Absent || op.Out.Value.IsList())
	}
	from, entries := onlyValue(op.In.Value), onlyValue(op.Out.Value)
	for item := range entries.Elements() {
		pair := slices.Collect(item.Elements())
		if len(pair) != 2 {
			return p, false
		}
		offset, ok := parseOffset(pair[0])
		if !ok {
			return p, false
		}
		p.entries = append(p.entries, entry{offset, pair[1]})
	}
	if from == history.Absent && len(p.entries) > 0 { // the poll did not ask for this log
		p.from = p.entries[0].offset
		return p, true
	}
	p.from, ok = parseOffset(from)
	return p, ok && entries.IsList()
}

// onlyValue returns the value of a map that has one entry.
func onlyValue(m history.Value) history.Value {
	for _, v := range m.Entries() {
		return v
	}
	return history.Absent
}
