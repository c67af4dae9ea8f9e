package explore

import (
	"math/bits"

	"github.com/cespare/xxhash/v2"
)

// table stores each distinct item once, and assigns IDs from 0 in order of first appearance. Two items count as
// the same if they encode to the same bytes (see encode.go).
type table[T any] struct {
	numbers map[string]uint32 // each item's ID, by encoding
	items   []T
	// hashes lets the search recognize states that differ only in the servers' names. For every item and every
	// permutation of the names, it holds the hash that the item would have after that renaming. The hash of item i
	// under permutation p is hashes[i*row+p].
	hashes []uint64
	row    int // length of one row of hashes
	buffer []byte
	bytes  int // total size of the encodings and hashes
}

func newTable[T any](renamings int) table[T] {
	return table[T]{numbers: map[string]uint32{}, row: renamings}
}

func (t *table[T]) hash(number uint32) []uint64 {
	return t.hashes[int(number)*t.row:][:t.row]
}

// intern returns the item's ID, and adds the item to the table if it is new.
//
// For a new item, intern also computes one hash per permutation of the servers' names. The search uses these
// hashes to recognize states that differ only in names. renamings lists the permutations, starting with the
// identity. The describe callback must append the item's encoding to a buffer, with the given permutation
// applied.
func (t *table[T]) intern(item T, renamings []renaming, describe func([]byte, renaming) []byte) uint32 {
	t.buffer = describe(t.buffer[:0], renamings[0])
	if n, known := t.numbers[string(t.buffer)]; known {
		return n
	}
	n := t.add(item)
	for i, r := range renamings {
		t.buffer = describe(t.buffer[:0], r)
		t.hash(n)[i] = xxhash.Sum64(t.buffer)
	}
	return n
}

// add appends an item to the table and returns its ID. t.buffer must hold the item's encoding, which becomes
// the key for looking the item up.
//
// add also reserves zeroed space for the item's hashes, one per permutation of the servers' names. The caller
// must fill them in through t.hash.
func (t *table[T]) add(item T) uint32 {
	n := uint32(len(t.items))
	t.numbers[string(t.buffer)] = n
	t.items = append(t.items, item)
	t.hashes = append(t.hashes, make([]uint64, t.row)...)
	t.bytes += len(t.buffer) + 8*t.row
	return n
}

// fingerprintSet is a set of fingerprints, which are 64-bit hashes of cluster states. The search uses it to recognize
// states that it has seen before. It is a hash table with open addressing.
type fingerprintSet struct {
	slots []uint64 // the length is a power of two; 0 marks an empty slot
	count int
}

// add inserts a fingerprint, and reports whether it was new.
func (f *fingerprintSet) add(fingerprint uint64) bool {
	if 4*f.count >= 3*len(f.slots) {
		f.grow()
	}
	fresh := f.put(max(fingerprint, 1))
	if fresh {
		f.count++
	}
	return fresh
}

func (f *fingerprintSet) grow() {
	old := f.slots
	f.slots = make([]uint64, max(1<<10, 2*len(old)))
	for _, fingerprint := range old {
		if fingerprint != 0 {
			f.put(fingerprint)
		}
	}
}

func (f *fingerprintSet) put(fingerprint uint64) bool {
	// Multiply by a large odd constant to spread the fingerprints evenly over the slots. The fingerprints
	// themselves are skewed towards small values, because each is the minimum of several hashes (see
	// explorer.canonical).
	mask := uint64(len(f.slots) - 1)
	at := fingerprint * 0x9e3779b97f4a7c15 >> bits.LeadingZeros64(mask)
	for ; f.slots[at] != 0; at = (at + 1) & mask {
		if f.slots[at] == fingerprint {
			return false
		}
	}
	f.slots[at] = fingerprint
	return true
}
