package kv

import (
	"slices"
	"strings"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/register"
	"senkei/history"
)

// Prune speeds up a search by dropping updates whose outcome is unknown and whose value nobody observed (see
// model.Hints.Prune). Say that an append of "c" timed out, and no result contains a "c". No result depends on that
// append, so it can go. Deletes are always kept.
func Prune(ops []history.Op) []history.Op {
	// Without deletes and appends, register.Prune can do more: if a read returned the value of a write that timed
	// out, it concludes that the write took effect before the read ended. That is not safe for appends, because a
	// "c" in a result might have come from another append.
	if fitsRegister(ops) {
		return register.Prune(ops)
	}
	for {
		seen, textOnly := observedValues(ops)
		kept := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
			_, isText := op.In.Value.Text()
			// A write of a string can matter even if nobody read the string. Say that the key holds 5, a write of
			// "a" times out, and an append then succeeds. Appending to a number is illegal, so the append depends
			// on that write. Keep such writes if the key can ever hold a non-string.
			mayEnableAppend := isText && !textOnly
			// A delete, or a write of null, stays too, because a later append may have started from nothing.
			deletes := op.In.F == history.Delete || op.In.Value == history.Absent
			candidate := op.In.F == history.Append || (!deletes && !mayEnableAppend)
			return op.Outcome == history.Unknown && candidate && isUnobserved(op.In, seen)
		})
		if len(kept) == len(ops) {
			return kept
		}
		ops = kept // a dropped compare-and-set may have been the last to expect some value
	}
}

// observedValues returns the values that operations returned or that compare-and-sets expected. It also reports whether
// all stored values are strings.
func observedValues(ops []history.Op) (seen []history.Value, textOnly bool) {
	textOnly = true
	for _, op := range ops {
		if op.In.F == history.CAS {
			seen = append(seen, op.In.Expect)
		}
		if op.In.F == history.Read || op.In.F == history.CAS {
			seen = append(seen, op.Out.Value)
		}
		if _, isText := op.In.Value.Text(); op.In.Value != history.Absent && !isText {
			textOnly = false
		}
	}
	return seen, textOnly
}

// isUnobserved reports whether none of the given values shows a trace of the update "in". These count as traces:
//
//   - For an append of "b", any value that contains "b".
//   - For an update that stores "a", any value that starts with "a", because appends may have followed.
//   - For an update that stores a non-string such as 5, that same value.
func isUnobserved(in history.Input, values []history.Value) bool {
	part, isText := in.Value.Text()
	return !slices.ContainsFunc(values, func(v history.Value) bool {
		whole, alsoText := v.Text()
		switch {
		case in.F == history.Append:
			return strings.Contains(whole, part)
		case isText && alsoText:
			return strings.HasPrefix(whole, part)
		default:
			return v == in.Value
		}
	})
}

// Closure implements model.Hints.Closure. It translates ops into register operations, and defers to
// register.Closure. If ops cannot be translated, it returns a function that always gives up by returning nil.
func Closure(ops []history.Op) func(part []int, most int) []int {
	if list, ok := toRegisterOps(ops); ok {
		return register.Closure(list)
	}
	return func([]int, int) []int { return nil }
}

// MarkRemovable marks the operations that no other operation's result depends on, so that a legal history stays
// legal without them (see model.Hints.Removable). It always marks the read-only operations. It also marks the
// updates that nobody observed, but only if the history can be translated into register operations.
func MarkRemovable(ops []history.Op) []bool {
	if list, ok := toRegisterOps(ops); ok {
		return register.MarkRemovable(list)
	}
	return inspect.MarkIf(inspect.IsReadOnly)(ops)
}
