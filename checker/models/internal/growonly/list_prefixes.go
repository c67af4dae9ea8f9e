package growonly

import (
	"slices"

	"senkei/history"
)

// listPrefixes represents all values that an append-only list has had. Each value is a prefix of the next, so
// only the longest is stored. Lists are compared in their encoded form, such as "[1,2]", so that a comparison
// is a single string comparison and decodes nothing.
type listPrefixes struct {
	longest history.Value // the longest result of a read
	witness int           // position of that read, or noIndex
	// elements is the longest list, decoded. ends[i] is the byte offset of the end of elements[i] in the
	// encoded list.
	elements []history.Value
	ends     []int
}

// addElement records v as the next element of l.longest, the longest list that any read returned. It also records
// where v ends in the text of that list, so that sizeOf can count the elements of a prefix without parsing it.
func (l *listPrefixes) addElement(v history.Value) {
	end := len("[") + len(v)
	if n := len(l.ends); n > 0 {
		end = l.ends[n-1] + len(",") + len(v)
	}
	l.elements, l.ends = append(l.elements, v), append(l.ends, end)
}

// hasPrefix reports whether the list v is a prefix of l.longest. A list has only one encoding, so it is
// enough to compare the texts, without v's closing bracket. The match must stop at the end of an element, so
// that [1] does not count as a prefix of [12].
func (l *listPrefixes) hasPrefix(v history.Value) bool {
	if len(v) <= len("[]") {
		return true
	}
	n := len(v) - len("]")
	if n >= len(l.longest) {
		return false
	}
	endsElement := l.longest[n] == ',' || n == len(l.longest)-1
	return endsElement && l.longest[:n] == v[:n]
}

// sizeOf returns the number of elements in v, which must be a prefix of l.longest.
func (l *listPrefixes) sizeOf(v history.Value) int {
	if len(v) <= len("[]") {
		return 0
	}
	n, _ := slices.BinarySearch(l.ends, len(v)-len("]"))
	return n + 1
}
