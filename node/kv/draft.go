package kv

import (
	"strings"

	"senkei/node/limits"
)

// A transaction may append to one large value many times. To avoid copying and hashing the value each time, the first
// append opens a draft: a buffer in which the value grows in place. A key with a draft is left out of Store.itemsSum
// until the command ends.

// appended returns held.Value+suffix, where held is the key's current item. It opens a draft if the value is large.
func (s *Store) appended(key string, held Item, suffix string) string {
	if len(held.Value) <= limits.SmallValueBytesMax {
		return held.Value + suffix
	}

	draft := s.drafts[key]
	if draft == nil {
		if s.drafts == nil {
			s.drafts = map[string]*strings.Builder{}
		}
		draft = new(strings.Builder)
		s.drafts[key] = draft
		s.itemsSum -= hashItem(key, held)
	}

	// The two differ if the draft is new, or a put has replaced the value. Otherwise they share their memory, and
	// compare in constant time.
	if draft.String() != held.Value {
		draft.Reset()
		draft.Grow(len(held.Value) + len(suffix))
		draft.WriteString(held.Value)
	}
	draft.WriteString(suffix)
	return draft.String()
}

// closeDrafts adds the keys that have drafts back to the store's hash. The sum does not depend on their order.
func (s *Store) closeDrafts() {
	if s.drafts == nil {
		return
	}
	for key := range s.drafts {
		if item, found := s.items.Get(key); found {
			s.itemsSum += hashItem(key, item)
		}
	}
	s.drafts = nil
}
