package steps

import (
	"cmp"
	"slices"
	"time"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks that a server writes, applies and compacts its log entries exactly when it is designed to.
// It uses two terms:
//
//   - The stable index is the last log index that is known to be durable.
//   - A token is the sequence number of a write. The disk reports it back when the write is durable.

const (
	// A server treats a log entry as durable exactly when its disk has confirmed the write. The server applies an
	// entry as soon as the entry is both durable and committed, and no sooner.
	ruleWriteSchedule = "D45"
	// Compaction leaves the last Config.SnapshotMargin applied entries in the log, for followers that lag
	// slightly. It also leaves the entries that the receiver of a snapshot still lacks. Otherwise the
	// receiver would need a second snapshot to catch up (paper §7).
	ruleCompactionMargin = "D28"
	// A server's memory use is bounded. The log, the snapshot chunks and the request tables have size limits,
	// and a copy of the state is kept only while a snapshot needs it.
	ruleSizeLimits = "D15"
)

// diskTimeouts is the number of election timeouts after which a write counts as hung.
const diskTimeouts = 4

// diskModel tracks the writes that a server has issued, and those confirmed as durable.
type diskModel struct {
	issuedToken, durableToken uint64         // tokens of the latest write issued and the latest confirmed
	writes                    []pendingWrite // pending writes
	hard, durable             raft.HardState
	staged                    raft.Staged         // zero if no snapshot is being received
	waitingSince              span[time.Duration] // when the current wait for a log write began, by Raft's clock
	rewritten                 bool                // this step truncated the log or installed a snapshot
	installed                 uint64              // snapshots installed in this incarnation
}

// pendingWrite is a write that the disk has not confirmed yet. Its index and term are those of the last
// log entry in the write. If the write has no entries, index is 0.
type pendingWrite struct {
	token, index, term uint64
	hard               raft.HardState
}

func newDiskModel(found *replica.Disk) diskModel {
	d := diskModel{hard: found.Hard, durable: found.Hard}
	if s := found.Staged; s != nil {
		d.staged = raft.Staged{Meta: s.Meta, Next: s.Next}
	}
	return d
}

// checkWrites checks the server's writes, and its stable and applied indexes.
func (ck *Checker) checkWrites() {
	d, a := &ck.disk, ck.after
	stable := ck.recordPersisted()
	d.rewritten = false
	for _, e := range ck.effects {
		switch e := e.(type) {
		case replica.Persist:
			stable = ck.recordWrite(&e, stable)
		case replica.Compact:
			a.base = e.Meta
		}
	}

	// A server may spread a large backlog over several steps, if each of them makes progress.
	applicable := min(a.Commit, a.Stable)
	isCatchingUp := a.HasBacklog && ck.before.Applied < a.Applied && a.Applied < applicable
	switch {
	case a.FirstIndex != a.base.Index+1:
		ck.fail(ruleSizeLimits, "keeps its log from entry %d on, but its disk from entry %d on",
			a.FirstIndex, a.base.Index+1)
	case a.Term != d.hard.Term || a.Vote != d.hard.Vote:
		ck.fail(ruleWriteSchedule, "is %s, but last wrote term %d and the vote %q",
			a.electionState(), d.hard.Term, d.hard.Vote)
	case a.Stable != stable && !(ck.batched && d.rewritten):
		ck.fail(ruleWriteSchedule, "believes its log is durable up to entry %d, but its disk confirmed entry %d",
			a.Stable, stable)
	case a.Applied != applicable && !isCatchingUp:
		ck.fail(ruleWriteSchedule, "has applied entry %d, although %d is committed and %d is durable",
			a.Applied, a.Commit, a.Stable)
	case a.SnapshotsInstalled != d.installed:
		ck.fail(ruleWriteSchedule, "reports %d installed snapshots instead of %d", a.SnapshotsInstalled, d.installed)
	}
}

// recordPersisted processes the writes that the disk confirmed in this step, and returns the stable index
// that the server should have as a result.
//
// A confirmed write advances the stable index only if its last entry is still in the log. The entry may be
// gone, for example because a new leader replaced it while it was being written.
func (ck *Checker) recordPersisted() uint64 {
	d, stable := &ck.disk, ck.before.Stable
	for i := range ck.inputs {
		p, is := ck.inputs[i].Input.(replica.Persisted)
		for ; is && len(d.writes) > 0 && d.writes[0].token <= p.Token; d.writes = d.writes[1:] {
			w := &d.writes[0]
			d.durableToken, d.durable, d.waitingSince = w.token, w.hard, exactly(ck.inputs[i].raftClock)
			if ck.before.holds(w.index, w.term) {
				stable = max(stable, w.index)
			}
		}
	}
	return stable
}

// recordWrite records that the server has started the disk write p.
//
// stable is the last log index that was known to be durable before the write. recordWrite returns that index,
// adjusted if p overwrites entries or installs a snapshot.
func (ck *Checker) recordWrite(p *replica.Persist, stable uint64) uint64 {
	d := &ck.disk
	repeatsHard := p.Hard != nil && *p.Hard == d.hard
	isEmpty := p.Hard == nil && p.Install == nil && len(p.Entries) == 0
	if repeatsHard || (isEmpty && !hasEffect[replica.Stage](ck.effects)) {
		ck.fail(ruleNoRedundantIO, "wrote to its disk what the disk already had")
	}
	if p.Hard != nil {
		d.hard = *p.Hard
	}
	w := pendingWrite{token: p.Token, hard: d.hard}
	if in := p.Install; in != nil {
		ck.after.base, d.rewritten = in.Meta, true
		d.installed++
		if stable < in.Meta.Index || !in.KeepLog {
			stable = in.Meta.Index
		}
	}
	if n := len(p.Entries); n > 0 {
		w.index, w.term = p.Entries[n-1].Index, p.Entries[n-1].Term
		first := p.Entries[0]
		if !ck.batched && ck.before.holds(first.Index, first.Term) {
			ck.fail(ruleNoRedundantIO, "wrote entry %d again, which its log already held", first.Index)
		}
		stable = min(stable, first.Index-1)
		d.rewritten = d.rewritten || first.Index <= ck.before.LastIndex
	}
	d.issuedToken, d.writes = p.Token, append(d.writes, w)
	return stable
}

// checkCompaction checks that the server has compacted its log exactly as far as it should. Compacting too
// little wastes memory. Compacting too much discards entries that a lagging follower may still need.
func (ck *Checker) checkCompaction() {
	b, a := ck.before, ck.after
	if ck.leaderChanged || ck.mayHaveLostLeader() || a.SnapshotsInstalled != b.SnapshotsInstalled {
		return // the server may have compacted its log twice in this step
	}

	margin, held := ck.cfg.SnapshotMargin, a.Applied-b.base.Index
	want := b.base.Index
	if ck.logExceeds(ck.cfg.Bounds.LogBytes) {
		// When the log takes too many bytes, the server has to compact more than usual. It should keep a quarter
		// of the applied entries, or Config.SnapshotMargin of them if that is fewer.
		want = a.Applied - min(margin, held/4)
	} else if held >= 2*margin {
		// Normally the server compacts once its log holds 2*Config.SnapshotMargin applied entries, and keeps
		// the last Config.SnapshotMargin of them.
		want = a.Applied - margin
	}
	if ck.lead != nil {
		want = ck.spareForReceivers(want)
	} else if a.Role == raft.Leader {
		want = min(want, a.base.Index) // without a model of its peers, any entry may be needed
	}

	if a.base.Index > want {
		ck.fail(ruleCompactionMargin,
			"compacted its log up to entry %d, but should have kept the entries after %d for followers", a.base.Index, want)
	} else if a.base.Index < want {
		ck.fail(ruleSizeLimits, "keeps its log from entry %d on, but should have compacted it up to entry %d",
			a.FirstIndex, want)
	}
}

// spareForReceivers returns how far a leader must compact, if it would compact up to index but for the followers that
// catch up by a snapshot. It waits for them until its log exceeds Bounds.LogBytes by the size of the state. Until then,
// it also skips a compaction that would get less than halfway to index.
func (ck *Checker) spareForReceivers(index uint64) uint64 {
	base := ck.before.base.Index
	if index == base {
		return base
	}

	oldest, least := base, base+(index-base)/2
	if ck.logExceeds(ck.cfg.Bounds.LogBytes + ck.before.StateBytes) {
		oldest, least = base+1, base
	}
	for _, p := range ck.lead.peers {
		isWaitedFor := p.chunk.snapshot > 0 && ck.raftClock < p.heardAt+idleTimeouts*ck.cfg.ElectionTimeout
		if reached := max(p.chunk.snapshot, p.match); isWaitedFor && reached >= oldest {
			index = min(index, reached)
		}
	}
	if index < least {
		return base
	}
	return index
}

// logExceeds reports whether the log was larger than bound before this step's compaction.
//
// From the default of Bounds.LogBytes on, it returns false without measuring the log, because no simulated
// log grows that large.
func (ck *Checker) logExceeds(bound int) bool {
	return bound < limits.LogBytesMax && entriesSize(ck.after.Entries)+entriesSize(ck.before.between(0,
		ck.after.base.Index)) > bound
}

// diskWait returns how long the server has been waiting for its disk to confirm a log write. It returns 0 if
// the whole log was durable before this step.
func (ck *Checker) diskWait() span[time.Duration] {
	if ck.before.Stable == ck.before.LastIndex {
		return span[time.Duration]{}
	}
	return span[time.Duration]{ck.raftClock - ck.disk.waitingSince.most, ck.raftClock - ck.disk.waitingSince.least}
}

// updateAndCheckDisk brings the Checker's model of the server's disk up to date, ready for the next step. Along the
// way, it checks that the server does not waste resources on oversized snapshot chunks, on connections to the
// wrong peers, or on needless copies of its state machine.
func (ck *Checker) updateAndCheckDisk() {
	d, b, a := &ck.disk, ck.before, ck.after
	if b.Stable == b.LastIndex || a.Stable == a.LastIndex {
		d.waitingSince = exactly(ck.raftClock)
	} else if d.rewritten || a.Stable != b.Stable {
		d.waitingSince.most = ck.raftClock
	}
	for _, e := range ck.effects {
		if s, is := e.(replica.Stage); is {
			ck.checkChunk(&s.Chunk)
			d.staged = raft.Staged{Meta: s.Meta, Next: s.Number + 1}
			if s.Chunk.Last {
				d.staged = raft.Staged{}
			}
		}
	}
	if a.ConfigurationIndex != b.ConfigurationIndex || a.base.ConfigurationIndex != b.base.ConfigurationIndex {
		ck.checkServers()
	}
	// The server may hold one extra copy of its state machine while it sends a snapshot, and one while it
	// receives a snapshot.
	if needed := min(a.Sending, 1) + min(d.staged.Next, 1); uint64(a.Copies) > needed {
		ck.fail(ruleSizeLimits, "keeps a copy of its state for a snapshot that nobody sends any more")
	}
}

// checkServers checks that this server stays connected to the right servers, each at its latest address.
// Those are the members of every configuration in the log, and of the configuration in the snapshot that
// precedes the log.
func (ck *Checker) checkServers() {
	a := ck.after
	want := slices.Clone(a.base.Configuration.Servers)
	for _, e := range a.Entries {
		if c := e.Configuration; c != nil {
			want = append(slices.DeleteFunc(want, func(s raft.Server) bool {
				return findMember(c, s.ID) != nil
			}), c.Servers...)
		}
	}
	slices.SortFunc(want, func(s, t raft.Server) int { return cmp.Compare(s.ID, t.ID) })
	if got := ck.node.Servers().Servers; !slices.Equal(got, want) {
		ck.fail(ruleMemberChanges, "keeps in touch with %+v, but its log names %+v", got, want)
	}
}

// checkChunk checks that a received snapshot chunk fits in Config.ChunkBytes. A chunk with a single record
// may be larger.
//
// The check may underestimate the chunk's size. It counts only the keys, values and client IDs, plus
// recordBytes for each record.
func (ck *Checker) checkChunk(c *kv.Chunk) {
	records := len(c.Items) + len(c.Sessions)
	bytes := records * recordBytes
	for _, r := range c.Items {
		bytes += len(r.Key) + len(r.Item.Value)
	}
	for i := range c.Sessions {
		bytes += len(c.Sessions[i].Client)
	}
	if records > 1 && bytes > ck.cfg.ChunkBytes {
		ck.fail(ruleSizeLimits, "got a chunk with %d records of %d bytes; the limit is %d",
			records, bytes, ck.cfg.ChunkBytes)
	}
}
