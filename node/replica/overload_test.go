package replica

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
)

// newClusterWithKeys returns a cluster of three whose store holds the item under the keys k0, k1 and so on.
func newClusterWithKeys(t *testing.T, cfg Config, keys int, item kv.Item) (*cluster, raft.ID) {
	c := newClusterWith(t, 3, cfg)
	item.Revision = 1
	for _, id := range c.ids {
		c.disks[id].State.Items = map[string]kv.Item{}
		for i := range keys {
			c.disks[id].State.Items[fmt.Sprint("k", i)] = item
		}
		c.restart(id)
	}
	return c, c.leader()
}

// outcomeOf sends a request, and returns its error.
func (c *cluster) outcomeOf(to raft.ID, r Request) *Error {
	id := c.request(to, r)
	c.run(20 * time.Millisecond)
	require.Contains(c.t, c.replies, id)
	return c.replies[id].Err
}

func txnOf(ops ...kv.TxnOp) Request {
	return Request{Command: kv.Command{Op: kv.Transact, Txn: &kv.Txn{Then: ops}}}
}

func TestScansTakeTurnsAndLetSmallRequestsPass(t *testing.T) {
	all := kv.Prefix("k")
	for name, scan := range map[string]Request{
		"leader":      {Read: &Read{Query: all}},
		"follower":    {Read: &Read{Query: all}, Forward: true},
		"stale":       {Read: &Read{Query: all, Consistency: Stale}},
		"transaction": txnOf(kv.TxnOp{Query: &all}),
	} {
		t.Run(name, func(t *testing.T) {
			c, asked := newClusterWithKeys(t, Config{}, limits.RangeItemsMax, kv.Item{})
			if scan.Forward {
				asked = c.otherThan(asked)
			}
			var ids []uint64
			for range 50 {
				ids = append(ids, c.request(asked, scan))
			}

			require.Nil(t, c.outcomeOf(asked, Request{Read: &Read{Query: kv.Prefix("k999")}, Forward: true}))
			require.Less(t, len(c.replies), len(ids))

			c.run(time.Second)
			for _, id := range ids {
				c.ok(id)
			}
		})
	}
}

func TestWatchesThatCatchUpTakeTurns(t *testing.T) {
	const events = 1000
	c := newCluster(t, 1)
	leader := c.leader()
	for range events {
		c.request(leader, put("k", "v"))
	}

	var last uint64
	for range limits.ScanItemsMax/events + 1 {
		last = c.request(leader, Request{Watch: &kv.Watch{Query: kv.Prefix("k"), After: 1}})
	}
	require.NotContains(t, c.replies, last)
	c.run(10 * time.Millisecond)
	require.Len(t, c.replies[last].Result.Events, events)
}

func TestScansDoNotPileUpInTheLog(t *testing.T) {
	c, leader := newClusterWithKeys(t, Config{}, limits.RangeItemsMax, kv.Item{})
	before := c.replicas[leader].Status().LastIndex
	c.stalled[leader] = nil

	scan := txnOf(kv.TxnOp{Query: new(kv.Prefix("k"))})
	var queued uint64
	for range 1 + limits.QueuedTxnScansMax {
		queued = c.request(leader, scan)
	}
	overloaded := &Error{Code: Overloaded, Definite: true}
	require.Equal(t, overloaded, c.outcomeOf(leader, scan))

	c.run(time.Second)
	require.Equal(t, overloaded, c.replies[queued].Err)
	require.Equal(t, before+1, c.replicas[leader].Status().LastIndex)
}

func TestManyLeasesEndInBatches(t *testing.T) {
	const keys = limits.InheritedLeasesMax + 100
	c, leader := newClusterWithKeys(t, Config{}, keys, kv.Item{Lease: 500})
	r := c.replicas[leader]
	before := r.Status().LastIndex

	c.stalled[leader] = nil
	c.run(700 * time.Millisecond)
	require.Equal(t, before+limits.ExpiriesMax, r.Status().LastIndex)

	held := c.stalled[leader]
	delete(c.stalled, leader)
	for _, p := range held {
		c.persist(leader, p)
	}
	c.run(100 * time.Millisecond)
	require.Zero(t, r.Status().StoreBytes)
	require.Equal(t, before+keys, r.Status().LastIndex)
}

func TestAStoreAboveItsQuotaRefusesOnlyGrowth(t *testing.T) {
	c, leader := newClusterWithKeys(t, Config{QuotaBytes: 100}, 10, kv.Item{Value: "9", Lease: 1000})
	for _, grows := range []Request{
		put("new", ""),
		put("k0", "10"),
		{Command: kv.Command{Op: kv.Append, Key: "k0", Value: "v"}},
		{Command: kv.Command{Op: kv.Increment, Key: "k0", Delta: 1}},
		{Command: kv.Command{Op: kv.CompareAndSet, Key: "new", ExpectAbsent: true}},
		txnOf(kv.TxnOp{Op: kv.Put, Key: "new"}),
	} {
		grows.Forward = true
		require.Equal(t, &Error{Code: QuotaExceeded, Definite: true}, c.outcomeOf(c.otherThan(leader), grows))
	}

	for _, allowed := range []Request{
		put("k0", "8"),
		{Read: &Read{Query: kv.Prefix("k")}},
		{Command: kv.Command{Op: kv.Delete, Key: "k0"}},
		{Command: kv.Command{Op: kv.Renew, Key: "k1", Revision: 1}},
		txnOf(kv.TxnOp{Op: kv.Delete, Key: "k2"}, kv.TxnOp{Query: &kv.Query{Key: "k3"}}),
		{Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n4"}}},
	} {
		require.Nil(t, c.outcomeOf(leader, allowed))
	}

	c.run(2 * time.Second) // the leases end
	require.Nil(t, c.outcomeOf(leader, put("new", "")))
}

func TestQuotaCountsOpenWritesButNotRetries(t *testing.T) {
	c := newClusterWith(t, 3, Config{QuotaBytes: 1000})
	leader, value := c.leader(), strings.Repeat("v", 600)
	first := Request{Command: kv.Command{Op: kv.Append, Key: "a", Value: value, Client: "c", Seq: 1}}

	c.request(leader, first)
	require.Equal(t, &Error{Code: QuotaExceeded, Definite: true}, c.outcomeOf(leader, put("b", value)))
	require.Nil(t, c.outcomeOf(leader, first))
	require.Nil(t, c.outcomeOf(leader, put("b", "small")))
}

func TestAFollowerAppliesWritesBeyondItsOwnQuota(t *testing.T) {
	c := newCluster(t, 3)
	leader := c.leader()
	follower := c.otherThan(leader)
	c.config.QuotaBytes = 1
	c.restart(follower)

	require.Nil(t, c.outcomeOf(leader, put("x", "v")))
	c.run(200 * time.Millisecond)
	require.Equal(t, c.replicas[leader].Status().StateHash, c.replicas[follower].Status().StateHash)
}

func TestSmallWritesToLargeValuesTakeTurns(t *testing.T) {
	const burst = 30
	large := kv.Item{Value: strings.Repeat("v", 1_000_000), Lease: 60_000}
	for name, write := range map[string]Request{
		"append":        {Command: kv.Command{Op: kv.Append, Key: "k0", Value: "v"}},
		"failing cas":   {Command: kv.Command{Op: kv.CompareAndSet, Key: "k0"}},
		"renew":         {Command: kv.Command{Op: kv.Renew, Key: "k0", Revision: 1}},
		"delete":        {Command: kv.Command{Op: kv.Delete, Key: "k0"}},
		"overwrite":     put("k0", "v"),
		"append in txn": txnOf(kv.TxnOp{Op: kv.Append, Key: "k0", Value: "v"}),
		"get in txn":    txnOf(kv.TxnOp{Query: &kv.Query{Key: "k0"}}),
		"range in txn":  txnOf(kv.TxnOp{Query: new(kv.Prefix("k"))}),
	} {
		t.Run(name, func(t *testing.T) {
			c, leader := newClusterWithKeys(t, Config{}, 1, large)
			r := c.replicas[leader]
			before := r.Status().LastIndex
			var ids []uint64
			for range burst {
				ids = append(ids, c.request(leader, write))
			}
			paced := r.Status().LastIndex
			require.Less(t, paced, before+burst)

			c.request(leader, put("small", "v"))
			require.Equal(t, paced+1, r.Status().LastIndex)

			c.run(time.Second)
			for _, id := range ids {
				c.ok(id)
			}
		})
	}
}

func TestAppendsTakeTurnsBehindALargePutInTheLog(t *testing.T) {
	c := newCluster(t, 3)
	leader := c.leader()
	r := c.replicas[leader]
	before := r.Status().LastIndex

	c.request(leader, put("k", strings.Repeat("v", 1_000_000)))
	for range 10 {
		c.request(leader, Request{Command: kv.Command{Op: kv.Append, Key: "k", Value: "v"}})
	}
	require.Less(t, r.Status().LastIndex, before+10)
}

func TestQuotaKeepsRoomForAPutBehindADelete(t *testing.T) {
	value := strings.Repeat("v", 600)
	c := newClusterWith(t, 1, Config{QuotaBytes: 1000})
	leader := c.leader()
	require.Nil(t, c.outcomeOf(leader, put("a", value)))

	c.stalled[leader] = nil
	deleted := c.request(leader, Request{Command: kv.Command{Op: kv.Delete, Key: "a"}})
	c.request(leader, put("a", value))
	held := c.stalled[leader]
	delete(c.stalled, leader)
	c.persist(leader, held[0])
	c.ok(deleted)

	c.stalled[leader] = nil
	require.Equal(t, &Error{Code: QuotaExceeded, Definite: true}, c.outcomeOf(leader, put("b", value)))
}
