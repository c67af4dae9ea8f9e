// Package parallel runs checkers on a stored history. The checkers themselves are pure. This package spreads
// their work over all processors, and enforces a budget of time and memory.
//
// It also makes sure that a history that proves nothing, such as one in which no operation succeeded, is
// never reported as valid. Package pipeline and the harness build on this package.
package parallel

import (
	"context"
	"iter"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/history/spill"
)

// History is a history that is being checked. A short history keeps all its operations in memory (see [Hold]).
// A long history is spilled to a spill.Store, and loaded one key at a time (see [Spill]). It then needs
// memory only for the list of keys, and for the operations of the keys being checked.
type History struct {
	// If the history is too long to keep in memory, History.Ops holds only a sample of its operations, for the
	// report. The faults, leaders and notes are always complete.
	history.History
	Evidence Evidence
	Duration time.Duration // the time at which the last operation ended

	index      keyIndex
	spillStore *spill.Store // nil if all operations are in memory
	sample     sampler
	gone       map[string]bool
	err        error
}

// keyIndex gives access to the operations of each key. The key argument is an index into Keys().
type keyIndex interface {
	Keys() []string
	Len(key int) int
	Ops(key int) ([]history.Op, error)
}

type memoryIndex struct{ history.Groups }

func (i memoryIndex) Ops(key int) ([]history.Op, error) { return i.Groups.Ops(key), nil }

// Lookup returns the operations of a key. It is safe for concurrent use.
type Lookup func(key string) ([]history.Op, error)

// Hold wraps a history that is already in memory. For a history that is too long for that, use [Spill].
func Hold(whole history.History) *History {
	h := &History{History: whole, index: memoryIndex{whole.Groups()}, gone: map[string]bool{}}
	h.Evidence.addIgnored(whole.Ignored)
	for i := range whole.Ops {
		h.count(&whole.Ops[i])
	}
	h.Evidence.faults = h.Faults
	return h
}

// Spill builds a history whose operations are stored by key in a spill.Store, instead of being held
// in memory. The caller must close the result.
//
// The callback "read" supplies the history. It must pass each operation to put, and then return the rest of
// the history, such as its faults.
func Spill(read func(put func(*history.Op) error) (history.History, error)) (*History, error) {
	spillStore := spill.NewStore("")
	h := &History{index: spillStore, spillStore: spillStore, gone: map[string]bool{}}
	rest, err := read(func(op *history.Op) error {
		h.count(op)
		h.sample.put(op)
		return spillStore.Put(op)
	})
	if err != nil {
		_ = spillStore.Close() // the file is temporary, so an error does not matter
		return nil, err
	}
	h.History, h.Evidence.faults = rest, rest.Faults
	h.Evidence.addIgnored(rest.Ignored)
	h.Ops = sortedByID(h.sample.ops)
	return h, nil
}

func (h *History) count(op *history.Op) {
	h.Evidence.Add(op)
	if op.IsGone() {
		h.gone[op.In.Key] = true
	}
	h.Duration = max(h.Duration, op.End)
}

// InMemory reports whether h.Ops holds all operations.
func (h *History) InMemory() bool { return h.spillStore == nil }

// Close releases the spill.Store of a history that was built by [Spill]. For any other history, it does
// nothing.
func (h *History) Close() error {
	if h.InMemory() {
		return nil
	}
	return h.spillStore.Close()
}

// Keys returns the keys in ascending order.
func (h *History) Keys() []string { return h.index.Keys() }

// BusiestKey returns the key with the most operations. The first such key wins a tie. It returns false if there are no
// keys.
func (h *History) BusiestKey() (key string, ok bool) {
	most := 0
	for i, k := range h.Keys() {
		if n := h.index.Len(i); n > most {
			key, most = k, n
		}
	}
	return key, most > 0
}

// Gone reports whether a node said that the key's data no longer exists. That is the case if an operation on
// the key failed with the error text history.Gone.
func (h *History) Gone(key string) bool { return h.gone[key] }

// Lookup returns a function that finds the operations of a key. For a key that is not in the history, that function
// returns no operations.
func (h *History) Lookup() Lookup {
	positions := map[string]int{}
	for i, key := range h.Keys() {
		positions[key] = i
	}
	return func(key string) ([]history.Op, error) {
		i, ok := positions[key]
		if !ok {
			return nil, nil
		}
		return h.index.Ops(i)
	}
}

// ByKey yields all operations, grouped by key. For a long history, it loads them from the spill.Store. If that
// fails, the iteration stops early, and [History.Err] says why.
func (h *History) ByKey() iter.Seq2[string, []history.Op] {
	return func(yield func(string, []history.Op) bool) {
		for i, key := range h.Keys() {
			ops, err := h.index.Ops(i)
			if err != nil {
				h.err = err
				return
			}
			if !yield(key, ops) {
				return
			}
		}
	}
}

// Err returns the error that made an iteration over [History.ByKey] stop early, or nil if there was none.
func (h *History) Err() error { return h.err }

// ByKeyIfSampled gives the HTML report access to the operations that h.Ops lacks (see report.Report.All). It
// returns h.ByKey() if h.Ops is only a sample, and nil if h.Ops is complete.
func (h *History) ByKeyIfSampled() iter.Seq2[string, []history.Op] {
	if h.InMemory() {
		return nil
	}
	return h.ByKey()
}

// NeedsWhole reports whether p requires the whole history in memory.
func NeedsWhole(p checker.Property) bool {
	_, keyed := p.(checker.Keyed)
	_, scanned := p.(checker.Scanned)
	return !keyed && !scanned
}

// Check checks whether the history has the property p. Some properties need all operations in memory at once
// (see [NeedsWhole]). Check panics if p is one of them, but the history was built by [Spill].
func (h *History) Check(ctx context.Context, p checker.Property, lim checker.Limits) checker.Verdict {
	switch p := p.(type) {
	case checker.Keyed:
		return CheckKeys(ctx, p, lim, h.Keys(), h.Lookup(), h.Faults)
	case checker.Scanned:
		if v, done := Await(ctx, func() checker.Verdict { return p.Scan(h.ByKey(), h.Faults) }); done {
			return v
		}
		return OutOfBudget(ctx, p.Name(), "")
	}
	if !h.InMemory() {
		panic("judge: the property " + p.Name() + " needs the whole history")
	}
	task := Task{
		Check: func(ctx context.Context, lim checker.Limits) checker.Verdict { return p.Check(ctx, h.History, lim) },
		Stuck: stuckVerdict(p.Name(), ""),
	}
	return Run(ctx, lim, []Task{task})[0]
}
