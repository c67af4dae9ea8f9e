package kv

import (
	"cmp"
	"slices"
	"sort"

	"senkei/node/limits"
)

// Event is one change of one key. A transaction that changes several keys makes an event of
// each, under the same revision; one that changes a key twice makes one event of it.
type Event struct {
	Key      string
	Value    string // empty where Deleted
	Revision uint64
	Deleted  bool
}

func (e Event) size() int { return len(e.Key) + len(e.Value) + recordBytes }

// Watch asks for what happened after a revision to the keys of a query, whose limit counts for
// nothing.
type Watch struct {
	Query Query
	After uint64
}

// recent remembers the latest changes for watches. It is not part of the replicated state, and
// a restart or a snapshot clears it.
type recent struct {
	events []Event // by revision and key
	bytes  int     // Invariant: the sum of Event.size over events
	since  uint64  // Invariant: every change after this index is among events
}

func (r *recent) add(index uint64, items map[string]*Item, b *limits.Bounds) {
	before := len(r.events)
	for key, item := range items {
		e := Event{Key: key, Revision: index, Deleted: item == nil}
		switch {
		case item == nil:
		case item.Revision < index:
			continue // its lease was renewed
		default:
			e.Value = item.Value
		}
		r.events = append(r.events, e)
		r.bytes += e.size()
	}
	slices.SortFunc(r.events[before:], func(a, b Event) int { return cmp.Compare(a.Key, b.Key) })
	for len(r.events) > b.Events || r.bytes > b.EventBytes {
		r.forget(r.events[0].Revision)
	}
}

// forget drops the changes up to a revision.
func (r *recent) forget(revision uint64) {
	n := r.after(revision)
	for _, e := range r.events[:n] {
		r.bytes -= e.size()
	}
	clear(r.events[:n])
	r.events, r.since = r.events[n:], revision
}

// after is where the changes after a revision begin.
func (r *recent) after(revision uint64) int {
	return sort.Search(len(r.events), func(i int) bool { return r.events[i].Revision > revision })
}

// Changes answers a valid watch with what there is to tell: in Result.Events as much as a range
// read returns, but never a part of a revision. Result.Revision is where the next watch goes on.
// The store remembers only the latest changes; the code is Compacted where it has forgotten some
// of those asked for.
func (s *Store) Changes(w Watch) Result {
	if w.After < s.recent.since {
		return Result{Code: Compacted}
	}
	found := Result{Code: Done, Revision: max(w.After, s.applied)}
	sizeBytes := 0
	for _, e := range s.recent.events[s.recent.after(w.After):] {
		if !w.Query.names(e.Key) {
			continue
		}
		n := len(found.Events)
		full := n >= s.bounds.RangeItems || sizeBytes > s.bounds.RangeBytes
		if full && found.Events[n-1].Revision < e.Revision {
			found.Revision = found.Events[n-1].Revision
			break
		}
		found.Events = append(found.Events, e)
		sizeBytes += len(e.Key) + len(e.Value)
	}
	return found
}

// names reports whether the query asks for this key.
func (q Query) names(key string) bool {
	return key == q.Key && !q.Range || q.Range && key >= q.Key && (q.End == "" || key < q.End)
}
