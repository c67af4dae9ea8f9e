package replica

import (
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
)

// Inside holds details of a replica for display in a visualization. It complements Status.
type Inside struct {
	Vote    raft.ID       // the vote cast in Status.Term, or None
	Wait    time.Duration // time left until the server campaigns; 0 on a leader
	Stable  uint64        // the log is known to be durable here up to this index
	Entries []raft.Entry  // the log, starting at Status.FirstIndex
	Items   []kv.ItemRecord
}

// insideItems is the maximum number of keys in Inside.Items.
const insideItems = 8

// Inside returns the replica's internal state. The result is valid until the next Step, and must not be modified.
func (r *Replica) Inside() Inside {
	all := kv.Prefix("")
	all.Limit = insideItems
	return Inside{
		Vote: r.raft.Vote(), Wait: r.raft.Wait(), Stable: r.raft.Stable(), Entries: r.raft.Entries(),
		Items: r.store.Read(all).Items,
	}
}

// View holds the details of a replica that the simulator checks after each step. It complements Status.
// [Replica.Look] fills in a View, and is cheap to call.
type View struct {
	Vote         raft.ID
	Wait         time.Duration // time left until the server campaigns; 0 on a leader
	Stable       uint64
	Entries      []raft.Entry // the log; later steps do not modify this slice
	Round        uint64       // see raft.Raft.Round
	Transferring raft.ID      // the target of a leadership transfer, or None
	Sending      uint64       // the index of the snapshot that a leader sends, or 0
	StateBytes   int          // the size of the state
	Copies       int          // extra copies of the state, held to send or receive a snapshot
	Tracked      int          // total size of the maps and slices that track requests, to detect leaks
	HasBacklog   bool         // see [Replica.HasBacklog]
	IsThrottled  bool         // the backlog is so large that the server takes no new entries
}

// Look overwrites v with the replica's current state.
func (r *Replica) Look(v *View) {
	v.Vote, v.Wait, v.Stable, v.Entries = r.raft.Vote(), r.raft.Wait(), r.raft.Stable(), r.raft.Entries()
	v.Round, v.Transferring = r.raft.Round(), r.raft.Transferring()
	v.Sending, _ = r.raft.Streaming()
	v.StateBytes = r.store.SnapshotBytes()
	v.HasBacklog, v.IsThrottled = r.HasBacklog(), r.isBacklogFull()
	v.Copies = 0
	if r.outgoing != nil {
		v.Copies++
	}
	if r.incoming != nil {
		v.Copies++
	}
	v.Tracked = len(r.open.order) + len(r.open.byIndex) + len(r.open.byNonce) + len(r.watches) +
		len(r.follow.requested) + len(r.follow.order) + len(r.follow.behind)
}
