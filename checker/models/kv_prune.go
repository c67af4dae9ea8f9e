package models

import (
	"slices"
	"strings"

	"senkei/history"
)

// prune simplifies the indeterminate operations before a search (see model.Hints.Prune). If ops has no
// deletes or appends, it defers to Register.prune.
//
// Otherwise it drops each indeterminate write, compare-and-set or append whose text nobody observed. Say that
// an append of "c" timed out, and no result contains a "c". No result depends on that append, so it can go.
//
// If some read did return a "c", prune leaves the append as it is. It would be wrong to conclude that the append
// took effect before that read ended, because the "c" might have come from another append.
func (KV) prune(ops []history.Op) []history.Op {
	if fitsRegister(ops) {
		return Register{}.prune(ops)
	}
	for {
		seen, textOnly := observedValues(ops)
		kept := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
			_, isText := op.In.Value.Text()
			// Appending to a number is illegal. So if the key can hold a number, a later append may be legal
			// only because this operation replaced the number with a string. Do not drop the operation in
			// that case, even if nobody saw its string.
			mayEnableAppend := isText && !textOnly
			candidate := op.In.F == history.Append || (op.In.F != history.Delete && !mayEnableAppend)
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

// isUnobserved reports whether the update `in` cannot have contributed to any of the given values. That
// depends on the update:
//
//   - For an append, no value may contain the appended text.
//   - For an update that stores a string, no value may start with that string.
//   - For an update that stores anything else, no value may equal what it stores.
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
