package sim

import (
	"slices"
	"strings"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// boundaryRequests has one function for each limit of Senkei's own Raft node, such as the maximum key length.
// With "over" = 0, the function returns a valid request, usually right at the limit. With "over" = 1, it
// returns a request one step past the limit.
//
// Changing this list changes the runs of existing seeds, because operator.tryLimit picks from it by a
// random index.
var boundaryRequests = []func(over int) replica.Request{
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Delete, Key: filler(limits.KeyBytesMax + over)})
	},
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Delete, Key: []string{"\x00", ""}[over]})
	},
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Put, Key: "~1", Value: []string{"\x00é\U0010ffff", "\xff"}[over]})
	},
	func(over int) replica.Request { // a valid value of a megabyte would slow every run down
		return writeRequest(kv.Command{Op: kv.Put, Key: "~1", Value: filler(over * (limits.ValueBytesMax + 1))})
	},
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Append, Key: "~1", Lease: uint32(over)})
	},
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Delete, Key: "~1", Seq: uint64(over)})
	},
	func(over int) replica.Request {
		return writeRequest(kv.Command{Op: kv.Renew, Key: "~1", Revision: uint64(1 - over)})
	},
	func(over int) replica.Request {
		exists := kv.Compare{Key: "~0", Target: kv.Exists, Relation: kv.Equal}
		return txnRequest(kv.Txn{Compares: slices.Repeat([]kv.Compare{exists}, limits.TxnOpsMax+over)})
	},
	func(over int) replica.Request {
		return txnRequest(kv.Txn{Else: slices.Repeat([]kv.TxnOp{{Op: kv.Delete, Key: "~0"}}, limits.TxnOpsMax+over)})
	},
	func(over int) replica.Request {
		third := filler(over * limits.TxnBytesMax / 3)
		put := []kv.TxnOp{{Op: kv.Put, Key: "~0", Value: third}}
		return txnRequest(kv.Txn{
			Compares: []kv.Compare{{Key: "~0", Target: kv.Value, Relation: kv.Less, Value: third}}, Then: put,
			Else: put,
		})
	},
	func(over int) replica.Request {
		return readRequest(kv.Query{Key: filler(limits.KeyBytesMax + over)}, replica.Stale)
	},
	func(over int) replica.Request {
		return readRequest(kv.Query{Range: true, Key: "~", Limit: limits.RangeItemsMax + over}, replica.Linearizable)
	},
	func(over int) replica.Request {
		return readRequest(kv.Query{Range: true, Key: "~1", End: []string{"~1", "~0"}[over]}, replica.Lease)
	},
	func(over int) replica.Request {
		return replica.Request{Watch: &kv.Watch{Query: kv.Query{Key: filler(limits.KeyBytesMax + over)}}}
	},
	func(over int) replica.Request {
		return replica.Request{
			Change: &raft.Change{
				Kind: raft.RemoveServer, Server: raft.Server{ID: raft.ID(filler(limits.IDBytesMax + over))},
			},
		}
	},
}

func filler(bytes int) string { return strings.Repeat("~", bytes) }

func writeRequest(c kv.Command) replica.Request { return replica.Request{Command: c} }

func txnRequest(t kv.Txn) replica.Request { return writeRequest(kv.Command{Op: kv.Transact, Txn: &t}) }

func readRequest(q kv.Query, c replica.Consistency) replica.Request {
	return replica.Request{Read: &replica.Read{Query: q, Consistency: c}}
}
