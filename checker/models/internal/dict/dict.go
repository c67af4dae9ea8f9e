package dict

import (
	"iter"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"unique"

	"github.com/cespare/xxhash/v2"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Map is an immutable map from values to values. The == operator compares two maps by content, as model
// states require. A map is a hash trie (Bagwell, "Ideal hash trees", 2001) whose nodes are interned. Equal
// maps therefore share their root, so == and hashing take constant time. A map of up to flatMax keys uses a
// flatMap instead of a trie.
//
// An update allocates one node on each of the log8(n) levels, which is about 2 KiB at 100,000 keys. The new
// map shares all other nodes with the old map. An update costs 1 to 4 µs for up to 1,000 keys. At 100,000
// keys it costs tens of µs, mostly in garbage collection. Nodes that no state references are collected.
//
// A model whose state is a single map should declare it as struct{ dict dict.Map }. Go compiles generic code
// once per underlying type, so all such models share one compiled copy of it.
type Map struct {
	small flatMap
	root  slot // empty while small is used
	size  int
}

// A slot is one position in the trie. It is empty, holds a single key, or holds a branch with at least two keys below
// it. Each key is stored in the shallowest slot that it shares with no other key, so the content of a map determines
// the shape of its trie.
type slot struct {
	leaf   unique.Handle[leaf]
	branch unique.Handle[branch]
}

type leaf struct{ key, value history.Value }

type branch struct{ slots [fanOut]slot }

const (
	digitBits = 3
	fanOut    = 1 << digitBits
	perHash   = 64 / digitBits // digits per hash
)

// digit says which child to follow when looking for a key in the hash trie. It returns the index of that
// child in a branch at the given depth. Each depth uses the next few bits of the key's hash.
//
// At great depths the hash runs out of bits. The key is then hashed again with one more character appended,
// so that even keys with equal hashes end up in different slots.
func digit(key history.Value, depth int) int {
	salted := string(key) + strings.Repeat("#", depth/perHash)
	return int(xxhash.Sum64String(salted) >> (depth % perHash * digitBits) % fanOut)
}

func (s slot) isLeaf() bool   { return s.leaf != unique.Handle[leaf]{} }
func (s slot) isBranch() bool { return s.branch != unique.Handle[branch]{} }

// Placeholder returns a stand-in for a Map of n keys whose content does not matter. It supports only Len and ==.
func Placeholder(n int) Map { return Map{size: n} }

// Len returns the number of keys.
func (d Map) Len() int { return d.size }

// Get returns the value of the key, and whether the map has the key.
func (d Map) Get(key history.Value) (history.Value, bool) {
	if d.size <= flatMax {
		return d.small.get(key)
	}
	s := d.root
	for depth := 0; s.isBranch(); depth++ {
		s = s.branch.Value().slots[digit(key, depth)]
	}
	if !s.isLeaf() || s.leaf.Value().key != key {
		return history.Absent, false
	}
	return s.leaf.Value().value, true
}

// At returns the value of the integer key n, or Absent if there is none.
func (d Map) At(n int64) history.Value {
	v, _ := d.Get(history.Int(n))
	return v
}

// Has reports whether d has the key.
func (d Map) Has(key history.Value) bool {
	_, ok := d.Get(key)
	return ok
}

// Put returns a map in which key maps to value.
func (d Map) Put(key, value history.Value) Map {
	if !d.Has(key) {
		d.size++
		if d.size == flatMax+1 {
			for k, v := range d.small.all() {
				d.root = d.root.put(leaf{k, v}, 0)
			}
			d.small = ""
		}
	}
	if d.size <= flatMax {
		d.small = d.small.put(key, value)
	} else {
		d.root = d.root.put(leaf{key, value}, 0)
	}
	return d
}

// put returns the subtree at s with the leaf l added. If s holds a different key, it becomes a branch with both keys
// below it.
func (s slot) put(l leaf, depth int) slot {
	var b branch
	switch {
	case s.isBranch():
		b = s.branch.Value()
	case !s.isLeaf() || s.leaf.Value().key == l.key:
		return slot{leaf: unique.Make(l)}
	default:
		b.slots[digit(s.leaf.Value().key, depth)] = s
	}
	at := digit(l.key, depth)
	b.slots[at] = b.slots[at].put(l, depth+1)
	return slot{branch: unique.Make(b)}
}

// Remove returns the map without the key.
func (d Map) Remove(key history.Value) Map {
	switch {
	case !d.Has(key):
		return d
	case d.size <= flatMax:
		d.small = d.small.remove(key)
	default:
		d.root = d.root.remove(key, 0)
	}
	d.size--
	if d.size == flatMax {
		for k, v := range d.All() {
			d.small = d.small.put(k, v)
		}
		d.root = slot{}
	}
	return d
}

// remove returns the subtree at s without the given key, which must be present. A branch that is left with
// only one key collapses into a leaf.
func (s slot) remove(key history.Value, depth int) slot {
	if s.isLeaf() {
		return slot{}
	}
	b := s.branch.Value()
	at := digit(key, depth)
	b.slots[at] = b.slots[at].remove(key, depth+1)
	var rest slot
	for _, other := range b.slots {
		switch {
		case other == slot{}:
		case other.isBranch() || rest != slot{}:
			return slot{branch: unique.Make(b)}
		default:
			rest = other
		}
	}
	return rest
}

// All yields the keys and values in unspecified order.
func (d Map) All() iter.Seq2[history.Value, history.Value] {
	return func(yield func(history.Value, history.Value) bool) {
		if d.root == (slot{}) {
			d.small.all()(yield)
			return
		}
		d.root.all(yield)
	}
}

func (s slot) all(yield func(key, value history.Value) bool) bool {
	if s.isLeaf() {
		l := s.leaf.Value()
		return yield(l.key, l.value)
	}
	if s.isBranch() {
		for _, inner := range s.branch.Value().slots {
			if !inner.all(yield) {
				return false
			}
		}
	}
	return true
}

// Count returns the integer value of key, or 0 if there is none.
func (d Map) Count(key history.Value) int64 {
	text, _ := d.Get(key)
	n, _ := inspect.ParseInt(text, 1<<62)
	return n
}

// Add returns d with n added to the count of key. A key whose count reaches 0 is removed.
func (d Map) Add(key history.Value, n int64) Map {
	n += d.Count(key)
	if n == 0 {
		return d.Remove(key)
	}
	return d.Put(key, history.Int(n))
}

// Bytes estimates the memory that d does not share with the map from which it was derived.
func (d Map) Bytes() int {
	const branchBytes = 200 // including the overhead of interning
	if d.size <= flatMax {
		return len(d.small)
	}
	return branchBytes * (bits.Len(uint(d.size))/digitBits + 1)
}

// Keys returns the keys sorted by length and then by text, so that non-negative integers ascend.
func (d Map) Keys() []history.Value {
	return slices.SortedFunc(maps.Keys(maps.Collect(d.All())), func(a, b history.Value) int {
		if len(a) != len(b) {
			return len(a) - len(b)
		}
		return strings.Compare(string(a), string(b))
	})
}
