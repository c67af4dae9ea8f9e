package invariants

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file tracks each server's log. It applies the server's writes to the Checker's copy of that log (see
// log_copy.go). It also compares each entry with the entries that other logs have held, which are kept in
// Checker.seen.

// I2, log matching: if two logs hold an entry with the same index and term, the logs are identical up to that
// entry (paper §5.3 and Figure 3). Within a log, terms never decrease.
//
// The rule is checked entry by entry. Two entries with the same index and term must have the same content,
// and their predecessors must have equal terms. By induction, the two logs are then identical up to that
// index.
var logMatching = rulebook.ByID("I2")

// I21, leaders only append: a leader never overwrites or deletes entries of its log (paper §5.3 and Figure 3,
// Leader Append-Only).
var appendOnly = rulebook.ByID("I21")

// D45, write and apply schedule: when a server appends an entry to its log, it starts writing the entry to
// disk in the same step.
var writeSchedule = rulebook.ByID("D45")

// checkAppendOnly checks that a leader dropped no entries from its own log in this step. The last two arguments
// describe the server before the step: its latest term as leader, and its last log index.
func (ck *Checker) checkAppendOnly(sv *server, s *replica.Status, leaderTerm, lastIndex uint64) {
	stayedLeader := sv.role == raft.Leader && s.Role == raft.Leader && s.Term == leaderTerm
	if stayedLeader && sv.truncatedAt <= lastIndex {
		ck.warn(appendOnly, sv, "%s, the leader of term %d, dropped entry %d of its log",
			sv.id, leaderTerm, sv.truncatedAt)
	}
}

// entryIndex holds every entry that was ever in any log, by index.
type entryIndex [][]seenEntry

// seenEntry is an entry that has appeared in some server's log, with the facts needed to check log matching.
type seenEntry struct {
	raft.Entry
	hash uint64
	prev uint64 // the term of the entry before it
}

// find returns the entry with this index and term, or nil.
func (ei entryIndex) find(index, term uint64) *seenEntry {
	if index >= uint64(len(ei)) {
		return nil
	}
	for i := range ei[index] {
		if ei[index][i].Term == term {
			return &ei[index][i]
		}
	}
	return nil
}

// add records a new entry. prev is the term of the entry before it, which must already be recorded.
func (ei *entryIndex) add(e *raft.Entry, prev, hash uint64) {
	for uint64(len(*ei)) <= e.Index {
		*ei = append(*ei, nil)
	}
	(*ei)[e.Index] = append((*ei)[e.Index], seenEntry{*e, hash, prev})
}

// termInLog returns the term of the entry at index in one particular log, which the caller identifies by its
// last entry. That is enough, because Raft's log matching property says that two logs with the same last entry
// are identical.
//
// The result is false if that log ends before index, or if one of the entries needed was never recorded.
func (ei entryIndex) termInLog(index, lastIndex, lastTerm uint64) (uint64, bool) {
	// Walk back from the last entry. Each recorded entry knows the term of the entry before it.
	at, term := lastIndex, lastTerm
	for ; at > index; at-- {
		k := ei.find(at, term)
		if k == nil {
			return 0, false
		}
		term = k.prev
	}
	return term, at == index
}

// hashEntry returns a fingerprint of an entry's kind, command and configuration.
func hashEntry(e *raft.Entry) uint64 {
	sum := xxhash.Sum64(e.Data) ^ uint64(e.Kind)
	if e.Configuration == nil {
		return sum
	}
	var d xxhash.Digest
	d.Reset()
	for _, s := range e.Configuration.Servers {
		flag := "\x00voter\x00"
		if s.Learner {
			flag = "\x00learner\x00"
		}
		_, _ = d.WriteString(string(s.ID) + "\x00" + s.Addr + flag) // never fails
	}
	return sum ^ d.Sum64()
}

// checkPersist checks a server's disk write, and applies the write to the Checker's copy of the server's log.
func (ck *Checker) checkPersist(sv *server, p *replica.Persist) {
	ck.checkVote(sv, p)
	if p.Install != nil {
		ck.checkInstall(sv, p.Install)
	}
	if len(p.Entries) == 0 {
		return
	}
	first := p.Entries[0].Index
	if first <= sv.log.base || first > sv.writtenIndex+1 {
		ck.fail(logMatching, sv, "%s wrote entry %d to a log that holds entries %d to %d",
			sv.id, first, sv.log.base+1, sv.writtenIndex)
	}
	tail := slices.Clone(sv.log.truncate(first)) // usually empty
	for i := range p.Entries {
		ck.checkAppend(sv, &p.Entries[i], true)
	}
	for i, e := range tail {
		index := first + uint64(i)
		if index > max(sv.log.last(), sv.writtenIndex) {
			break // the remaining entries were only in memory; copyUnwrittenEntries restores them
		}
		if index > sv.log.last() || sv.log.entries[index-sv.log.base-1] != e {
			sv.truncatedAt = min(sv.truncatedAt, index)
			break
		}
	}
	sv.writtenIndex = sv.log.last()
}

// copyUnwrittenEntries updates our copy of a server's log with the entries that the server holds only in
// memory. We normally learn of entries from the server's disk writes, and so would miss these.
//
// Raft lets a server delay writing an entry, as long as the server does not acknowledge the entry or count it
// towards a majority. The rules durableBeforeSent and majorityCommit check those two conditions.
func (ck *Checker) copyUnwrittenEntries(sv *server, log []raft.Entry) {
	// Find the last index at which the log and our copy have the same term. By log matching, they agree on
	// all entries up to there.
	agreed := len(log)
	for ; agreed > 0 && log[agreed-1].Index > sv.log.base; agreed-- {
		e := &log[agreed-1]
		if term, held := sv.log.term(e.Index); held && term == e.Term {
			break
		}
	}
	unwritten := log[agreed:]
	if len(unwritten) == 0 {
		return
	}
	sv.drop(unwritten[0].Index)
	for i := range unwritten {
		ck.checkAppend(sv, &unwritten[i], true)
	}
	ck.recordDesignDifference(writeSchedule, sv, "%s appended entry %d, but did not hand it to its disk in the same step",
		sv.id, unwritten[0].Index)
}

// drop removes the entry at index and all later entries from our copy of the server's log. It is called when
// the server has truncated its log only in memory, so the server's disk may still hold those entries.
func (sv *server) drop(index uint64) {
	if len(sv.log.truncate(index)) > 0 {
		sv.truncatedAt, sv.writtenIndex = min(sv.truncatedAt, index), min(sv.writtenIndex, index-1)
	}
}

// checkAppend checks log matching for e, and appends e to the Checker's copy of the server's log.
//
// mayBeNew says whether e is allowed to be an entry that no log has held before. Pass false for an entry found on
// disk at startup. The Checker sees every write, so an unknown entry on a disk is a violation.
func (ck *Checker) checkAppend(sv *server, e *raft.Entry, mayBeNew bool) {
	last, prev, sum := sv.log.last(), sv.log.lastTerm(), hashEntry(e)
	k := ck.seen.find(e.Index, e.Term)
	switch {
	case e.Index != last+1:
		ck.fail(logMatching, sv, "%s wrote entry %d right after entry %d", sv.id, e.Index, last)
	case e.Term < prev:
		ck.fail(logMatching, sv, "%s wrote entry %d of term %d after an entry of the later term %d",
			sv.id, e.Index, e.Term, prev)
	case k == nil && !mayBeNew:
		ck.fail(logMatching, sv, "%s found entry %d of term %d on its disk, but no server ever wrote it",
			sv.id, e.Index, e.Term)
	case k == nil:
		ck.seen.add(e, prev, sum)
		ck.checkNewEntry(sv, e, prev)
	case k.hash != sum:
		ck.fail(logMatching, sv, "%s has a different entry %d of term %d than another server", sv.id, e.Index, e.Term)
	case k.prev != prev:
		ck.fail(logMatching, sv,
			"%s has entry %d of term %d after an entry of term %d, but another server has it after one of term %d",
			sv.id, e.Index, e.Term, prev, k.prev)
	}
	if e.Configuration != nil {
		ck.checkSingleChange(sv, e.Index, e.Configuration)
	}
	sv.log.push(entry{e.Term, sum}, e.Configuration)
}

// checkNewEntry checks an entry that first appears in this server's log. The server must lead the entry's
// term, because only leaders create entries.
func (ck *Checker) checkNewEntry(sv *server, e *raft.Entry, prev uint64) {
	if e.Term != sv.ledTerm {
		ck.recordLeader(sv, e.Term, e.Index-1, prev)
	}
	if e.Kind == raft.Command {
		sv.lastProposal = e.Index
	}
	if e.Configuration != nil {
		sv.changes = append(sv.changes, configChange{index: e.Index, term: e.Term, before: sv.log.latestConfig().index})
	}
}

// checkLog checks that the server's status agrees with the Checker's copy of its log. If the server has just
// become leader, checkLog also checks the election.
func (ck *Checker) checkLog(sv *server, s *replica.Status) {
	if last := sv.log.last(); s.LastIndex != last {
		if s.LastIndex > last || s.LastIndex < sv.log.base {
			ck.fail(logMatching, sv, "%s says that its log ends at entry %d, but it wrote entries %d to %d to disk",
				sv.id, s.LastIndex, sv.log.base+1, last)
		}
		sv.drop(s.LastIndex + 1)
	}
	if s.Role == raft.Leader && s.Term != sv.ledTerm {
		ck.recordLeader(sv, s.Term, sv.log.last(), sv.log.lastTerm())
	}
	if s.Role == raft.Leader && sv.role != raft.Leader {
		ck.checkVotes(sv, s.Term)
	}
	ck.checkWithdrawal(sv, s.Term)
	ck.checkConfiguration(sv, s)
}

// recoverLog checks the log that a server found on its disk at startup, and replaces our copy of the server's
// log with it.
func (ck *Checker) recoverLog(sv *server, found *replica.Disk) {
	if found.Base.Index > 0 {
		ck.checkMeta(sv, &found.Base, "found on its disk")
	}
	sv.log = newLogCopy(found.Base)
	for i := range found.Entries {
		e := &found.Entries[i]
		if sv.incarnations == 1 && ck.seen.find(e.Index, e.Term) == nil { // a log prepared before the first start
			ck.seen.add(e, sv.log.lastTerm(), hashEntry(e))
		}
		ck.checkAppend(sv, e, false)
	}
	sv.configIndex, sv.writtenIndex = sv.log.latestConfig().index, sv.log.last()
}
