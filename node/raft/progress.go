package raft

// This file implements a leader's view of one other server (Figure 2, "Volatile state on leaders"), and flow
// control. It goes beyond the paper in two ways. First, a follower that refuses an Append sends a hint, which
// lets the leader move nextIndex back by a whole term instead of one entry (§5.3). Second, a window limits
// how many entries may be unacknowledged.
//
// A peer is in one of three states, as in etcd's tracker.Progress:
//
//	from                to         when
//	replicate           probe      the peer refuses an Append
//	probe               replicate  the peer accepts an Append
//	probe or replicate  streaming  the peer needs an entry that the leader has compacted away
//	streaming           replicate  the peer has acknowledged everything that was compacted away
//
// In the streaming state, the leader sends the snapshot's chunks itself (snapshot.go). etcd leaves that job
// to the application.

import (
	"time"

	"senkei/node/limits"
)

// progressState is the mode in which a leader replicates to another server.
type progressState uint8

const (
	// In the probe state, the leader searches for the last entry on which the two logs agree. Its Appends are
	// empty, because any entries would probably be refused. It sends one per heartbeat, and another at once
	// whenever a refusal makes it try an earlier index. A newly added server starts in this state.
	probe progressState = iota
	// In the replicate state, the leader assumes that the logs agree up to index progress.next-1. It sends
	// new entries without waiting for replies, as far as the flow control window allows. A new leader starts
	// all its peers in this state, because most peers have the same log as the leader. A peer whose log
	// differs will refuse the first Append.
	replicate
	// In the streaming state, the leader sends a snapshot, because it has compacted the entry that the peer
	// needs next. It keeps sending heartbeats, with Message.Index set to 0 so that they match any log. It
	// ignores the peer's refusals of Appends.
	streaming
)

// String returns the value for PeerStatus.State.
func (s progressState) String() string { return [...]string{"probe", "replicate", "snapshot"}[s] }

// progress is a leader's view of one other server in the current term. It is dropped when the leader steps down.
type progress struct {
	state progressState

	// match is the paper's matchIndex: up to this index, the peer's log is known to be durable and to agree
	// with the leader's log. It is valid in all three states, so the leader can always use it to advance the
	// commit index.
	//
	// It starts at 0. It never decreases within a term, because a follower keeps the entries that it has
	// acknowledged to that term's leader.
	//
	// Invariant: match < next.
	match uint64
	// next is the paper's nextIndex. Its meaning depends on the state:
	//   - probe: each Append asks whether the peer has the entry at next-1. If the peer does not, "next" is lowered.
	//   - replicate: "next" is the first unsent entry, so the entries between match and "next" are in flight.
	//   - streaming: the peer is being sent a snapshot, because the entry at "next" has been compacted away.
	next uint64

	// inflight tracks the entries that were sent in the replicate state and are not yet acknowledged. It is empty in
	// the other states. If entries are lost, the peer refuses a later Append. That refusal clears inflight and switches
	// to the probe state.
	inflight window

	// snapshot is the log index of the snapshot that the peer is receiving, or 0 if sending has not started. It stays
	// set after the transfer, until the peer has also caught up with the log.
	snapshot uint64

	// The next three fields are valid only in the streaming state. The chunks from neededChunk up to, but not
	// including, nextChunk are in flight.
	neededChunk uint64        // the chunk that the peer last asked for
	nextChunk   uint64        // the first unsent chunk
	chunkAt     time.Duration // when a chunk was last sent or answered, on the raft clock

	// round is the latest round of read confirmations that the peer has answered (see read.go). It never
	// decreases.
	//
	// Any AppendReply of the current term counts as an answer, whatever the peer's state. Even a refusal
	// shows that the peer still regards this server as its leader.
	round uint64
	// heardAt is when the peer last replied in this term or, before any reply, when it was added. It is a
	// value of Raft.now. CheckQuorum counts the peer if this is within the last election timeout.
	heardAt time.Duration

	// These two fields measure whether a learner is fast enough to become a voter (thesis §4.2.1).
	//
	// The leader sets catchUpTo to its last index, and catchUpSince to the current time. A learner that reaches
	// this index within an election timeout is promoted. A slower learner tries again with a new target.
	catchUpTo    uint64
	catchUpSince time.Duration

	// leaving is the log index of the configuration that removed the peer, or 0 while the peer is a member.
	// A removed peer still receives the log, so that it learns of its removal, but it does not count towards
	// any majority. The leader forgets the peer at the first heartbeat after the removal is committed.
	leaving uint64
}

// accepted notes that the peer holds every entry up to index match, and moves the peer to the replicate state. The
// acknowledged entries leave the window p.inflight, and p.next ends up above p.match. A late acknowledgement never
// lowers p.match or p.next.
//
// base is the leader's last compacted index. If the peer is receiving a snapshot and has not reached
// base, it still needs the snapshot, so its state does not change.
func (p *progress) accepted(match, base uint64) {
	p.match = max(p.match, match)
	p.next = max(p.next, p.match+1)
	p.inflight.acknowledge(p.match)
	if p.state == streaming && p.match < base {
		return
	}
	p.state = replicate
}

// refused handles the peer's refusal of an Append, and reports whether anything changed. index is the Index
// field of that Append. hint is the last index at which the logs may agree.
//
// It sets p.next to hint+1, but never below p.match+1, and switches to the probe state. It also empties the
// window of entries in flight, because the peer will refuse the later Appends as well.
//
// A stale refusal is ignored. A refusal is stale if the peer has since accepted the entry (index <= p.match),
// if a snapshot is being sent, or if the leader is now probing a different index.
func (p *progress) refused(index, hint uint64) bool {
	isOtherProbe := p.state == probe && index != p.next-1
	if p.state == streaming || index <= p.match || isOtherProbe {
		return false
	}
	was := *p
	p.next = max(hint, p.match) + 1
	p.state = probe
	p.inflight = window{}
	return was.state != probe || p.next != was.next
}

// maySend returns how many bytes of entries the leader may send to the peer now, from 0 to
// Bounds.AppendBytes. If the result is positive, the leader sends at least one entry, even if that entry is
// larger (see raftLog.slice).
func (p *progress) maySend(b *limits.Bounds) int {
	if p.state != replicate || p.inflight.entries >= b.InflightEntries {
		return 0
	}
	return max(0, min(b.AppendBytes, b.InflightBytes-p.inflight.bytes))
}

// window tracks the entries in flight to one peer, so that the leader does not flood a slow peer.
//
// It counts entries and bytes, whereas etcd counts messages. A message count says little about the load,
// because an Append can hold anything from one small entry to Bounds.AppendBytes of data.
type window struct {
	sent    []batch // in the order sent, which is ascending order of batch.last
	entries int     // Invariant: entries and bytes are the totals of the batches in sent
	bytes   int     // as Entry.sizeBytes measures them
}

// batch summarizes the entries of one Append. The peer acknowledges them all at once.
type batch struct {
	last    uint64 // the index of the last entry
	entries int
	bytes   int
}

func (w *window) add(entries []Entry) {
	b := batch{last: entries[len(entries)-1].Index, entries: len(entries)}
	for _, e := range entries {
		b.bytes += e.sizeBytes()
	}
	w.sent = append(w.sent, b)
	w.entries += b.entries
	w.bytes += b.bytes
}

// acknowledge removes the batches that end at or before index. A follower replies to each Append, but replies may be
// lost, so one reply can acknowledge several batches.
func (w *window) acknowledge(index uint64) {
	n := 0
	for n < len(w.sent) && w.sent[n].last <= index {
		w.entries -= w.sent[n].entries
		w.bytes -= w.sent[n].bytes
		n++
	}
	w.sent = w.sent[n:]
}
