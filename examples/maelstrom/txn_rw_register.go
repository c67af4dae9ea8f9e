package main

import (
	"cmp"
	"sync"
)

// write is a value that a transaction wrote to a register. The Time field comes from a Lamport clock. Time and Node
// together identify the transaction.
type write struct {
	Key, Value int
	Time       int
	Node       string
}

// serveTxnRWRegister runs each transaction on the node's own copy of the registers, and replicates the writes
// later. A partition therefore cannot block a transaction.
//
// Each transaction gets a Lamport time that is higher than the time of every write it can see. Among the
// writes to a register, the one with the highest time wins, and the node's name breaks ties. So a transaction
// only ever reads or overwrites the writes of transactions that are earlier in this order, and these
// dependencies cannot form a cycle. This gives read committed isolation, but nothing stronger.
func serveTxnRWRegister(n *node, mistake bool) {
	var mu sync.Mutex
	var clock int
	registers := map[int]write{}

	peers := newOutbox(n, func(writes []write) {
		mu.Lock()
		defer mu.Unlock()
		for _, w := range writes {
			clock = max(clock, w.Time)
			old := registers[w.Key]
			order := cmp.Or(cmp.Compare(w.Time, old.Time), cmp.Compare(w.Node, old.Node))
			if mistake && order == 0 {
				// Deliberate mistake: drop a write as a duplicate if it has the same Lamport time and node as
				// the stored write. But two writes to a key in one transaction also share their time and node.
				// The second one is dropped, and the first value stays visible.
				continue
			}
			if order >= 0 {
				registers[w.Key] = w
			}
		}
	})
	handle(n, "txn", func(request struct{ Txn []microOp }) (body, error) {
		mu.Lock()
		defer mu.Unlock()
		clock++
		var writes []write
		for i, op := range request.Txn {
			if op.f == "w" {
				registers[op.key] = write{op.key, op.argument, clock, n.id}
				writes = append(writes, registers[op.key])
			} else if w, ok := registers[op.key]; ok {
				request.Txn[i].result = w.Value
			}
		}
		peers.add(writes...) // in one call, so that peers receive and apply the writes together
		return body{"txn": request.Txn}, nil
	})
}
