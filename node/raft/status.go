package raft

import (
	"time"
)

// Read-only accessors for the caller and for diagnostics.

// Role returns this server's current role.
func (r *Raft) Role() Role { return r.role }

// Term returns the latest term that this server has seen.
func (r *Raft) Term() uint64 { return r.hard.Term }

// Vote returns this server's vote in Term, or None.
func (r *Raft) Vote() ID { return r.hard.Vote }

// Wait returns the time left until this server campaigns, measured on the clock that Tick advances. It
// returns 0 on a leader.
func (r *Raft) Wait() time.Duration {
	if r.role == Leader {
		return 0
	}
	return max(0, r.electionAt-r.now)
}

// Leader returns the leader of the current term, or None if it is unknown.
func (r *Raft) Leader() ID { return r.leader }

// Commit returns the highest index known to be committed. It never decreases while the server runs, but may
// be lower after a restart.
func (r *Raft) Commit() uint64 { return r.log.commit }

// FirstIndex returns the index of the log's first entry. If the log is empty, it returns the index that the
// next entry will get.
func (r *Raft) FirstIndex() uint64 { return r.log.base + 1 }

// Entries returns the log entries, starting at FirstIndex. Entries after r.Stable() may not be durable yet.
// The slice is valid until the next call that changes the log, and must not be modified.
func (r *Raft) Entries() []Entry { return r.log.entries }

// Stable returns the index up to which the log is known to be durable here.
func (r *Raft) Stable() uint64 { return r.log.stable }

// LastIndex returns the index of the last entry of the log.
func (r *Raft) LastIndex() uint64 { return r.log.lastIndex() }

// LastTerm returns the term of the last entry of the log.
func (r *Raft) LastTerm() uint64 { return r.log.lastTerm() }

// Configuration returns the configuration in force and its log index.
func (r *Raft) Configuration() (Configuration, uint64) {
	c := r.log.configs.latest()
	return c.configuration, c.index
}

// Servers returns every server that messages may be addressed to. These are the members, plus the servers that are
// being removed or were removed recently.
func (r *Raft) Servers() Configuration { return r.log.configs.servers() }

// Snapshots returns how many snapshots this server has finished sending, and how many it has installed, since
// it started.
func (r *Raft) Snapshots() (sent, installed uint64) { return r.sent, r.installed }

// Round returns the ID of the latest read round that this server began as a leader. In a read round, a
// majority confirms that the server still leads, so that it can answer reads (see read.go).
func (r *Raft) Round() uint64 { return r.reads.round }

// HoldsLease reports whether this server is a leader with a valid lease, and so can answer lease reads
// without contacting a majority. The answer is as of the last call of Clock.
func (r *Raft) HoldsLease() bool { return r.role == Leader && r.leased() }

// Streaming returns the index of the snapshot that is being sent. It returns false if no snapshot is being sent.
func (r *Raft) Streaming() (uint64, bool) {
	if r.role != Leader || r.lead.snapshot == nil {
		return 0, false
	}
	return r.lead.snapshot.Index, true
}

// Peers returns the leader's progress for each other server, in ascending order of ID. It returns nil on a
// non-leader.
func (r *Raft) Peers() []PeerStatus {
	if r.role != Leader {
		return nil
	}
	all := make([]PeerStatus, 0, len(r.lead.order))
	for _, id := range r.lead.order {
		p := r.lead.peers[id]
		server, _ := r.log.configs.latest().configuration.Find(id)
		all = append(all, PeerStatus{
			ID: id, Learner: server.Learner, State: p.state.String(), Match: p.match, Next: p.next,
			InflightEntries: p.inflight.entries, InflightBytes: p.inflight.bytes, Heard: r.now - p.heardAt,
		})
	}
	return all
}

// Full reports whether this server leads and refuses proposals because too many entries are uncommitted.
func (r *Raft) Full() bool {
	return r.role == Leader && r.log.uncommittedBytes > r.cfg.Bounds.UncommittedBytes
}
