package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
)

// I11, snapshot content: a snapshot's metadata holds the index of a committed entry, the term of that entry,
// and the configuration in effect at that entry. The snapshot's data is the state after that entry (paper §7
// and Figure 13; thesis §5.1).
//
// A compacted log keeps the same metadata about its last discarded entry, and that must be correct too.
var snapshotContent = rulebook.ByID("I11")

// checkMeta checks a snapshot's metadata against the chain of committed entries. verb says what the server
// did with the snapshot, such as "sent", for the text of a violation.
func (ck *Checker) checkMeta(sv *server, meta *raft.SnapshotMeta, verb string) {
	if meta.Index > ck.chain.last() {
		ck.fail(snapshotContent, sv, "%s %s a snapshot of entry %d, but only entries up to %d are committed",
			sv.id, verb, meta.Index, ck.chain.last())
	}
	if want := ck.chain.entries[meta.Index].term; meta.Term != want {
		ck.fail(snapshotContent, sv, "%s %s a snapshot of entry %d with term %d instead of %d",
			sv.id, verb, meta.Index, meta.Term, want)
	}
	want := ck.chain.configuration(meta.Index)
	if meta.ConfigurationIndex != want.index || !sameServers(meta.Configuration, want.configuration) {
		ck.fail(snapshotContent, sv,
			"%s %s a snapshot of entry %d with the members (%v) of entry %d instead of (%v) of entry %d",
			sv.id, verb, meta.Index, meta.Configuration, meta.ConfigurationIndex, want.configuration, want.index)
	}
}

// checkSentSnapshot checks the metadata of a snapshot that the server is sending. It is called for every
// chunk, and does nothing if the previous chunk belonged to the same snapshot.
func (ck *Checker) checkSentSnapshot(sv *server, meta *raft.SnapshotMeta) {
	if meta.Index != sv.sentSnapshot {
		ck.checkMeta(sv, meta, "sent")
		sv.sentSnapshot = meta.Index
	}
}

// checkInstall checks a snapshot that replaces a server's state and log. It then makes the same change to our
// copy of that server's log.
func (ck *Checker) checkInstall(sv *server, in *raft.Install) {
	if in.Meta.Index <= sv.commit {
		ck.fail(monotoneProgress, sv, "%s installed a snapshot of entry %d after it had committed entry %d",
			sv.id, in.Meta.Index, sv.commit)
	}
	ck.checkMeta(sv, &in.Meta, "installed")
	if gone := sv.log.install(in.Meta, in.KeepLog); gone > 0 {
		sv.truncatedAt = min(sv.truncatedAt, in.Meta.Index+1)
	}
	sv.commit, sv.writtenIndex = in.Meta.Index, min(max(sv.writtenIndex, in.Meta.Index), sv.log.last())
	if len(sv.log.entries) == 0 {
		return
	}
	next := in.Meta.Index + 1
	if k := ck.seen.find(next, sv.log.entries[0].term); k.prev != in.Meta.Term {
		ck.fail(logMatching, sv,
			"%s kept entry %d of term %d, which follows an entry of term %d, after a snapshot that ends in term %d",
			sv.id, next, k.Term, k.prev, in.Meta.Term)
	}
}

// checkCompaction checks a log compaction, and applies it to our copy of the server's log.
func (ck *Checker) checkCompaction(sv *server, meta *raft.SnapshotMeta) {
	if meta.Index < sv.log.base || meta.Index > sv.applied {
		ck.fail(snapshotContent, sv, "%s compacted its log up to entry %d, "+
			"although it began after entry %d and only entries up to %d were applied",
			sv.id, meta.Index, sv.log.base, sv.applied)
	}
	ck.checkMeta(sv, meta, "compacted its log to")
	sv.log.compact(meta)
}
