package damage

import (
	"slices"
	"time"

	"senkei/checker/changes"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file answers the questions that the clauses ask about the recorded history.

// onKey returns the operations on the key of the sentence.
func (c claim) onKey() []history.Op {
	return filter(c.steps, func(op history.Op) bool { return op.In.Key == c.key && op.In.F != history.Txn })
}

// asksToStore reports whether op is a request to store v under key, whatever became of it.
func asksToStore(op history.Op, key string, v history.Value) bool {
	switch op.In.F {
	case history.Write, history.CAS, history.Delete, history.Batch, history.Add, history.Append, history.Enqueue:
		return slices.Contains(updatesOf(op.In), changes.Update{Key: key, Value: v})
	default:
		return false
	}
}

// requests returns the requests to store v, including those that failed or were refused.
func (c claim) requests(v history.Value) []history.Op {
	return filter(c.steps, func(op history.Op) bool { return asksToStore(op, c.key, v) })
}

// requestsAnywhere is like requests, but for all keys.
func (c claim) requestsAnywhere(v history.Value) []history.Op {
	return filter(c.steps, func(op history.Op) bool { return asksToStore(op, op.In.Key, v) })
}

// isInitial reports whether the key began with the value or the element v.
func (c claim) isInitial(v history.Value) bool {
	return slices.ContainsFunc(c.initial, func(op history.Op) bool { return op.In.Key == c.key && op.In.Value == v })
}

// storers returns the requests to store v that may have taken effect.
func (c claim) storers(v history.Value) []history.Op { return filter(c.requests(v), mayHaveUpdated) }

// begunBy returns those of ops that began before op ended.
func begunBy(op history.Op, ops []history.Op) []history.Op {
	return filter(ops, func(other history.Op) bool { return !inRealTime(op, other) })
}

// mayLieBetween returns those of ops that may have taken effect after a, and before b.
func mayLieBetween(a, b history.Op, ops []history.Op) []history.Op {
	return filter(begunBy(b, ops), func(op history.Op) bool { return op.ID != a.ID && op.ID != b.ID && !inRealTime(op, a) })
}

// seenBy returns the values and the elements that op found.
func seenBy(op history.Op) (all []history.Value) {
	switch f := op.In.F; {
	case !succeeded(op):
		return nil
	case op.Out.Swapped:
		return []history.Value{op.In.Expect}
	case f == history.Watch:
		for v := range op.Out.Value.Versions() {
			all = append(all, v.Value)
		}
		return all
	case f.SpansKeys():
		for _, change := range changesOf(op) {
			all = append(all, change.Value)
		}
		return all
	case isLookup(op) || f == history.Dequeue || f == history.Drain:
		rows := splitRows(op.Out.Value)
		if slices.Contains(rows, op.Out.Value) {
			return rows
		}
		return append(rows, op.Out.Value)
	default:
		return nil
	}
}

func sees(op history.Op, v history.Value) bool { return slices.Contains(seenBy(op), v) }

func timesSeen(v history.Value, ops ...history.Op) (n int64) {
	for _, op := range ops {
		n += count(seenBy(op), func(seen history.Value) bool { return seen == v })
	}
	return n
}

// stores reports whether op is an acknowledged update that stored v.
func stores(op history.Op, v history.Value) bool {
	return op.Changed() && asksToStore(op, op.In.Key, v)
}

// holdsAfter returns the value of a register just after op.
func holdsAfter(op history.Op) history.Value {
	if op.Changed() {
		return op.In.Value
	}
	return op.Out.Value
}

// changesOf returns the changes that a lasting watch or a range read lists.
func changesOf(op history.Op) []history.Change {
	if op.In.F != history.Follow && op.In.F != history.Range {
		return nil
	}
	return slices.Collect(op.Out.Value.Changes())
}

// revisionsOf returns all revisions in the answer of op, in order.
func revisionsOf(op history.Op) (all []int64) {
	if op.In.F == history.Watch {
		for v := range op.Out.Value.Versions() {
			all = append(all, int64(v.Revision))
		}
	}
	for _, change := range changesOf(op) {
		all = append(all, int64(change.Revision))
	}
	if op.Out.Revision > 0 {
		all = append(all, int64(op.Out.Revision))
	}
	return all
}

// entriesOf returns the entries of a log that op reveals, by offset.
func entriesOf(op history.Op) map[int64]history.Value {
	entries := map[int64]history.Value{}
	switch {
	case !succeeded(op):
	case op.In.F == history.Append && op.Out.Value != history.Absent:
		entries[integer(op.Out.Value)] = op.In.Value
	case op.In.F == history.Poll:
		for i, v := range splitRows(op.Out.Value) {
			entries[integer(op.In.Value)+int64(i)] = v
		}
	}
	return entries
}

// isGap reports whether b began the given time after a had ended.
func isGap(lapse string, a, b history.Op) bool {
	return inRealTime(a, b) && isLapse(lapse, b.Start-a.End)
}

func isLapse(text string, d time.Duration) bool { return d > 0 && text == textfmt.Duration(d) }

func count[T any](all []T, holds func(T) bool) int64 { return int64(len(filter(all, holds))) }

func every[T any](all []T, holds func(T) bool) bool { return count(all, holds) == int64(len(all)) }

// searchStepsMax bounds the search of contradict.
const searchStepsMax = 20_000

// contradict reports whether the answers of the given operations contradict each other. Each other update of their key
// may have had any answer, and may or may not have taken effect while it ran. A search that takes too long finds no way
// out, so only a short history can refute the claim.
func (c claim) contradict(named ...history.Op) bool {
	isNamed := func(op history.Op) bool { return slices.Contains(named, op) }
	tried := map[string]bool{}

	var canFinish func(s state, left []history.Op) bool
	canFinish = func(s state, left []history.Op) bool {
		if !slices.ContainsFunc(left, isNamed) {
			return true
		}
		situation := fingerprint(s, left)
		if tried[situation] || len(tried) > searchStepsMax {
			return false
		}
		tried[situation] = true

		for i, op := range left {
			if slices.ContainsFunc(left, func(other history.Op) bool { return inRealTime(other, op) }) {
				continue
			}
			rest := slices.Concat(left[:i], left[i+1:])
			if !isNamed(op) {
				op.Outcome, op.Out = history.Unknown, history.Output{}
			}
			if op.Outcome != history.OK && op.Complete != history.Never && canFinish(s, rest) {
				return true
			}
			for _, next := range c.atomically([]step{{after: s}}, op) {
				if canFinish(next.after, rest) {
					return true
				}
			}
		}
		return false
	}

	named = slices.Concat(filter(named, succeeded), c.initial)
	ops := filter(c.onKey(), func(op history.Op) bool { return isNamed(op) || mayHaveUpdated(op) })
	return !canFinish(state{}, ops)
}
