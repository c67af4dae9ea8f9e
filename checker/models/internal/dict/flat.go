package dict

import (
	"encoding/binary"
	"iter"
	"strings"

	"senkei/history"
)

// flatMap is a small map encoded as one string, which is several times faster than a trie. It holds
// key-value pairs in ascending key order, with each key and value prefixed by its length as a
// uvarint. The encoding is canonical, so equal maps are equal strings.
type flatMap string

// flatMax is the largest number of keys that a map stores as a flatMap.
const flatMax = 8

// next decodes the first key and its value, and returns the remaining entries.
func (f flatMap) next() (key, value history.Value, rest flatMap) {
	k, rest := f.text()
	v, rest := rest.text()
	return history.Value(k), history.Value(v), rest
}

// text decodes the length-prefixed string at the start of f. It returns that string and the
// bytes after it.
func (f flatMap) text() (text, rest flatMap) {
	n, shift, at := 0, 0, 0
	for f[at] >= 0x80 {
		n |= int(f[at]&0x7f) << shift
		shift, at = shift+7, at+1
	}
	n |= int(f[at]) << shift
	return f[at+1 : at+1+n], f[at+1+n:]
}

func (f flatMap) get(key history.Value) (history.Value, bool) {
	for len(f) > 0 {
		k, v, rest := f.next()
		if k == key {
			return v, true
		}
		f = rest
	}
	return history.Absent, false
}

// cut returns the entries before and after key, whether or not key is present.
func (f flatMap) cut(key history.Value) (before, after flatMap) {
	for at := f; len(at) > 0; {
		k, _, rest := at.next()
		if k >= key {
			if k == key {
				return f[:len(f)-len(at)], rest
			}
			return f[:len(f)-len(at)], at
		}
		at = rest
	}
	return f, ""
}

func (f flatMap) put(key, value history.Value) flatMap {
	before, after := f.cut(key)
	var b strings.Builder
	b.Grow(len(f) + len(key) + len(value) + 2*binary.MaxVarintLen64)
	b.WriteString(string(before))
	for _, text := range [...]history.Value{key, value} {
		var length [binary.MaxVarintLen64]byte
		b.Write(length[:binary.PutUvarint(length[:], uint64(len(text)))])
		b.WriteString(string(text))
	}
	b.WriteString(string(after))
	return flatMap(b.String())
}

func (f flatMap) remove(key history.Value) flatMap {
	before, after := f.cut(key)
	return before + after
}

// all yields the keys in ascending order, and their values.
func (f flatMap) all() iter.Seq2[history.Value, history.Value] {
	return func(yield func(key, value history.Value) bool) {
		for len(f) > 0 {
			k, v, rest := f.next()
			if !yield(k, v) {
				return
			}
			f = rest
		}
	}
}
