package kv

import (
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"senkei/node/limits"
)

// Query asks for a part of the state: one key, or the keys of a range in ascending order
// of their bytes.
//
// A Query inside a Txn is stored in the log and sent between servers, so the CBOR field numbers must not change. Take
// care when adding a field, too: an older server cannot decode a field that it does not know.
type Query struct {
	// Key is the key to read, or the start of a range. A range from "" starts at the smallest key.
	Key string `cbor:"1,keyasint,omitempty"`
	// If Range is set, the query asks for the keys in [Key, End). An empty End means that there is no upper
	// bound.
	Range bool   `cbor:"2,keyasint,omitempty"`
	End   string `cbor:"3,keyasint,omitempty"`
	// Limit bounds how many items a range returns; 0 means limits.RangeItemsMax.
	Limit int `cbor:"4,keyasint,omitempty"`
}

// Prefix returns a query for all keys that begin with p.
func Prefix(p string) Query {
	return Query{Key: p, Range: true, End: prefixEnd(p)}
}

// prefixEnd returns the smallest UTF-8 string that sorts after every string with the prefix p, or "" if there is none.
// For example, it turns "ab" into "ac". UTF-8 bytes sort like code points, so it is enough to increment the last code
// point of p. If that is utf8.MaxRune, which has no successor, prefixEnd drops it and increments the code point before
// it.
func prefixEnd(p string) string {
	const beforeSurrogates, afterSurrogates = '\ud7ff', '\ue000'
	for p != "" {
		last, size := utf8.DecodeLastRuneInString(p)
		p = p[:len(p)-size]
		switch last {
		case utf8.MaxRune:
			continue
		case beforeSurrogates:
			return p + string(afterSurrogates)
		default:
			return p + string(last+1)
		}
	}
	return ""
}

// boundBytesMax limits the length of a range's start and end. To start right after key k, a client sends
// k+"\x00", so the limit is one byte more than the longest key.
const boundBytesMax = limits.KeyBytesMax + 1

// Validate returns an error if a store cannot answer the query.
func (q Query) Validate() error {
	if !q.Range {
		if q.End != "" || q.Limit != 0 {
			return errors.New("a read of one key has neither an end nor a limit")
		}
		return validKey(q.Key)
	}
	if err := validText("first key of the range", q.Key, boundBytesMax); err != nil {
		return err
	}
	if err := validText("end of the range", q.End, boundBytesMax); err != nil {
		return err
	}
	switch {
	case q.End != "" && q.End < q.Key:
		return errors.New("the range ends before its first key")
	case q.Limit < 0 || q.Limit > limits.RangeItemsMax:
		return fmt.Errorf("the limit of a range is a number up to %d, not %d", limits.RangeItemsMax, q.Limit)
	}
	return nil
}

func (q Query) bytes() int { return len(q.Key) + len(q.End) }

// Read answers a valid query.
func (s *Store) Read(q Query) Result {
	if q.Range {
		return s.readRange(q)
	}
	item, found := s.items.Get(q.Key)
	return Result{Code: Done, Value: item.Value, Found: found, Revision: item.Revision}
}

func (s *Store) readRange(q Query) Result {
	// Walking the range twice is much faster than growing the page as it fills.
	n, more := s.measurePage(q)
	result := Result{Code: Done, Revision: s.applied, More: more}
	if n == 0 {
		return result
	}

	result.Items = make([]ItemRecord, 0, n)
	s.items.Ascend(q.Key, func(key string, item Item) bool {
		result.Items = append(result.Items, ItemRecord{Key: key, Item: item})
		return len(result.Items) < n
	})
	return result
}

// measurePage returns the number of items on the first page of a range, and whether more follow.
func (s *Store) measurePage(q Query) (n int, more bool) {
	limit := min(cmp.Or(q.Limit, limits.RangeItemsMax), s.bounds.RangeItems)
	sizeBytes := 0
	s.items.Ascend(q.Key, func(key string, item Item) bool {
		if q.End != "" && key >= q.End {
			return false
		}
		sizeBytes += len(key) + len(item.Value)
		tooLarge := n > 0 && sizeBytes > s.bounds.RangeBytes
		if n == limit || tooLarge {
			more = true
			return false
		}
		n++
		return true
	})
	return n, more
}
