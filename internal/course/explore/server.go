package explore

import (
	"slices"
	"strings"
	"time"

	"senkei/node/raft"
)

// server is the state of one server and its disk between two actions. It is immutable: an action creates a
// new one.
//
// The functions in this file play the part of the Raft core's caller. They feed an input to the core and
// carry out its Ready on a model of the disk. If you add a field that affects a server's behaviour, encode it
// in appendServer too. Otherwise the search treats different states as equal.
type server struct {
	id      raft.ID
	raft    *raft.Raft
	now     time.Duration // the server's own clock, which only actions advance
	durable durable
	writes  []write      // pending, oldest first
	log     []raft.Entry // durable.log with all pending writes applied
	applied []raft.Entry // the state machine's contents
}

// durable is the state that survives a crash.
type durable struct {
	hard    raft.HardState
	log     []raft.Entry
	applied int // length of the durable prefix of server.applied
}

// write is a pending disk write.
type write struct {
	hard         *raft.HardState // nil if unchanged
	entries      []raft.Entry
	applied      int      // the value of durable.applied once this write finishes
	afterPersist []uint32 // IDs of the messages to send once the write is durable
}

// These are the Raft timing settings of every explored server.
//
// The values are extreme in order to make the random part of Raft's election timer irrelevant. The timer fires
// between 1 and 2 hours after it was reset, and the explorer jumps ahead only by whole hours. It never looks at
// a moment in between, so a timer of 70 minutes and one of 110 minutes behave alike. A server's encoded state
// can therefore leave out the random part.
//
// Heartbeats move the clock too, but by just 1 ns each, so they never add up to an election timeout.
const (
	electionTimeout   = time.Hour
	heartbeatInterval = time.Nanosecond
)

// restart starts the server from its durable state.
func (ex *explorer) restart(s *server) {
	disk := raft.Disk{Hard: s.durable.hard, Entries: s.durable.log, Applied: uint64(s.durable.applied)}
	disk.Base.Configuration = ex.configuration
	if ex.hooks.restart != nil {
		ex.hooks.restart(&disk)
	}
	r, err := raft.New(raft.Config{
		ID: s.id, ElectionTimeout: electionTimeout, HeartbeatInterval: heartbeatInterval,
		SnapshotMargin: 1 << 40, // no compaction, and so no snapshots
	}, disk, s.now)
	if err != nil {
		panic(err) // the configuration above is wrong
	}
	s.raft, s.writes = r, nil
	s.durable.hard, s.durable.log = disk.Hard, disk.Entries
	s.log, s.applied = s.durable.log, s.applied[:s.durable.applied]
}

// effect is the result of an action on a server: the server's new state, and the messages that it sent.
type effect struct {
	next  *server
	sent  []uint32 // message IDs
	notes []raft.Note
	// The message of an assertion that failed in the Raft core, or empty if none failed.
	panicked string
}

// act applies an input to a copy of s, and returns the effect.
func (ex *explorer) act(s *server, in input) (e effect) {
	next := *s
	next.raft = s.raft.Clone()
	e.next = &next
	defer func() {
		if p := recover(); p != nil {
			text, ok := p.(string)
			if !ok || !strings.HasPrefix(text, "raft: ") {
				panic(p)
			}
			e.panicked = text
		}
	}()
	switch in.kind {
	case timeOut:
		ex.timeOut(&next)
	case heartbeat:
		next.wait(heartbeatInterval)
	case propose:
		_, _, _ = next.raft.Propose([]byte{byte('0' + in.argument)}) // only leaders get this input
	case crash:
		ex.restart(&next)
	case finish:
		ex.finish(&e)
	case deliver:
		if in.leaderTimedOut {
			next.wait(electionTimeout)
		}
		m := ex.messages.items[in.argument]
		if ex.hooks.deliver != nil {
			m = ex.hooks.deliver(s, m)
		}
		next.raft.Step(m)
	}
	ex.handleReady(&e)
	for in.syncDisk && len(next.writes) > 0 {
		ex.finish(&e)
		ex.handleReady(&e)
	}
	return e
}

// wait advances the server's clock by d, and fires the timers that are then due.
func (s *server) wait(d time.Duration) {
	s.now += d
	// If a write stays pending for several election timeouts, package raft concludes that the disk hangs. Prevent
	// that with an empty call of Persisted, which completes no write but counts as a sign of life from the disk.
	//
	// The search loses nothing by ignoring hung disks. Their only effect is that a leader steps down, and the
	// search already makes leaders step down by letting them lose their quorum.
	s.raft.Persisted(0, 0, nil)
	s.raft.Tick(s.now)
}

// timeOut advances the clock until s campaigns. If s is the leader, it first loses its quorum and steps down.
func (ex *explorer) timeOut(s *server) {
	if s.raft.Role() == raft.Leader {
		s.wait(electionTimeout)
	}
	s.wait(2 * electionTimeout)
	// Unless Options.PreVotes is set, let s win its pre-vote at once, which saves two message deliveries. This
	// hides no election from the search, because a pre-vote can only stop an election from starting (thesis §9.6).
	//
	// The shortcut does hide one other behaviour: a server that learns of a newer term from a refused pre-vote.
	for _, id := range ex.names {
		if !ex.options.PreVotes && id != s.id && s.raft.Role() == raft.PreCandidate {
			s.raft.Step(raft.Message{Type: raft.PreVoteReply, From: id, To: s.id, Term: s.raft.Term() + 1})
		}
	}
}

// handleReady carries out the pending output (a raft.Ready) of the server e.next. Disk writes are only queued
// here. They become durable later, in explorer.finish.
func (ex *explorer) handleReady(e *effect) {
	s, rd := e.next, e.next.raft.Ready()
	if ex.hooks.ready != nil {
		ex.hooks.ready(&rd)
	}
	e.notes = append(e.notes, rd.Notes...)
	e.sent = append(e.sent, ex.internMessages(rd.Messages)...)
	afterPersist := ex.internMessages(rd.AfterPersist)
	if rd.Hard != nil || len(rd.Entries) > 0 {
		w := write{hard: rd.Hard, entries: rd.Entries, applied: len(s.applied)}
		s.writes = append(slices.Clip(s.writes), w)
	}
	if len(s.writes) == 0 {
		e.sent = append(e.sent, afterPersist...)
	} else {
		s.holdBack(afterPersist)
	}
	s.log = replaceTail(s.log, rd.Entries)
	s.applied = append(slices.Clip(s.applied), rd.Committed...)
}

// holdBack queues messages to be sent when the newest pending disk write finishes.
func (s *server) holdBack(messages []uint32) {
	s.writes = slices.Clone(s.writes)
	last := &s.writes[len(s.writes)-1]
	for _, m := range messages {
		// If an identical message is queued already, do not queue it again. A second copy would add nothing,
		// because the search already tries delivering each sent message more than once.
		if !slices.ContainsFunc(s.writes, func(w write) bool { return slices.Contains(w.afterPersist, m) }) {
			last.afterPersist = append(slices.Clip(last.afterPersist), m)
		}
	}
}

// finish completes the oldest pending disk write of the server e.next. It tells the Raft core that the write
// is durable, and sends the messages that were waiting for the write.
func (ex *explorer) finish(e *effect) {
	s := e.next
	w := s.writes[0]
	s.writes = s.writes[1:]
	if w.hard != nil {
		s.durable.hard = *w.hard
	}
	s.durable.log = replaceTail(s.durable.log, w.entries)
	s.durable.applied = w.applied
	var index, term uint64
	if n := len(w.entries); n > 0 {
		index, term = w.entries[n-1].Index, w.entries[n-1].Term
	}
	s.raft.Persisted(index, term, w.hard)
	e.sent = append(e.sent, w.afterPersist...)
}

// replaceTail returns the result of writing entries to the log. They replace everything from the index of
// entries[0] onwards.
func replaceTail(log, entries []raft.Entry) []raft.Entry {
	if len(entries) == 0 {
		return log
	}
	return append(slices.Clip(log[:entries[0].Index-1]), entries...)
}
