package main

import (
	"maps"
	"sync"
)

// tally is one node's share of a counter. Both fields only grow, so two copies of a tally are merged by taking the
// maximum of each field.
type tally struct{ Added, Subtracted int }

// servePNCounter keeps a counter as a CRDT. Each node changes only its own tally, and gossips the tallies of all nodes.
func servePNCounter(n *node, mistake bool) {
	var mu sync.Mutex
	tallies := map[string]tally{}
	handle(n, "add", func(request struct{ Delta int }) (body, error) {
		mu.Lock()
		defer mu.Unlock()
		own := tallies[n.id]
		switch {
		case mistake:
			// Deliberate mistake: a negative delta makes Added shrink. A peer still has the larger old value,
			// and merging takes the maximum, so the subtraction is undone.
			own.Added += request.Delta
		case request.Delta > 0:
			own.Added += request.Delta
		default:
			own.Subtracted -= request.Delta
		}
		tallies[n.id] = own
		return nil, nil
	})
	handle(n, "read", func(struct{}) (body, error) {
		mu.Lock()
		defer mu.Unlock()
		sum := 0
		for _, t := range tallies {
			sum += t.Added - t.Subtracted
		}
		return body{"value": sum}, nil
	})

	n.gossip(func() body {
		mu.Lock()
		defer mu.Unlock()
		return body{"type": "merge", "tallies": maps.Clone(tallies)}
	})
	handle(n, "merge", func(request struct{ Tallies map[string]tally }) (body, error) {
		mu.Lock()
		defer mu.Unlock()
		for id, theirs := range request.Tallies {
			ours := tallies[id]
			tallies[id] = tally{max(ours.Added, theirs.Added), max(ours.Subtracted, theirs.Subtracted)}
		}
		return nil, nil
	})
}
