package kv

import (
	"cmp"
	"iter"
	"strconv"

	"senkei/node/limits"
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

// discardDivisor is roughly how much cheaper it is to discard a value, which is only hashed, than to write it to disk.
const discardDivisor = 8

// TouchedBytes estimates how many bytes of large stored values the command would rewrite, return or discard. It counts
// both branches of a transaction. incoming holds the bytes that writes ahead in the log may add to each key.
//
// It reads a transaction's ranges, so bound them with [Store.CountRanges] first.
func (s *Store) TouchedBytes(c *Command, incoming map[string]int) int {
	if c.Op == CompareAndSet || c.Op == Transact {
		if result, answered := s.sessions.cachedResult(c.Client, c.Seq); answered {
			return result.bytes()
		}
	}
	if s.largeValues == 0 && len(incoming) == 0 {
		return 0
	}
	if c.Txn == nil {
		return s.touchedValueBytes(c.Op, c.Key, incoming)
	}

	read, written := 0, 0
	byKey := map[string]int{} // a key counts once, with its most expensive write
	for _, ops := range [...][]TxnOp{c.Txn.Then, c.Txn.Else} {
		for _, op := range ops {
			if op.Query != nil {
				read += s.touchedQueryBytes(*op.Query, incoming)
				continue
			}
			if extra := s.touchedValueBytes(op.Op, op.Key, incoming) - byKey[op.Key]; extra > 0 {
				byKey[op.Key] += extra
				written += extra
			}
		}
	}
	return written + min(read, s.bounds.ResultBytes)
}

func (s *Store) touchedValueBytes(op Op, key string, incoming map[string]int) int {
	held, _ := s.items.Get(key)
	size := s.largeBytes(len(held.Value) + incoming[key])
	if op == Put || op == Delete {
		return size / discardDivisor
	}
	return size
}

func (s *Store) touchedQueryBytes(q Query, incoming map[string]int) int {
	if !q.Range {
		return s.largeBytes(len(s.Read(q).Value) + incoming[q.Key])
	}

	size := 0
	for _, record := range s.Read(q).Items {
		size += s.largeBytes(len(record.Item.Value) + incoming[record.Key])
	}
	return size
}

// largeBytes returns how many bytes a value of the given size counts for in [Store.TouchedBytes].
func (s *Store) largeBytes(size int) int {
	if size <= limits.SmallValueBytesMax {
		return 0
	}
	return min(size, s.bounds.ValueBytes)
}

// Values yields the non-empty values that the command may store or append, each with its key.
func (c *Command) Values() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		if c.Txn == nil {
			if c.Value != "" {
				yield(c.Key, c.Value)
			}
			return
		}
		for _, ops := range [...][]TxnOp{c.Txn.Then, c.Txn.Else} {
			for _, op := range ops {
				if op.Value != "" && !yield(op.Key, op.Value) {
					return
				}
			}
		}
	}
}

// Bytes returns the size of the store's items: their keys and values, and 64 bytes for each.
func (s *Store) Bytes() int64 { return s.itemsBytes }

// Growth estimates how much the command would add to [Store.Bytes]. It assumes that a compare-and-set succeeds and
// that a transaction takes its larger branch, and gives no credit for the keys that shrink.
func (s *Store) Growth(c *Command) int64 { return s.sumGrowth(c, s.writeGrowth) }

// GrowthMax is like [Store.Growth], but still holds if the command's keys are deleted before it is applied.
func (s *Store) GrowthMax(c *Command) int64 { return s.sumGrowth(c, writeGrowthMax) }

func (s *Store) sumGrowth(c *Command, growth func(write) int64) int64 {
	if _, answered := s.sessions.cachedResult(c.Client, c.Seq); answered {
		return 0
	}
	if c.Txn == nil {
		return growth(c.write())
	}

	var larger int64
	for _, ops := range [...][]TxnOp{c.Txn.Then, c.Txn.Else} {
		var sum int64
		for _, op := range ops {
			sum += growth(op.write())
		}
		larger = max(larger, sum)
	}
	return larger
}

func writeGrowthMax(w write) int64 {
	switch w.op {
	case Put, CompareAndSet, Append:
		return int64(ItemRecord{Key: w.key}.size() + len(w.value))
	case Increment:
		return int64(ItemRecord{Key: w.key}.size() + len("-9223372036854775808"))
	default:
		return 0
	}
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
