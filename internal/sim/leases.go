package sim

import (
	"fmt"
	"time"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/kv"
)

// This file checks that a lease on a key does not expire early, even if the leader changes. "Early" is measured
// in true time, not by any server's clock. Package steps has a stricter check, which predicts the exact moment
// of the expiry.

// leaseRuleKey identifies the rule "a lease lasts and ends" in a Finding.
var leaseRuleKey = rulebook.ByID("I26").Key()

// leases tracks the key leases that are active after the latest applied log entry.
type leases struct {
	applied uint64
	byKey   map[string]lease // by key
}

type lease struct {
	index     uint64 // index of the entry that started the lease
	ttl       time.Duration
	startedAt time.Duration // when the first server applied that entry
}

// trackLeases updates the leases from an applied change, and checks that no lease expired early. Each entry is
// processed only once, when the first server applies it.
func (p *referenceProgram) trackLeases(s *server, c *kv.Change) {
	w, l := p.w, &p.w.leases
	if c.Applied != l.applied+1 {
		return
	}
	l.applied = c.Applied
	for key, item := range c.Items {
		held, known := l.byKey[key]
		if known && item == nil && p.checker.Expired() == c.Applied {
			if passed := w.now - held.startedAt; passed < w.minTrueDuration(held.ttl) &&
				w.clocksSteadySince(held.startedAt) {
				w.warn(leaseRuleKey, s.id, fmt.Sprintf(
					"the lease of key %q from entry %d on ended after %v instead of %v",
					key, held.index, passed, held.ttl))
			}
		}
		if item == nil || item.Lease == 0 {
			delete(l.byKey, key)
			continue
		}
		if l.byKey == nil {
			l.byKey = map[string]lease{}
		}
		l.byKey[key] = lease{index: item.Since(), ttl: time.Duration(item.Lease) * time.Millisecond, startedAt: w.now}
	}
}

// minTrueDuration returns the shortest time that a lease of length d may last, as measured by a perfect clock.
//
// Each server times a lease by its own clock, so the fastest clock in the cluster decides. For example, if one
// clock runs at double speed, a 10 s lease may end after only 5 s.
func (w *World) minTrueDuration(d time.Duration) time.Duration {
	fastest := clock{rate: trueRate}
	for _, rate := range w.opts.Rates {
		fastest.rate = max(fastest.rate, rate)
	}
	// Allow a tolerance of 1%.
	return fastest.trueDuration(d) * 99 / 100
}

// clocksSteadySince reports whether every clock has run at its usual rate, without jumps, since the given
// time.
func (w *World) clocksSteadySince(since time.Duration) bool {
	for _, s := range w.servers {
		wasSet := s.clock.setAt > since && s.clock.setAt > 0
		if wasSet || !w.hasNormalClock(s) {
			return false
		}
	}
	return true
}

// LeasesOver reports whether all leases on keys have ended. It always returns true if the run has none of the
// extra clients that send random requests (Options.Visitors).
func (w *World) LeasesOver() bool { return w.opts.Visitors.Count == 0 || len(w.leases.byKey) == 0 }
