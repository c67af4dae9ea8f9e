package steps

import (
	"cmp"
	"slices"
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the design rules for two features of the key-value store: leases on keys, which the leader expires,
// and watches, which wait for changes to keys.

const (
	// A leader proposes the expiry of a key's lease at its first tick after the lease has run out. Each
	// leader counts the lease's duration from the tick at which it first saw the lease. A change of leader
	// therefore restarts the countdown.
	ruleKeyLeaseTimers = "D26"
	// After a leader has proposed the expiry of a key's lease, it waits for Config.RequestTimeout before it
	// proposes the same expiry again.
	ruleExpiryProposals = "D40"
	// A watch request waits until one of the watched keys changes, or until the request times out. The reply
	// holds one page of changes. The changes of a single revision are never split across pages.
	//
	// A server refuses a watch only if it has already discarded changes that the watch asks for.
	ruleWatchDelivery = "D35"
)

// The store limits the size of its snapshot chunks and of its watch history. For these limits, each record
// counts as recordBytes plus the length of its strings. The value must equal the constant of the same name in
// package kv.
const recordBytes = 64

// storeModel is the Checker's model of a server's key-value store. It tracks only the leases on keys, and the
// recent changes that the store keeps for watches.
type storeModel struct {
	leases       []keyLease // by ascending key
	stagedLeases []keyLease // the leases in the snapshot that is being received
	inDoubt      bool       // it is unknown when the leader first saw the leases

	recent          []revisionSize // the changes that the store remembers for watches, by revision
	events, bytes   int            // totals over all revisions in recent
	compacted       uint64         // the store remembers all changes after this revision
	compactedBefore uint64         // the value of compacted before the step
}

// revisionSize records how many watch events one revision of the store produced, and their size.
type revisionSize struct {
	revision      uint64
	events, bytes int
}

type keyLease struct {
	key       string
	index     uint64 // index of the entry that started the lease, or last renewed it
	ttl       time.Duration
	seen      bool          // a leader has seen it, and must propose its expiry at expiresAt
	expiresAt time.Duration // on the server's clock
	proposed  bool
}

func newStoreModel(found *replica.Disk) storeModel {
	k := storeModel{compacted: found.State.Applied, leases: leasesOf(found.State.Items)}
	if found.Staged != nil {
		k.stagedLeases = leasesOf(found.Staged.State.Items)
	}
	return k
}

func leasesOf(items map[string]kv.Item) (leases []keyLease) {
	for key, item := range items {
		leases = withItem(leases, key, &item)
	}
	return leases
}

// withItem returns the list of leases, updated for a write to the given key. It drops the key's old lease,
// and adds the lease of the new item, if that has one. A nil item means that the key was deleted.
func withItem(leases []keyLease, key string, item *kv.Item) []keyLease {
	i, found := slices.BinarySearchFunc(leases, key, func(l keyLease, key string) int {
		return cmp.Compare(l.key, key)
	})
	if found {
		leases = slices.Delete(leases, i, i+1)
	}
	if item == nil || item.Lease == 0 {
		return leases
	}
	return slices.Insert(leases, i, keyLease{
		key: key, index: max(item.Revision, item.Renewed), ttl: time.Duration(item.Lease) * time.Millisecond,
	})
}

// updateStore updates ck.store with the changes that the server applied in this step, and with the snapshot
// chunks that it received.
func (ck *Checker) updateStore() {
	k := &ck.store
	k.compactedBefore = k.compacted
	for _, e := range ck.effects {
		switch e := e.(type) {
		case replica.Stage:
			if e.Number == 0 {
				k.stagedLeases = nil
			}
			for _, r := range e.Chunk.Items {
				k.stagedLeases = withItem(k.stagedLeases, r.Key, &r.Item)
			}
			if e.Chunk.Last {
				*k = storeModel{
					leases: k.stagedLeases, inDoubt: true, compacted: e.Meta.Index, compactedBefore: k.compactedBefore,
				}
			}
		case replica.Apply:
			ck.recordApply(&e.Change)
		}
	}
}

// recordApply updates the model's leases and watch history with an applied change. Like the store, it discards the
// oldest revisions while the watch history exceeds its bounds.
func (ck *Checker) recordApply(c *kv.Change) {
	k, changes := &ck.store, revisionSize{revision: c.Applied}
	for key, item := range c.Items {
		k.leases = withItem(k.leases, key, item)
		if item == nil || item.Revision == c.Applied { // a lease renewal alone is not a watch event
			changes.events++
			changes.bytes += recordBytes + len(key)
			if item != nil {
				changes.bytes += len(item.Value)
			}
		}
	}
	if changes.events == 0 {
		return
	}
	k.recent = append(k.recent, changes)
	k.events += changes.events
	k.bytes += changes.bytes
	for k.events > ck.cfg.Bounds.Events || k.bytes > ck.cfg.Bounds.EventBytes {
		oldest := k.recent[0]
		k.recent = k.recent[1:]
		k.events -= oldest.events
		k.bytes -= oldest.bytes
		k.compacted = oldest.revision
	}
}

// checkKeyLeases checks how a leader expires key leases at a tick. It must propose an expiry for every lease
// that has run out, and for no other.
func (ck *Checker) checkKeyLeases() {
	b, a, k := ck.before, ck.after, &ck.store
	if !ck.ticked {
		return
	}
	// If the server handled several inputs at once, it may have been the leader at the tick, even if it is not
	// the leader now. For example, a candidate may win its election, handle the tick, and step down, all in one
	// step.
	mayHaveLed := ck.batched && b.Role != raft.Follower && b.Role != raft.PreCandidate
	if a.Role != raft.Leader && !mayHaveLed {
		for i := range k.leases {
			k.leases[i].seen, k.leases[i].proposed = false, false
		}
		k.inDoubt = false
		return
	}
	k.inDoubt = k.inDoubt || b.Role != raft.Leader || a.electionState() != b.electionState()
	if k.inDoubt || len(k.leases) == 0 {
		return
	}
	var ends []kv.Command
	for _, e := range a.between(b.LastIndex, a.LastIndex) {
		if c, is := decodeExpiry(&e); is {
			ends = append(ends, c)
		}
	}
	for i := range k.leases {
		l := &k.leases[i]
		ck.checkKeyLease(l, slices.Contains(ends, kv.Command{Op: kv.Expire, Key: l.key, Revision: l.index}))
	}
}

// checkKeyLease checks that the leader proposes the expiry of the lease l neither too early nor too late. It
// is called at each of the leader's ticks. proposesExpiry is true if the leader proposed the expiry in this
// step.
func (ck *Checker) checkKeyLease(l *keyLease, proposesExpiry bool) {
	if !l.seen {
		l.seen, l.expiresAt = true, ck.clock+l.ttl
	}
	transferring := ck.before.Transferring != raft.None || ck.after.Transferring != raft.None
	switch over := ck.clock >= l.expiresAt; {
	case over && !proposesExpiry && !transferring && !ck.mayBeFull():
		ck.fail(ruleKeyLeaseTimers, "did not end the lease of key %q from entry %d on, whose %v are over",
			l.key, l.index, l.ttl)
	case over:
		l.expiresAt, l.proposed = ck.clock+ck.cfg.RequestTimeout, true
	case proposesExpiry && l.proposed:
		ck.fail(ruleExpiryProposals, "proposed the end of the lease of key %q again, %v too early",
			l.key, l.expiresAt-ck.clock)
	case proposesExpiry:
		ck.fail(ruleKeyLeaseTimers, "ended the lease of key %q (entry %d) %v too early",
			l.key, l.index, l.expiresAt-ck.clock)
	}
}

// decodeExpiry decodes an entry's command, and reports whether it expires a lease.
func decodeExpiry(e *raft.Entry) (kv.Command, bool) {
	if e.Kind != raft.Command {
		return kv.Command{}, false
	}
	c, err := kv.Decode(e.Data)
	return c, err == nil && c.Op == kv.Expire
}

// checkWatch checks the timing and the size of a successful watch reply. Package invariants checks the events in the
// reply.
func (ck *Checker) checkWatch(q *request, found *kv.Result) {
	n, bounds := len(found.Events), &ck.cfg.Bounds
	if n == 0 {
		if !ck.isExpired(q) {
			ck.fail(ruleWatchDelivery, "answered %s with no changes before its time was up", q)
		} else if want := max(q.after, ck.before.Applied); found.Revision != want {
			ck.fail(ruleWatchDelivery, "ended %s at revision %d instead of %d", q, found.Revision, want)
		}
		return
	}
	// Check that the reply fits in one page. The events of a revision are never split across pages, so the
	// events of the last revision may take the page over its limits. We therefore compare only the events of
	// the earlier revisions with the limits.
	bytes, events, last := 0, 0, found.Events[n-1].Revision
	all := 0
	for _, e := range found.Events {
		all += len(e.Key) + len(e.Value)
		if e.Revision < last {
			bytes, events = all, events+1
		}
	}
	full := n >= bounds.RangeItems || all > bounds.RangeBytes
	switch {
	case events >= bounds.RangeItems || bytes > bounds.RangeBytes:
		ck.fail(ruleSizeLimits, "answered %s with %d changes of %d bytes, which is more than a page", q, n, all)
	case !full && found.Revision < ck.before.Applied:
		ck.fail(ruleWatchDelivery, "ended %s at revision %d, although it had applied entry %d and the page had room",
			q, found.Revision, ck.before.Applied)
	case q.stage == stageArrived && q.after < ck.store.compactedBefore:
		ck.fail(ruleWatchDelivery,
			"answered %s from revision %d on, although it can know only the changes after revision %d",
			q, q.after, ck.store.compactedBefore)
	}
}
