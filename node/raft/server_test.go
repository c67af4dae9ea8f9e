package raft

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/limits"
	"senkei/node/marks"
)

// server is one Raft with its disk. Its writes are volatile until flush, so that a test controls
// which survive a crash. Its state machine is the list of applied entries.
type server struct {
	raft     *Raft   // nil while the server is down
	state    []Entry // the state machine; state[i].Index == i+1
	incoming []Entry // the part of a snapshot received so far
	deferred []Ready // written, not yet durable

	disk disk
}

// disk holds the state that survives a crash.
type disk struct {
	hard   HardState
	base   SnapshotMeta
	log    []Entry // after base
	state  []Entry
	staged *Staged
	chunks []Entry
}

const (
	electionTimeout   = 100 * time.Millisecond
	heartbeatInterval = 20 * time.Millisecond
	leaseLength       = 80 * time.Millisecond
)

// boot holds the settings for one start of a server.
type boot struct {
	id     ID
	seed   uint64
	now    time.Duration
	margin uint64
	lease  bool
	marks  *marks.Counts
}

func (s *server) start(t testing.TB, b boot) {
	cfg := Config{
		InflightChunks: limits.InflightChunksMax,
		ID:             b.id, Seed: b.seed, SnapshotMargin: max(b.margin, 1),
		ElectionTimeout: electionTimeout, HeartbeatInterval: heartbeatInterval, Marks: b.marks,
	}
	if b.margin == 0 {
		cfg.SnapshotMargin = 1_000_000
	}
	if b.lease {
		cfg.Lease = leaseLength
	}
	d := Disk{
		Hard: s.disk.hard, Base: s.disk.base, Entries: s.disk.log,
		Applied: uint64(len(s.disk.state)), Staged: s.disk.staged,
	}
	if d.Staged != nil {
		staged := *d.Staged
		d.Staged = &staged
	}
	r, err := New(cfg, d, b.now)
	require.NoError(t, err)
	s.raft, s.deferred = r, nil
	s.state, s.incoming = slices.Clone(s.disk.state), slices.Clone(s.disk.chunks)
}

// found bootstraps a cluster. The initial configuration precedes the log.
func (s *server) found(servers ...Server) {
	s.disk = disk{base: SnapshotMeta{Configuration: NewConfiguration(servers...)}}
}

// chunkEntries is the number of entries in a snapshot chunk.
const chunkEntries = 2

// fill copies the state into the messages that carry snapshot chunks, and drops those past the last chunk.
func (s *server) fill(messages []Message) []Message {
	messages = slices.DeleteFunc(messages, func(m Message) bool {
		return m.Type == Snapshot && m.Chunk*chunkEntries >= m.Meta.Index
	})
	for i := range messages {
		if m := &messages[i]; m.Type == Snapshot {
			from := m.Chunk * chunkEntries
			to := min(from+chunkEntries, m.Meta.Index)
			m.Data, _ = json.Marshal(s.state[from:to])
			m.Last = to == m.Meta.Index
		}
	}
	return messages
}

// take applies a Ready to the state machine, and queues its writes until flush.
func (s *server) take(t testing.TB, rd Ready) {
	for _, c := range rd.Chunks {
		s.incoming = appendChunk(t, s.incoming, c)
	}
	if rd.Install != nil {
		s.state, s.incoming = s.incoming, nil
		require.Len(t, s.state, int(rd.Install.Meta.Index), "a snapshot with a gap")
	}
	s.state = append(s.state, rd.Committed...)
	wait := rd.Hard != nil || rd.Install != nil || rd.Compact != nil ||
		len(rd.Entries)+len(rd.AfterPersist)+len(rd.Chunks)+len(rd.Committed) > 0
	if wait {
		s.deferred = append(s.deferred, rd)
	}
}

func appendChunk(t testing.TB, to []Entry, c Chunk) []Entry {
	var entries []Entry
	require.NoError(t, json.Unmarshal(c.Data, &entries))
	if c.Number == 0 {
		to = nil
	}
	require.Len(t, to, int(c.Number)*chunkEntries, "a chunk out of order")
	return append(to, entries...)
}

// flush makes the oldest write durable and returns the messages that waited for it.
func (s *server) flush(t testing.TB) []Message {
	rd := s.deferred[0]
	s.deferred = s.deferred[1:]
	d := &s.disk
	for _, c := range rd.Chunks {
		d.chunks = appendChunk(t, d.chunks, c)
		d.staged = &Staged{Meta: c.Meta, Next: c.Number + 1}
	}
	if rd.Hard != nil {
		d.hard = *rd.Hard
	}
	if in := rd.Install; in != nil {
		d.state, d.chunks, d.staged = d.chunks, nil, nil
		if in.KeepLog {
			d.log = d.log[in.Meta.Index-d.base.Index:]
		} else {
			d.log = nil
		}
		d.base = in.Meta
	}
	var index, term uint64
	if n := len(rd.Entries); n > 0 {
		d.log = append(slices.Clip(d.log[:rd.Entries[0].Index-d.base.Index-1]), rd.Entries...)
		index, term = rd.Entries[n-1].Index, rd.Entries[n-1].Term
	}
	d.state = append(d.state, rd.Committed...)
	if rd.Compact != nil {
		d.log = d.log[rd.Compact.Index-d.base.Index:]
		d.base = *rd.Compact
	}
	s.raft.Persisted(index, term, rd.Hard)
	return rd.AfterPersist
}
