package models

import (
	"context"
	"maps"
	"slices"

	"senkei/checker/isolation"
	"senkei/history"
	"senkei/history/txn"
)

// Explain describes a violation as an isolation anomaly, such as a cycle of dependencies. essential holds a few
// transactions whose results contradict each other. Explain returns nil if it finds no anomaly.
func (store Store) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return store.ExplainContext(context.Background(), ops, essential, culprit)
}

// ExplainContext is like Explain, but may return nil once ctx has ended.
func (store Store) ExplainContext(ctx context.Context, ops, essential []history.Op, culprit history.Op) []string {
	sentences, _ := store.NarrateContext(ctx, ops, essential, culprit)
	return sentences
}

// NarrateContext is like ExplainContext, but also returns the transactions that the sentences name.
func (Store) NarrateContext(ctx context.Context, ops, essential []history.Op, _ history.Op) ([]string, []history.Op) {
	s := newStoreKeys(ops)
	// The isolation checker handles one kind of key at a time, so an anomaly that spans both kinds is not found.
	for _, kind := range []keyKind{listKey, registerKey} {
		whole := s.transactions(kind)
		those := map[int32]bool{}
		for i := range whole.Txns {
			if slices.ContainsFunc(essential, func(op history.Op) bool {
				return op.ID == ops[positionOf(whole, int32(i))].ID
			}) {
				those[int32(i)] = true
			}
		}
		e := isolation.Examine(whole)
		// Look for an anomaly among the essential transactions. If there is none, add the transactions that wrote
		// the values that they read, and look once more.
		for range 2 {
			suspects := slices.Sorted(maps.Keys(those))
			if f, ok := e.ExplainAmong(ctx, isolation.StrictSerializable, suspects); ok {
				return describeRefutation(ops, whole, e, f).parts()
			}
			for _, i := range suspects {
				for _, op := range whole.OpsOf(i) {
					if w := storerOf(whole, op); w >= 0 {
						those[w] = true
					}
				}
			}
		}
	}
	return nil, nil
}

// storerOf returns the transaction that wrote the value that op read. If op read a list, it returns the transaction
// that appended the last element. The result is negative if there is no such transaction.
func storerOf(h *txn.History, op txn.Op) int32 {
	v := op.Version
	switch {
	case op.Kind() == txn.Write, v == txn.Nothing, h.Lists && v == 0:
		return txn.Nobody
	case h.Lists:
		v = h.Orders[op.Key()][v-1]
	}
	return h.Versions[v].Writer
}

func describeRefutation(ops []history.Op, h *txn.History, e *isolation.Examination, f isolation.Refutation) *narrative {
	sentences := e.Sentences(f, func(i int32) string { return ops[positionOf(h, i)].Who() })
	told := &narrative{sentences: sentences}
	for _, i := range f.Core {
		told.about(ops[positionOf(h, i)])
	}
	return told
}
