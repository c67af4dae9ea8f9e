package kv

import (
	"cmp"
	"strconv"
)

// This file estimates the cost of a request without executing it, so that a server can delay or refuse the request.
// The replicated state never depends on these estimates.

// CountRange returns how many items [Store.Read] would return in Result.Items. It stops counting at limit.
func (s *Store) CountRange(q Query, limit int) int {
	if !q.Range || limit <= 0 {
		return 0
	}
	q.Limit = min(cmp.Or(q.Limit, limit), limit)
	n, _ := s.measurePage(q)
	return n
}

// CountRanges is like [Store.CountRange] for all ranges in both branches of a transaction.
func (s *Store) CountRanges(t *Txn, limit int) int {
	n := 0
	for _, ops := range [...][]TxnOp{t.Then, t.Else} {
		for _, op := range ops {
			if op.Query != nil {
				n += s.CountRange(*op.Query, limit-n)
			}
		}
	}
	return n
}

// CountChanges returns how many of the remembered events a watch asks for. It stops counting at limit.
func (s *Store) CountChanges(w Watch, limit int) int {
	n := 0
	for i := s.recent.after(w.After); i < len(s.recent.events) && n < limit; i++ {
		if w.Query.contains(s.recent.events[i].Key) {
			n++
		}
	}
	return n
}

// Bytes returns the size of the store's items: their keys and values, and 64 bytes for each.
func (s *Store) Bytes() int64 { return s.itemsBytes }

// Growth estimates how much the command would add to [Store.Bytes]. It assumes that a compare-and-set succeeds and
// that a transaction takes its larger branch, and gives no credit for the keys that shrink.
func (s *Store) Growth(c *Command) int64 {
	if _, answered := s.sessions.cachedResult(c.Client, c.Seq); answered {
		return 0
	}
	if c.Txn == nil {
		return s.writeGrowth(c.write())
	}

	var larger int64
	for _, ops := range [...][]TxnOp{c.Txn.Then, c.Txn.Else} {
		var sum int64
		for _, op := range ops {
			sum += s.writeGrowth(op.write())
		}
		larger = max(larger, sum)
	}
	return larger
}

func (s *Store) writeGrowth(w write) int64 {
	held, found := s.items.Get(w.key)

	var growth int
	switch w.op {
	case Put, CompareAndSet:
		growth = len(w.value) - len(held.Value)
	case Append:
		growth = len(w.value)
	case Increment:
		sum, _ := addDecimal(cmp.Or(held.Value, "0"), w.delta)
		growth = len(strconv.FormatInt(sum, 10)) - len(held.Value)
	default:
		return 0
	}

	if !found {
		growth += ItemRecord{Key: w.key}.size()
	}
	return int64(max(growth, 0))
}
