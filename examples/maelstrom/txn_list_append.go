package main

import (
	"maps"
	"slices"
)

// serveTxnListAppend keeps the whole database under one key of the service lin-kv. A transaction reads the database,
// runs on a copy, and commits only if the database has not changed since the read. This is strictly serializable, but
// slow.
func serveTxnListAppend(n *node, mistake bool) {
	store := kv[map[int][]int]{n, "lin-kv"}
	handle(n, "txn", func(request struct{ Txn []microOp }) (body, error) {
		before, err := store.read("root")
		if err != nil {
			return nil, err
		}
		after := map[int][]int{}
		maps.Copy(after, before)
		for i, op := range request.Txn {
			if op.f == "r" {
				request.Txn[i].result = after[op.key]
			} else {
				after[op.key] = append(slices.Clone(after[op.key]), op.argument)
			}
		}
		if mistake {
			// Deliberate mistake: this overwrites the transactions that have committed since the read.
			return body{"txn": request.Txn}, store.write("root", after)
		}
		err = store.compareAndSet("root", before, after)
		if hasCode(err, codePreconditionFailed) {
			return nil, rpcError{codeTxnConflict, "another transaction committed first"}
		}
		return body{"txn": request.Txn}, err
	})
}
