package replica

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
)

const (
	largeValueBytes = 512 << 10
	// backlogEntries commands on a large value need several steps.
	backlogEntries = 4 * limits.ApplyBytesMax / largeValueBytes
)

var smallAppend = kv.Command{Op: kv.Append, Key: "large", Value: "y"}

// restartWithBacklog restarts a server with a log that it has not applied. The log stores a large value, and then
// repeats the command in one session.
func (c *cluster) restartWithBacklog(id raft.ID, command kv.Command) {
	d := c.disks[id]
	add := func(command kv.Command) {
		index := d.Base.Index + uint64(len(d.Entries)) + 1
		d.Entries = append(d.Entries, raft.Entry{Index: index, Term: 1, Kind: raft.Command, Data: kv.Encode(command)})
	}

	add(kv.Command{Op: kv.Put, Key: "large", Value: strings.Repeat("x", largeValueBytes)})
	for i := range uint64(backlogEntries) {
		command.Client, command.Seq = "c", i+1
		add(command)
	}
	c.restart(id)
}

// awaitBacklog lets the only server elect itself, which commits its log.
func (c *cluster) awaitBacklog() *Replica {
	r := c.replicas["n1"]
	c.step("n1", TimeOut{}, Tick{})
	require.True(c.t, r.HasBacklog())
	return r
}

func TestAStepAppliesABoundedBatch(t *testing.T) {
	txn := func(ops ...kv.TxnOp) kv.Command { return kv.Command{Op: kv.Transact, Txn: &kv.Txn{Then: ops}} }
	appendOp := kv.TxnOp{Op: kv.Append, Key: "large", Value: "y"}
	for name, command := range map[string]kv.Command{
		"append":                 smallAppend,
		"failed compare-and-set": {Op: kv.CompareAndSet, Key: "large", Expect: "other"},
		"append in transaction":  txn(appendOp),
		"read in transaction":    txn(kv.TxnOp{Query: &kv.Query{Key: "large"}}),
		"range in transaction":   txn(kv.TxnOp{Query: &kv.Query{Key: "a", Range: true}}),
		"failed transaction":     txn(appendOp, kv.TxnOp{Op: kv.Increment, Key: "large", Delta: 1}),
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1)
			c.restartWithBacklog("n1", command)
			r := c.awaitBacklog()

			next := r.Status().Applied + 1
			for r.HasBacklog() {
				bytes := 0
				for _, e := range r.Step(c.now) {
					change := e.(Apply).Change
					require.Equal(t, next, change.Applied)
					next++
					bytes += change.Bytes()
				}
				require.Less(t, bytes, limits.ApplyBytesMax+2*largeValueBytes)
			}
			require.Equal(t, r.Status().LastIndex, r.Status().Applied)
		})
	}
}

func TestAReadWaitsForTheBacklog(t *testing.T) {
	c := newCluster(t, 1)
	c.restartWithBacklog("n1", smallAppend)
	c.awaitBacklog()

	read := c.request("n1", get("large"))
	require.NotContains(t, c.replies, read)
	c.run(200 * time.Millisecond)
	require.Equal(t, largeValueBytes+backlogEntries, len(c.ok(read).Value))
}

func TestCompactionSparesTheBacklog(t *testing.T) {
	c := newClusterWith(t, 1, Config{SnapshotMargin: 1})
	c.restartWithBacklog("n1", smallAppend)
	status := c.awaitBacklog().Status()
	require.Equal(t, status.Applied, status.FirstIndex)

	c.restart("n1")
	c.run(time.Second)
	require.Equal(t, largeValueBytes+backlogEntries, len(c.disks["n1"].State.Items["large"].Value))
}

func TestAFollowerWithAFullBacklogTakesOnlyHeartbeats(t *testing.T) {
	for name, bounds := range map[string]limits.Bounds{"entries": {InflightEntries: 8}, "bytes": {InflightBytes: 100}} {
		t.Run(name, func(t *testing.T) {
			c := newClusterWith(t, 2, Config{Bounds: bounds})
			c.restartWithBacklog("n2", smallAppend)
			follower := c.replicas["n2"]
			last := follower.Status().LastIndex
			m := raft.Message{Type: raft.Append, From: "n1", To: "n2", Term: 1, Index: last, LogTerm: 1, Commit: last}
			c.step("n2", Received{From: "n1", Data: encode(envelope{Raft: &m})})

			m.Entries = []raft.Entry{{Index: last + 1, Term: 1, Kind: raft.Command, Data: kv.Encode(smallAppend)}}
			withEntry := Received{From: "n1", Data: encode(envelope{Raft: &m})}
			c.mail = nil
			c.step("n2", withEntry)
			require.Equal(t, last, follower.Status().LastIndex)
			require.Len(t, c.mail, 1)
			reply, err := decode(c.mail[0].data, &raft.Message{})
			require.NoError(t, err)
			require.Equal(t, last, reply.Raft.Match)

			for follower.HasBacklog() {
				c.step("n2")
			}
			c.step("n2", withEntry)
			require.Equal(t, last+1, follower.Status().LastIndex)
		})
	}
}

func TestASnapshotReplacesTheBacklog(t *testing.T) {
	c := newCluster(t, 2)
	c.restartWithBacklog("n2", smallAppend)
	follower := c.replicas["n2"]
	last := follower.Status().LastIndex
	receive := func(m raft.Message) {
		m.From, m.To, m.Term = "n1", "n2", 1
		c.step("n2", Received{From: "n1", Data: encode(envelope{Raft: &m})})
	}
	receive(raft.Message{Type: raft.Append, Index: last, LogTerm: 1, Commit: last})
	require.True(t, follower.HasBacklog())

	meta := c.disks["n2"].Base
	meta.Index = last + 10
	data, _, _ := kv.New(1).Snapshot(limits.ChunkBytesMax).Chunk(0)
	receive(raft.Message{Type: raft.Snapshot, Meta: &meta, Data: data, Last: true})
	require.False(t, follower.HasBacklog())
	require.Equal(t, meta.Index, follower.Status().Applied)
	require.Empty(t, c.disks["n2"].State.Items)
}
