package models

import (
	"cmp"
	"math"
	"slices"

	"senkei/history"
)

// storeIndex indexes the stores of a KV by value. A store is an operation that may have replaced the whole
// value: a write, a compare-and-set or a delete.
type storeIndex struct {
	byStem  map[string][]storeSummary // by stemOf the stored value; each list is in order of invocation
	lengths []int                     // distinct lengths of the stems of stored texts, ascending
}

// storeSummary describes one store together with all earlier stores of the same value.
type storeSummary struct {
	invoke   int // invocation of the last of these stores
	latest   int // the latest deadline among them
	latestID int // ID of the operation with that deadline
	runnerUp int // the latest deadline among those with another ID, or noDeadline
}

const noDeadline = math.MinInt

// stemOf returns the encoding of v, without the closing quote if v is a text. One text can grow from another
// exactly if the other's stem is a prefix of its own.
func stemOf(v history.Value) (stem string, isText bool) {
	if _, isText := escapedText(v); isText {
		return string(v[:len(v)-1]), true
	}
	return string(v), false
}

func newStoreIndex(ops []history.Op) storeIndex {
	var stores []int
	for i, op := range ops {
		if _, changes := storedValue(op); changes && op.In.F != history.Append {
			stores = append(stores, i)
		}
	}
	slices.SortFunc(stores, func(a, b int) int { return cmp.Compare(ops[a].Invoke, ops[b].Invoke) })
	x := storeIndex{byStem: map[string][]storeSummary{}}
	for _, i := range stores {
		stem, isText := stemOf(ops[i].In.Value)
		summaries := x.byStem[stem]
		last := storeSummary{latest: noDeadline, runnerUp: noDeadline}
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

// with returns s extended by the next store, op.
func (s storeSummary) with(op history.Op) storeSummary {
	s.invoke = op.Invoke
	switch deadline := deadlineOf(op); {
	case op.ID == s.latestID:
		s.latest = max(s.latest, deadline)
	case deadline > s.latest:
		s.latest, s.latestID, s.runnerUp = deadline, op.ID, s.latest
	default:
		s.runnerUp = max(s.runnerUp, deadline)
	}
	return s
}

// lastPossibleStore bounds when the key was last overwritten before the given read, which returned `found`.
// Between the returned time and the read, only append operations can have changed the key.
//
// Say that the read returned "ab". The last overwrite must have stored "ab" or a prefix such as "a", or have
// deleted the key. lastPossibleStore returns the latest end of any such update, or -1 (noIndex) if there is
// none.
func (x storeIndex) lastPossibleStore(read history.Op, found history.Value) int {
	stem, isText := stemOf(found)
	latest := x.latestDeadline(read, stem)
	if isText {
		latest = max(latest, x.latestDeadline(read, string(history.Absent)))
		for _, length := range x.lengths {
			if length >= len(stem) {
				break
			}
			latest = max(latest, x.latestDeadline(read, stem[:length]))
		}
	}
	if latest == noDeadline {
		return noIndex
	}
	return latest
}

// latestDeadline returns the latest deadline of the stores with this stem that began before the read ended, or
// noDeadline. It leaves out the read itself, which may be a compare-and-set.
func (x storeIndex) latestDeadline(read history.Op, stem string) int {
	summaries := x.byStem[stem]
	n, _ := slices.BinarySearchFunc(summaries, read.Complete, func(s storeSummary, at int) int {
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
