package txnstore

import (
	"fmt"
	"slices"

	"senkei/history"
)

// Cache holds decoded transactions, so that a search does not decode one at every step. The zero value is an empty
// cache, which decodes on demand.
type Cache struct {
	decoded map[history.Value][]history.Micro
}

// NewCache decodes the transactions in ops.
func NewCache(ops []history.Op) Cache {
	decoded := make(map[history.Value][]history.Micro, len(ops))
	for i := range ops {
		if done := ops[i].Done(); decoded[done] == nil {
			decoded[done] = slices.Collect(done.Micros())
		}
	}
	return Cache{decoded}
}

// Micros returns the micro-operations of the transaction op: its reads, writes and appends, in order. It panics if op
// is not a transaction.
func (c Cache) Micros(op *history.Op) []history.Micro {
	if op.In.F != history.Txn {
		panic(fmt.Sprintf("models: a store has no function %q", op.In.F))
	}

	done := op.Done()
	if micros, ok := c.decoded[done]; ok {
		return micros
	}
	return slices.Collect(done.Micros())
}
