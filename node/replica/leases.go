package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/tidwall/btree"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
)

// leaseEnd holds the time at which a leased key will be deleted, unless a client renews it first.
// (Config.Lease, the leader's read lease, is unrelated.)
type leaseEnd struct {
	key   string
	since uint64        // the log index at which the lease was granted or last renewed
	at    time.Duration // the expiry, on the leader's clock
}

func (e leaseEnd) before(other leaseEnd) bool {
	return e.at < other.at || (e.at == other.at && e.key < other.key)
}

// leaseTimers holds a leader's timer for each leased key. The work of a tick does not grow with the number of leases.
type leaseTimers struct {
	store   *kv.Store
	byKey   map[string]leaseEnd
	byTime  *btree.BTreeG[leaseEnd] // Invariant: holds the values of byKey
	granted map[string]kv.Item      // the leases that were granted or renewed since the last tick

	// A new leader inherits the store's leases over several ticks, in the order of their keys.
	inheritFrom  string
	inheritedAll bool

	// The Expire commands that may not be applied yet: their number, and the log index of the last one.
	pending      int
	pendingIndex uint64
}

func newLeaseTimers(store *kv.Store) *leaseTimers {
	return &leaseTimers{
		store: store, byKey: map[string]leaseEnd{}, granted: map[string]kv.Item{},
		byTime: btree.NewBTreeGOptions(leaseEnd.before, btree.Options{NoLocks: true}),
	}
}

// endLeases proposes Expire commands for the keys whose leases have run out. It does nothing unless this
// server leads. The leader starts timing a lease when it first sees the grant or renewal, so a lease may end
// late but never early. A new leader starts timing all leases afresh.
//
// Only the leader's clock matters: every server removes the key when it applies the Expire entry. If a
// renewal reaches the log before that entry, the key stays.
func (r *Replica) endLeases() {
	if r.raft.Role() != raft.Leader || !r.store.HasLeases() {
		r.leases = nil
		return
	}
	if r.leases == nil || r.leases.store != r.store {
		r.leases = newLeaseTimers(r.store)
	}

	timers := r.leases
	timers.startGranted(r.now)
	timers.inherit(r.now)

	// Leases that run out together end in batches, which leaves room in the log for the clients' writes.
	if r.store.Applied() >= min(timers.pendingIndex, r.raft.LastIndex()) {
		timers.pending = 0
	}
	for _, end := range timers.due(r.now, limits.ExpiriesMax-timers.pending) {
		index, _, err := r.raft.Propose(kv.Encode(kv.Command{Op: kv.Expire, Key: end.key, Revision: end.since}))
		if err == nil {
			timers.pending++
			timers.pendingIndex = index
		}

		end.at = r.now + r.cfg.RequestTimeout // if the key still exists by then, propose its expiry again
		timers.set(end)
	}
}

// observe stops the timers of the keys that a log entry has changed. Their new leases start with the next tick.
func (t *leaseTimers) observe(change kv.Change) {
	for key, item := range change.Items {
		t.stop(key)
		if item != nil && item.Lease > 0 {
			t.granted[key] = *item
		} else {
			delete(t.granted, key)
		}
	}
}

func (t *leaseTimers) startGranted(now time.Duration) {
	for key, item := range t.granted {
		t.start(key, item, now)
	}
	clear(t.granted)
}

// inherit starts the timers for the next batch of the leases that the store held when t was created.
func (t *leaseTimers) inherit(now time.Duration) {
	if t.inheritedAll {
		return
	}

	visited := 0
	for key, item := range t.store.LeasedFrom(t.inheritFrom) {
		if visited == limits.InheritedLeasesMax {
			t.inheritFrom = key
			return
		}
		visited++
		if _, running := t.byKey[key]; !running {
			t.start(key, item, now)
		}
	}
	t.inheritedAll = true
}

// due returns the leases that have run out, ordered by key. If there are more than limit, it picks the earliest.
func (t *leaseTimers) due(now time.Duration, limit int) []leaseEnd {
	var ends []leaseEnd
	t.byTime.Scan(func(end leaseEnd) bool {
		if end.at > now || len(ends) == limit {
			return false
		}
		ends = append(ends, end)
		return true
	})
	slices.SortFunc(ends, func(a, b leaseEnd) int { return cmp.Compare(a.key, b.key) })
	return ends
}

func (t *leaseTimers) start(key string, item kv.Item, now time.Duration) {
	t.set(leaseEnd{key: key, since: item.Since(), at: now + time.Duration(item.Lease)*time.Millisecond})
}

func (t *leaseTimers) set(end leaseEnd) {
	t.stop(end.key)
	t.byKey[end.key] = end
	t.byTime.Set(end)
}

func (t *leaseTimers) stop(key string) {
	if end, running := t.byKey[key]; running {
		delete(t.byKey, key)
		t.byTime.Delete(end)
	}
}
