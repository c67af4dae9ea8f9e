package replica

import (
	"slices"
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
)

// leaseEnd holds the time at which a leased key will be deleted, unless a client renews it first.
// (Config.Lease, the leader's read lease, is unrelated.)
type leaseEnd struct {
	since uint64        // the log index at which the lease was granted or last renewed
	at    time.Duration // the expiry, on the leader's clock
}

// endLeases proposes an Expire command for each key whose lease has run out. It does nothing unless this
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
	known, ends := r.leases, map[string]leaseEnd{}
	var over []string
	for key, item := range r.store.Leased() {
		end := known[key]
		if end.since != item.Since() {
			end = leaseEnd{since: item.Since(), at: r.now + time.Duration(item.Lease)*time.Millisecond}
		}
		if r.now >= end.at {
			over = append(over, key)
			end.at = r.now + r.cfg.RequestTimeout // if the key still exists by then, propose its expiry again
		}
		ends[key] = end
	}
	r.leases = ends
	slices.Sort(over)
	for _, key := range over {
		_, _, _ = r.raft.Propose(kv.Encode(kv.Command{Op: kv.Expire, Key: key, Revision: ends[key].since}))
	}
}
