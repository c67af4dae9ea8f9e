package replica

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
)

// The sizes of a catchUpRun are about 1/256 of those of a real node with a state of 256 MB.
const (
	catchUpChunks     = 1000
	catchUpChunkBytes = 1 << 10
	catchUpLogBytes   = 256 << 10
)

// catchUpConditions describes the load, the link to the follower and the follower's disk. Times are in milliseconds.
type catchUpConditions struct {
	writeEvery, valueBytes int
	bytesPerMs             int // 0 means no limit
	jitter                 int // reorders messages
	loss                   float64
	syncTime               int
}

// catchUpRun adds a follower to a cluster of one, over a link with round trips of 30 ms.
type catchUpRun struct {
	catchUpConditions
	leader, follower *Replica
	rand             *rand.Rand
	inputs           map[catchUpSlot][]Input

	now, linkFreeAt, diskFreeAt int

	snapshots                map[uint64]bool // the indexes of the snapshots begun
	chunksSent, chunksStaged int
}

type catchUpSlot struct {
	to *Replica
	at int
}

func newCatchUpRun(t *testing.T, conditions catchUpConditions) *catchUpRun {
	start := func(id raft.ID, disk Disk) *Replica {
		r, err := New(Config{
			ID: id, ElectionTimeout: 250 * time.Millisecond, HeartbeatInterval: 50 * time.Millisecond,
			RequestTimeout: time.Second, SnapshotMargin: 40, ChunkBytes: catchUpChunkBytes,
			Bounds: limits.Bounds{LogBytes: catchUpLogBytes, AppendBytes: 4 << 10, InflightBytes: 12 << 10},
		}, disk, 0)
		require.NoError(t, err)
		return r
	}
	disk := Founding(raft.NewConfiguration(raft.Server{ID: "a"}))
	disk.State.Items = map[string]kv.Item{}
	for i := range catchUpChunks {
		disk.State.Items[fmt.Sprint(i)] = kv.Item{Value: strings.Repeat("v", catchUpChunkBytes-70), Revision: 1}
	}

	c := &catchUpRun{
		catchUpConditions: conditions, leader: start("a", disk), follower: start("b", Disk{}),
		rand: rand.New(rand.NewPCG(1, 1)), inputs: map[catchUpSlot][]Input{}, snapshots: map[uint64]bool{},
	}
	c.schedule(c.leader, 600, Request{ID: 1, Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "b"}}})
	return c
}

func (c *catchUpRun) schedule(to *Replica, at int, in Input) {
	slot := catchUpSlot{to, at}
	c.inputs[slot] = append(c.inputs[slot], in)
}

// advance runs one millisecond.
func (c *catchUpRun) advance() {
	c.now++
	if c.now%c.writeEvery == 0 {
		put := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("w", c.valueBytes)}
		c.schedule(c.leader, c.now, Request{ID: uint64(c.now) + 1, Command: put})
	}

	for _, r := range []*Replica{c.leader, c.follower} {
		if c.now%10 == 0 {
			c.schedule(r, c.now, Tick{})
		}
		slot := catchUpSlot{r, c.now}
		if len(c.inputs[slot]) == 0 {
			continue
		}
		for _, e := range r.Step(time.Duration(c.now)*time.Millisecond, c.inputs[slot]...) {
			c.execute(r, e)
		}
		delete(c.inputs, slot)
	}
}

func (c *catchUpRun) execute(r *Replica, e Effect) {
	switch e := e.(type) {
	case Stage:
		c.chunksStaged++
	case Persist:
		at := c.now
		if r == c.follower {
			c.diskFreeAt = max(c.diskFreeAt, c.now+c.syncTime)
			at = c.diskFreeAt
		}
		c.schedule(r, at+1, Persisted{Token: e.Token})
	case Send:
		if e.Message.Type == raft.Snapshot {
			c.snapshots[e.Message.Meta.Index] = true
			c.chunksSent++
		}
		to, at := c.follower, c.now
		if r == c.follower {
			to = c.leader
		} else if c.bytesPerMs > 0 {
			c.linkFreeAt = max(c.linkFreeAt, c.now) + len(e.Data)/c.bytesPerMs
			at = c.linkFreeAt
		}
		if c.rand.Float64() >= c.loss {
			c.schedule(to, at+15+c.rand.IntN(c.jitter+1), Received{From: r.cfg.ID, Data: e.Data})
		}
	}
}

func TestOneSnapshotSufficesWhileWritesGoOn(t *testing.T) {
	for _, test := range []struct {
		name    string
		seconds int
		catchUpConditions
	}{
		{"fast writes", 10, catchUpConditions{writeEvery: 5, valueBytes: 800}},
		{"tiny writes", 10, catchUpConditions{writeEvery: 1}},
		{"slow link", 120, catchUpConditions{writeEvery: 50, valueBytes: 900, bytesPerMs: 32}},
		{"chunks outlast the timeout", 600, catchUpConditions{writeEvery: 1000, valueBytes: 200, bytesPerMs: 3}},
		{"reordering", 20, catchUpConditions{writeEvery: 50, valueBytes: 800, jitter: 10}},
		{"loss", 40, catchUpConditions{writeEvery: 50, valueBytes: 800, loss: 0.05}},
		{"slow disk", 30, catchUpConditions{writeEvery: 50, valueBytes: 800, syncTime: 100}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCatchUpRun(t, test.catchUpConditions)
			for c.now < 1000*test.seconds && !c.leader.Status().Configuration.Voter("b") {
				c.advance()
			}
			t.Logf("%d ms, %d chunks", c.now, c.chunksSent)

			require.Len(t, c.snapshots, 1)
			require.True(t, c.leader.Status().Configuration.Voter("b"))
			if test.loss == 0 {
				require.Equal(t, c.chunksStaged, c.chunksSent, "a chunk was sent twice")
			}
		})
	}
}

func TestACrawlingFollowerCostsABoundedLog(t *testing.T) {
	c := newCatchUpRun(t, catchUpConditions{writeEvery: 5, valueBytes: 1000, bytesPerMs: 10})
	longest := 0
	for c.now < 20_000 {
		c.advance()
		longest = max(longest, len(c.leader.raft.Entries()))
	}
	require.Less(t, longest*c.valueBytes, catchUpLogBytes+catchUpChunks*catchUpChunkBytes)
	require.Greater(t, c.leader.Status().Applied, uint64(3900), "the writers were slowed")
}

func TestAHungDiskStopsASnapshot(t *testing.T) {
	c := newCatchUpRun(t, catchUpConditions{writeEvery: 10})
	for c.chunksStaged < 100 {
		c.advance()
	}

	c.syncTime = 1e9
	for range 10_000 {
		c.advance()
	}
	require.Less(t, c.chunksStaged, 150)
	require.Nil(t, c.leader.outgoing)
	require.Less(t, len(c.leader.raft.Entries()), 100)
}

func TestRepliesDoNotPileUpBehindAHungDisk(t *testing.T) {
	c := newCatchUpRun(t, catchUpConditions{writeEvery: 1e9, syncTime: 1e9})
	heldAt := func(until int) (n int) {
		for c.now < until {
			c.advance()
		}
		for _, p := range c.follower.persists {
			n += len(p.messages)
		}
		return n
	}
	early := heldAt(2000)
	require.Positive(t, early)
	require.Equal(t, early, heldAt(10_000))
}
