package txn

import (
	"strconv"
	"strings"

	"senkei/history"
)

// This file interns keys, values and versions, which means that it stores each one once and refers to it by a number. A
// version is one value of one key. This code is the Builder's hot path, and its memory use limits the length of the
// histories that can be checked.

// keyState is the Builder's state for one key.
type keyState struct {
	denseVersions     []int32 // 1-based version indexes, by small integer value; see Builder.internVersion
	hasSparseVersions bool    // the key has versions that are not in denseVersions

	// The remaining fields are used only if the key holds a list.
	longestRead   []byte // elements of the longest read, comma-separated
	longestReadOp int32  // index of that read in History.Ops
	lastAppender  int32  // the latest transaction that appended
}

// internKey returns the index of a key, adding the key if it is new.
func (b *Builder) internKey(name string) int32 {
	k, known := b.keys[name]
	if !known {
		if b.keys == nil {
			b.keys = map[string]int32{}
		}
		k = int32(len(b.h.Keys))
		name = strings.Clone(name)
		b.keys[name] = k
		b.h.Keys = append(growToEstimate(b.h.Keys, b.FractionAdded), name)
		b.keyStates = append(growToEstimate(b.keyStates, b.FractionAdded), keyState{lastAppender: -1})
	}
	return k
}

// internValue returns a value in its compact form.
func (b *Builder) internValue(v history.Value) Value {
	if n, ok := parseInt(v); ok {
		return Value(n)
	}
	n, known := b.texts[v]
	if !known {
		if b.texts == nil {
			b.texts = map[history.Value]Value{}
		}
		n = firstTextValue + Value(len(b.h.Texts))
		v = history.Value(strings.Clone(string(v)))
		b.texts[v] = n
		b.h.Texts = append(b.h.Texts, string(v))
	}
	return n
}

// parseInt parses v as an integer of at most 18 characters.
func parseInt(v history.Value) (n int64, ok bool) {
	const maxLen = 18
	if len(v) == 0 || len(v) > maxLen {
		return 0, false
	}
	if v[0] > '9' || v[0] < '-' { // avoids allocating a parse error
		return 0, false
	}
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// internVersion returns the index in History.Versions of the version with this key and the value v. It adds
// the version if it is new.
//
// Most tools write the integers 1, 2, 3, … to each key. For memory locality, those are looked up in a per-key
// slice, denseVersions. Other values go to a shared hash table.
func (b *Builder) internVersion(key int32, v Value) int32 {
	const ahead = 64 // tolerance for values that arrive out of order
	o := &b.keyStates[key]
	n := Value(len(o.denseVersions))
	// Extend denseVersions to cover v, unless some value of this key has already gone to the hash table. Say
	// the value 100 went there, and the slice later grew to cover 100. We would then look for 100 in the slice,
	// miss it, and add a duplicate.
	if v >= n && v < n+ahead && !o.hasSparseVersions {
		if v >= Value(cap(o.denseVersions)) {
			o.denseVersions = append(make([]int32, 0, v+1+max(16, v/2)), o.denseVersions...)
		}
		n = v + 1
		o.denseVersions = o.denseVersions[:n]
	}
	var at *int32
	if v >= 0 && v < n {
		at = &o.denseVersions[v]
	} else {
		o.hasSparseVersions = true
		at = b.versions.find(&b.h, key, v)
	}
	if *at == 0 {
		b.h.Versions = append(growToEstimate(b.h.Versions, b.FractionAdded), Version{Key: key, Writer: Nobody, Value: v})
		*at = int32(len(b.h.Versions))
	}
	return *at - 1
}

// versionTable is an open-addressing hash table of versions, by key and value.
type versionTable struct {
	slots []int32 // 1-based indexes into History.Versions; 0 for none
	used  int
}

// find returns a pointer to the hash table's slot for this key and value. The slot holds an index into
// h.Versions, plus 1. If it holds 0, the pair is new, and the caller must append it to h.Versions and store its
// index plus 1 in the slot.
func (t *versionTable) find(h *History, key int32, v Value) *int32 {
	if 4*t.used >= 3*len(t.slots) {
		old := t.slots
		t.slots = make([]int32, max(64, 2*len(old)))
		for _, place := range old {
			if place > 0 {
				*t.slot(h, h.Versions[place-1].Key, h.Versions[place-1].Value) = place
			}
		}
	}
	slot := t.slot(h, key, v)
	if *slot == 0 {
		t.used++
	}
	return slot
}

// slot returns the table entry that holds the version with this key and value, or else the empty entry where that
// version belongs. It probes linearly, so the table must never be full; find grows it in time.
func (t *versionTable) slot(h *History, key int32, v Value) *int32 {
	const odd = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio, after Knuth
	hash := (uint64(key)*odd ^ uint64(v)) * odd
	mask := uint64(len(t.slots) - 1) // the length is a power of two
	for i := (hash ^ hash>>32) & mask; ; i = (i + 1) & mask {
		place := t.slots[i]
		if place == 0 {
			return &t.slots[i]
		}
		if found := &h.Versions[place-1]; found.Value == v && found.Key == key {
			return &t.slots[i]
		}
	}
}
