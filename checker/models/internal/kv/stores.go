package kv

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// storeIndex is an index of the operations that overwrite a key's whole value: writes, compare-and-sets and
// deletes, but not appends. It finds such operations by the value that they wrote.
type storeIndex struct {
	byStem  map[string][]overwriteSummary // by stemOf the stored value; each list is in order of invocation
	lengths []int                         // distinct lengths of the stems of stored texts, ascending
}

// overwriteSummary records how late a key may have been set to one particular value. The operations that write this
// value are sorted by invocation, and the nth summary covers the first n of them.
type overwriteSummary struct {
	invoke   int // invocation of the last of these operations
	latest   int // the latest end among them; history.Never if an outcome is unknown
	latestID int // ID of the operation with that end
	runnerUp int // the latest end among those with another ID, or noDeadline
}

const noDeadline = math.MinInt

// stemOf returns the JSON encoding of v, without the closing quote if v is a string. Dropping the quote preserves
// prefixes: the stem "a is a prefix of the stem "ab, just as the string "a" is a prefix of "ab".
func stemOf(v history.Value) (stem string, isText bool) {
	if _, isText := escapedText(v); isText {
		return string(v[:len(v)-1]), true
	}
	return string(v), false
}

func newStoreIndex(ops []history.Op) storeIndex {
	var stores []int
	for i, op := range ops {
		if _, changes := inspect.StoredValue(op); changes && op.In.F != history.Append {
			stores = append(stores, i)
		}
	}
	slices.SortFunc(stores, func(a, b int) int { return cmp.Compare(ops[a].Invoke, ops[b].Invoke) })
	x := storeIndex{byStem: map[string][]overwriteSummary{}}
	for _, i := range stores {
		stem, isText := stemOf(ops[i].In.Value)
		summaries := x.byStem[stem]
		last := overwriteSummary{latest: noDeadline, runnerUp: noDeadline}
		if len(summaries) > 0 {
			last = summaries[len(summaries)-1]
		} else if isText {
			x.lengths = append(x.lengths, len(stem))
		}
		x.byStem[stem] = append(summaries, last.with(ops[i]))
	}
	slices.Sort(x.lengths)
	x.lengths = slices.Compact(x.lengths)
	return x
}

// with returns a summary that also covers op, the next operation that writes the same value.
func (s overwriteSummary) with(op history.Op) overwriteSummary {
	s.invoke = op.Invoke
	switch deadline := inspect.Deadline(op); {
	case op.ID == s.latestID:
		s.latest = max(s.latest, deadline)
	case deadline > s.latest:
		s.latest, s.latestID, s.runnerUp = deadline, op.ID, s.latest
	default:
		s.runnerUp = max(s.runnerUp, deadline)
	}
	return s
}

// lastPossibleStore returns the latest time at which the key may have been overwritten, given that "read" returned
// "found". Between that time and the read, only appends can have changed the key.
//
// Say that the read returned "ab". The last overwrite must have written "ab" or a prefix such as "a", or have
// deleted the key. The result is the latest end of any such update, or -1 (noIndex) if there is none.
func (i storeIndex) lastPossibleStore(read history.Op, found history.Value) int {
	stem, isText := stemOf(found)
	latest := i.latestWriteEnd(read, stem)
	if isText {
		latest = max(latest, i.latestWriteEnd(read, string(history.Absent)))
		for _, length := range i.lengths {
			if length >= len(stem) {
				break
			}
			latest = max(latest, i.latestWriteEnd(read, stem[:length]))
		}
	}
	if latest == noDeadline {
		return noIndex
	}
	return latest
}

// latestWriteEnd looks at the operations that wrote one particular value, and that began before "read" ended. It
// returns the latest time at which one of them can have taken effect, or noDeadline if there are none. stem
// identifies the value, and must come from stemOf.
//
// "read" may be a compare-and-set that writes the value itself. That write does not count.
func (i storeIndex) latestWriteEnd(read history.Op, stem string) int {
	summaries := i.byStem[stem]
	n, _ := slices.BinarySearchFunc(summaries, read.Complete, func(s overwriteSummary, at int) int {
		return cmp.Compare(s.invoke, at)
	})
	switch {
	case n == 0:
		return noDeadline
	case summaries[n-1].latestID == read.ID:
		return summaries[n-1].runnerUp
	default:
		return summaries[n-1].latest
	}
}
