package replica

import (
	"senkei/node/limits"
	"senkei/node/raft"
)

// This file paces the application of committed entries. A leader paces the writes that it admits (see scans.go), but
// a server that catches up or restarts finds thousands of them committed at once. An entry of a few bytes may rewrite
// a large value, and each Apply effect holds its own copy. So a step applies only a batch of entries, and leaves the
// rest as a backlog for the following steps.

// HasBacklog reports whether the latest step has left committed entries unapplied. Every step applies some more, so
// a driver that wants to catch up quickly calls Step again at once, with or without inputs.
func (r *Replica) HasBacklog() bool { return len(r.backlog) > 0 }

// applyBatch applies committed entries until they have used up limits.ApplyBytesMax, and returns their number.
func (r *Replica) applyBatch(committed []raft.Entry) int {
	r.backlog = nil
	workMax := r.store.Work() + limits.ApplyBytesMax
	for i, e := range committed {
		if r.store.Work() > workMax {
			r.backlog = committed[i:]
			return i
		}
		r.apply(e)
	}
	return len(committed)
}

// throttle turns an Append into a heartbeat while the backlog exceeds the leader's window of entries in flight.
// Otherwise a follower that applies more slowly than its leader would pile up entries without end. To the leader,
// the entries look lost, so it sends them again.
func (r *Replica) throttle(m *raft.Message) {
	if m.Type == raft.Append && len(m.Entries) > 0 && r.isBacklogFull() {
		m.Entries = nil
	}
}

func (r *Replica) isBacklogFull() bool {
	if len(r.backlog) > r.cfg.Bounds.InflightEntries {
		return true
	}

	bytes := 0
	for i := range r.backlog {
		bytes += len(r.backlog[i].Data)
	}
	return bytes > r.cfg.Bounds.InflightBytes
}
