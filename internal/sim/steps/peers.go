package steps

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/node/limits"
	"senkei/node/raft"
)

// This file checks that a leader sends each peer exactly the messages that it should, and never has more
// entries or bytes in flight than its limits allow. What the leader should send depends on the peer's state:
// the leader is either probing for the point where their logs match, replicating entries, or streaming a
// snapshot.

const (
	// A leader sends a message to every member in each heartbeat interval (paper §5.2). A removed server
	// keeps getting heartbeats until its removal is committed, and then gets one final heartbeat.
	ruleHeartbeats = "D29"
	// A leader sends a follower its missing entries as soon as the limits on data in flight allow. If the
	// follower refuses an Append, the leader resumes from the index that the refusal suggests, or sends a
	// snapshot instead. The leader ignores stale replies (thesis §10.2).
	ruleAppendSchedule = "D33"
	// A leader limits the size of each Append, and the amount of unacknowledged data that it sends to a
	// follower.
	ruleSendWindow = "D49"
)

// idleTimeouts is the number of election timeouts after which a leader releases a snapshot whose receiver has
// stopped replying.
const idleTimeouts = 20

// The replication states of a peer, as named in raft.PeerStatus.
const (
	probing     = "probe"
	replicating = "replicate"
	streaming   = "snapshot"
)

// peer is the Checker's model of what a leader knows about one other server, such as how much of the log it
// has.
type peer struct {
	id           raft.ID
	state        string
	match, next  uint64
	inflight     []sentAppend
	entries      int // number of entries in flight
	bytes        int // size of the entries in flight
	round        uint64
	heardAt      time.Duration
	removalIndex uint64 // index of the entry that removed the peer, or 0

	chunk       chunk         // the first unsent chunk; its snapshot stays set until the peer has caught up
	neededChunk uint64        // the chunk that the peer last asked for
	lastChunk   chunk         // the latest chunk sent that ended a snapshot
	chunkAt     time.Duration // when a chunk was last sent or answered

	catchUpTo    uint64 // target index of a learner's catch-up round
	catchUpSince time.Duration
	ready        bool // its latest catch-up round was fast enough for promotion

	// probes is how many empty Appends the Checker expects the leader to send to this peer now. The leader uses
	// them to find out where the two logs match.
	probes int
	// chunks lists the snapshot chunks that the leader now owes this peer.
	chunks []chunk
}

// sentAppend describes an Append that the leader has sent, and that the peer has not yet acknowledged.
type sentAppend struct {
	last           uint64 // index of its last entry
	entries, bytes int
}

type chunk struct{ snapshot, number uint64 }

func (p *peer) isStreaming() bool { return p.state == streaming }

// setState changes the peer's replication state, and forgets the Appends that are in flight to the peer.
func (p *peer) setState(state string) { p.state, p.inflight, p.entries, p.bytes = state, nil, 0, 0 }

// peer returns the peer with this ID, or nil if the leader does not replicate to that server.
func (l *leadership) peer(id raft.ID) *peer {
	for _, p := range l.peers {
		if p.id == id {
			return p
		}
	}
	return nil
}

// updatePeers updates the Checker's list of peers to match the leader's configuration, after an election or a
// membership change.
//
// index is where in the log that happened: the leader's last entry at the election, or the entry that changed
// the members. The leader starts to send each new peer the entries after it. state is the initial state of each
// new peer, such as probing or replicating.
func (ck *Checker) updatePeers(index uint64, state string) {
	l, c := ck.lead, &ck.after.Configuration
	for _, s := range c.Servers {
		if s.ID != ck.cfg.ID && l.peer(s.ID) == nil {
			l.peers = append(l.peers, &peer{
				id: s.ID, state: state, next: index + 1, heardAt: ck.raftClock, catchUpTo: index,
				catchUpSince: ck.raftClock,
			})
		}
	}
	slices.SortFunc(l.peers, func(p, q *peer) int { return cmp.Compare(p.id, q.id) })
	for _, p := range l.peers {
		// Do not drop a removed member from l.peers yet. The leader goes on sending it heartbeats until the
		// removal is committed, so that the member learns of its removal. Just note which entry removed it.
		if findMember(c, p.id) != nil {
			p.removalIndex = 0
		} else {
			p.removalIndex = cmp.Or(p.removalIndex, index)
		}
	}
}

// handlePeerReply updates the Checker's record of a follower's replication progress, after the leader has
// received an AppendReply or a SnapshotReply from that follower. "now" is the time at which the reply arrived,
// on Raft's clock.
func (ck *Checker) handlePeerReply(m *raft.Message, now time.Duration) {
	l, b := ck.lead, ck.before
	p := l.peer(m.From)
	if p == nil || m.Term != b.Term {
		l.needsStatusCheck = true
		return
	}
	p.heardAt = now
	if m.Type == raft.SnapshotReply {
		s := p.chunk.snapshot
		isCurrent := p.isStreaming() && s == l.snapshot && s == m.Meta.Index
		if isCurrent {
			p.neededChunk, p.chunkAt = m.Chunk, now
			for n := max(p.chunk.number, m.Chunk); n < m.Chunk+limits.InflightChunksMax; n++ {
				p.expectChunk(chunk{s, n}, now)
			}
		}
		return
	}
	l.needsStatusCheck = l.needsStatusCheck || m.Refused || m.Match < p.match
	l.gotReply = true
	if m.Round > p.round {
		p.round = m.Round
		l.stale = true
	}
	if m.Refused {
		ck.handleRejection(p, m)
		return
	}
	l.mayCommit = true
	p.match = max(p.match, m.Match)
	p.next = max(p.next, p.match+1)
	for ; len(p.inflight) > 0 && p.inflight[0].last <= p.match; p.inflight = p.inflight[1:] {
		p.entries, p.bytes = p.entries-p.inflight[0].entries, p.bytes-p.inflight[0].bytes
	}
	if streamed := p.isStreaming(); !streamed || p.match >= b.base.Index {
		p.state = replicating
		if streamed {
			if p.match >= p.chunk.snapshot {
				l.delivered++
			}
			ck.predictSnapshotRelease(now)
		}
		if p.match >= b.Applied {
			p.chunk = chunk{}
		}
	}
}

// handleRejection moves the peer's next index back, unless the refusal is stale.
func (ck *Checker) handleRejection(p *peer, m *raft.Message) {
	answersOldProbe := p.state == probing && m.Match != p.next-1
	if p.isStreaming() || m.Match <= p.match || answersOldProbe {
		return
	}
	hint, _ := ck.before.lastPossibleMatch(m.Index, m.LogTerm)
	next := max(hint, p.match) + 1
	isNewProbe := p.state != probing || next != p.next
	if isNewProbe && next > ck.before.base.Index {
		p.probes++
	}
	p.next = next
	p.setState(probing)
}

func (p *peer) expectChunk(c chunk, now time.Duration) {
	if c.number == 0 {
		p.neededChunk = 0
	}
	p.chunk, p.chunkAt = chunk{c.snapshot, c.number + 1}, now
	p.chunks = append(p.chunks, c)
}

// predictSnapshotRelease predicts whether the leader releases the snapshot that it has been sending, and updates
// the Checker's model to match. The leader keeps the snapshot only while some peer is still receiving it. A peer
// that has been silent for too long (see idleTimeouts) no longer counts.
func (ck *Checker) predictSnapshotRelease(now time.Duration) {
	l := ck.lead
	if !slices.ContainsFunc(l.peers, func(p *peer) bool {
		return p.isStreaming() && p.chunk.snapshot == l.snapshot && now < p.heardAt+idleTimeouts*ck.cfg.ElectionTimeout
	}) {
		l.snapshot = 0
	}
}

// predictSnapshotChunk works out which snapshot chunk, if any, the leader has to send to p now, and adds it to the
// chunks that the Checker expects.
func (ck *Checker) predictSnapshotChunk(p *peer) {
	l, b := ck.lead, ck.before
	switch {
	case !ck.heardRecently(p):
		// The leader sends no chunks to a silent peer.
	case l.snapshot < max(1, b.base.Index):
		// All peers share one snapshot. The leader has none, or has compacted its log past it, so it takes a
		// new one and sends the first chunk.
		l.snapshot = b.Applied
		p.expectChunk(chunk{l.snapshot, 0}, ck.raftClock)
	case p.chunk.snapshot != l.snapshot:
		// p has not started on the current snapshot, so it gets the first chunk.
		p.expectChunk(chunk{l.snapshot, 0}, ck.raftClock)
	case p.heardAt >= p.chunkAt+ck.cfg.ElectionTimeout:
		// p has answered only heartbeats for too long, so the leader repeats the chunk that p needs.
		p.expectChunk(chunk{l.snapshot, p.neededChunk}, ck.raftClock)
	}
}

// checkSends checks the Appends and snapshot chunks that a leader sends in a step.
func (ck *Checker) checkSends() {
	l, a := ck.lead, ck.after
	heartbeat := l.heartbeatDue || a.Round > ck.before.Round
	for _, m := range ck.sent {
		if hasType(m, raft.Append, raft.Snapshot) && l.peer(m.To) == nil {
			ck.fail(ruleNoRedundantIO, "sent %s %s, although it is no member", m.To, describe(m))
		}
	}
	for _, p := range l.peers {
		if p.next <= ck.before.base.Index && !p.isStreaming() {
			p.setState(streaming)
			p.chunk = chunk{}
			ck.predictSnapshotChunk(p)
		} else if heartbeat && p.isStreaming() {
			ck.predictSnapshotChunk(p)
		}
		ck.checkSendsTo(p, heartbeat)
	}
	if heartbeat {
		l.peers = slices.DeleteFunc(l.peers, func(p *peer) bool {
			return p.removalIndex > 0 && p.removalIndex <= a.Commit
		})
		ck.predictSnapshotRelease(ck.raftClock)
	}
	if a.Sending != l.snapshot && l.snapshot == 0 {
		ck.fail(ruleSizeLimits, "keeps the snapshot of entry %d, which nobody waits for", a.Sending)
	} else if a.Sending != l.snapshot {
		ck.fail(ruleSnapshotResumption, "gave up the snapshot of entry %d, which a follower still waits for", l.snapshot)
	}
	if sent := a.SnapshotsSent - ck.before.SnapshotsSent; sent != l.delivered {
		ck.fail(ruleSnapshotResumption, "reports %d more snapshots as sent, but %d have arrived", sent, l.delivered)
	}
	if l.needsStatusCheck {
		ck.checkPeerStatus()
	}
}

// checkSendsTo checks that the leader sent p exactly what was due in this step: snapshot chunks, probes, log
// entries and, if heartbeat is true, a heartbeat.
func (ck *Checker) checkSendsTo(p *peer, heartbeat bool) {
	a := ck.after
	p.dropChunksPastEnd()
	empty, full := 0, 0
	for _, m := range ck.sent {
		switch {
		case m.To != p.id:
		case m.Type == raft.Snapshot:
			ck.checkChunkSent(p, m)
		case m.Type != raft.Append:
		case len(m.Entries) > 0:
			ck.checkAppend(p, m)
			ck.checkWindow(p, m)
			full++
		default:
			if !ck.batched || p.probes == 0 { // in a batched step, a probe's indexes cannot be predicted
				ck.checkAppend(p, m)
			}
			empty++
		}
	}
	least := p.probes
	if heartbeat && full == 0 {
		least++
	}
	most := least
	if ck.leaderChanged && heartbeat {
		most = p.probes + 2
	}
	switch {
	case len(p.chunks) > 0:
		ck.fail(ruleAppendSchedule, "did not send %s chunk %d of the snapshot of entry %d",
			p.id, p.chunks[0].number, p.chunks[0].snapshot)
	case empty < p.probes:
		ck.fail(ruleAppendSchedule, "did not ask %s about entry %d at once after its refusal", p.id, p.next-1)
	case empty < least:
		ck.fail(ruleHeartbeats, "sent %s no heartbeat in term %d when one was due", p.id, a.Term)
	case empty > most:
		ck.fail(ruleNoRedundantIO, "sent %s a heartbeat that was not due", p.id)
	case p.next <= a.LastIndex && ck.freeWindow(p) > 0:
		ck.fail(ruleAppendSchedule, "did not send %s entry %d, with only %s of %d bytes in flight",
			p.id, p.next, textfmt.Count(p.entries, "entry"), p.bytes)
	}
	p.probes = 0
}

// dropChunksPastEnd stops expecting the part of a window that lies beyond the snapshot's last chunk.
func (p *peer) dropChunksPastEnd() {
	p.chunks = slices.DeleteFunc(p.chunks, func(c chunk) bool {
		return c.snapshot == p.lastChunk.snapshot && c.number > p.lastChunk.number
	})
}

func (ck *Checker) checkChunkSent(p *peer, m *raft.Message) {
	switch {
	case len(p.chunks) > 0 && p.chunks[0] == chunk{m.Meta.Index, m.Chunk}:
		p.chunks = p.chunks[1:]
		if m.Last {
			p.lastChunk = chunk{m.Meta.Index, m.Chunk}
			p.dropChunksPastEnd()
		}
	case !p.isStreaming():
		ck.fail(ruleCompactionMargin, "sent %s a snapshot, although its log holds entry %d, which is due there",
			p.id, p.next)
	case len(p.chunks) > 0:
		ck.fail(ruleSnapshotResumption, "sent %s %s instead of chunk %d of the state at %d",
			p.id, describe(m), p.chunks[0].number, p.chunks[0].snapshot)
	default:
		ck.fail(ruleNoRedundantIO, "sent %s %s, which was not due", p.id, describe(m))
	}
}

// checkAppend checks the fields Index, Commit and Round of an Append that the leader sent to peer p. While p is
// receiving a snapshot, Index and Commit must be zero, because the leader does not know how far the two logs
// match.
func (ck *Checker) checkAppend(p *peer, m *raft.Message) {
	index, commit := p.next-1, ck.after.Commit
	if p.isStreaming() {
		index, commit = 0, 0
	}
	if m.Index != index || m.Commit != commit {
		ck.fail(ruleAppendSchedule, "sent %s an Append with the wrong previous entry or commit index: "+
			"it sent %s, but should have gone on after entry %d with commit %d", p.id, describe(m), index, commit)
	}
	if m.Round != ck.after.Round && !ck.leaderChanged && p.probes == 0 {
		ck.fail(ruleReadSchedule, "sent %s round %d of reads in round %d", p.id, m.Round, ck.after.Round)
	}
}

// freeWindow returns the byte budget for entries in the next Append to p. Zero or less means that the Append
// must be empty. Any positive budget admits the first entry, even an oversized one.
func (ck *Checker) freeWindow(p *peer) int {
	b := &ck.cfg.Bounds
	if p.state != replicating || p.entries >= b.InflightEntries {
		return 0
	}
	return min(b.AppendBytes, b.InflightBytes-p.bytes)
}

// checkWindow checks that the Append m holds as many entries as the limits allow (see freeWindow), and no
// more. It then records m as in flight.
func (ck *Checker) checkWindow(p *peer, m *raft.Message) {
	room, n := ck.freeWindow(p), len(m.Entries)
	sent := sentAppend{last: m.Index + uint64(n), entries: n, bytes: entriesSize(m.Entries)}
	following := ck.after.between(sent.last, sent.last+1)
	switch {
	case room <= 0:
		ck.fail(ruleSendWindow, "sent %s entries in the state %q, with %s of %d bytes in flight",
			p.id, p.state, textfmt.Count(p.entries, "entry"), p.bytes)
	case n > 1 && sent.bytes > room:
		ck.fail(ruleSendWindow, "sent %s %d bytes of entries at once, but had room for %d", p.id, sent.bytes, room)
	case following != nil && sent.bytes+entriesSize(following) <= room && !ck.leaderChanged:
		ck.fail(ruleNoRedundantIO, "left entry %d out of an Append to %s that had room for it", sent.last+1, p.id)
	}
	p.next, p.inflight = sent.last+1, append(p.inflight, sent)
	p.entries, p.bytes = p.entries+n, p.bytes+sent.bytes
}

// checkPeerStatus compares the peer status that the leader reports with the model.
func (ck *Checker) checkPeerStatus() {
	reported := ck.node.Peers()
	if len(reported) != len(ck.lead.peers) {
		for _, p := range ck.lead.peers {
			isReported := slices.ContainsFunc(reported, func(s raft.PeerStatus) bool { return s.ID == p.id })
			if !isReported && findMember(&ck.after.Configuration, p.id) == nil {
				ck.fail(ruleHeartbeats, "stopped replicating to the removed server %s too early", p.id)
			}
		}
		ck.fail(ruleHeartbeats, "replicates to %d other servers instead of %d", len(reported), len(ck.lead.peers))
		return
	}
	for i, p := range ck.lead.peers {
		s := findMember(&ck.after.Configuration, p.id)
		want := raft.PeerStatus{
			ID: p.id, Learner: s != nil && s.Learner, State: p.state, Match: p.match, Next: p.next,
			InflightEntries: p.entries, InflightBytes: p.bytes, Heard: ck.raftClock - p.heardAt,
		}
		if reported[i] != want {
			ck.fail(ruleAppendSchedule, "tracks the progress of %s wrongly: it reports (%s), but the replies imply (%s)",
				p.id, describePeer(reported[i]), describePeer(want))
		}
	}
}

func describePeer(p raft.PeerStatus) string {
	return fmt.Sprintf("%s, match %d, next %d, %s of %d bytes in flight, heard %v ago, learner %t",
		p.State, p.Match, p.Next, textfmt.Count(p.InflightEntries, "entry"), p.InflightBytes, p.Heard, p.Learner)
}
