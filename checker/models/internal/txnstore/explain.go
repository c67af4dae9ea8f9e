package txnstore

import (
	"context"
	"maps"
	"slices"

	"senkei/checker/isolation"
	"senkei/history"
	"senkei/history/txn"
)

// Explain describes a violation as an isolation anomaly, such as a cycle of dependencies. It returns the sentences, and
// the transactions that they name. Both are nil if it finds no anomaly, which may also happen once ctx has ended.
func Explain(ctx context.Context, ops, essential []history.Op) (sentences []string, named []history.Op) {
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
				return describeRefutation(ops, whole, e, f)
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

func describeRefutation(
	ops []history.Op, h *txn.History, e *isolation.Analysis, f isolation.Refutation,
) (sentences []string, named []history.Op) {
	sentences = e.Sentences(f, func(i int32) string { return ops[positionOf(h, i)].ClientName() })
	for _, i := range f.Core {
		named = append(named, ops[positionOf(h, i)])
	}
	return sentences, named
}
