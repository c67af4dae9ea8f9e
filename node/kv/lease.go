package kv

import "iter"

// A key with a lease expires unless the lease is renewed. The store has no clock, so the leader decides when a lease
// has run out, and proposes an Expire command. The key then disappears at the same log index on every server.

// Since returns the log index at which the item's lease was granted or last renewed.
func (i Item) Since() uint64 { return max(i.Revision, i.Renewed) }

// HasLeases reports whether any item has a lease.
func (s *Store) HasLeases() bool { return s.leased.Len() > 0 }

// Leased yields the items that have a lease, in the order of their keys.
func (s *Store) Leased() iter.Seq2[string, Item] { return s.LeasedFrom("") }

// LeasedFrom is like [Store.Leased], but skips the keys before the given one.
func (s *Store) LeasedFrom(key string) iter.Seq2[string, Item] {
	// The copy takes constant time, and lets the caller change the store while it iterates.
	return func(yield func(string, Item) bool) { s.leased.Copy().Ascend(key, yield) }
}

func (s *Store) renew(index uint64, c *Command, change *Change) Result {
	item, found := s.leased.Get(c.Key)
	if !found || item.Revision != c.Revision {
		return Result{Code: Done}
	}
	item.Renewed = index
	s.set(c.Key, item, change)
	return Result{Code: Done, Found: true, Revision: item.Revision}
}
