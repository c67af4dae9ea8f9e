package history

import (
	"iter"
	"slices"
	"strconv"
)

// Version is a value that a key held, and the revision that the store gave it. Revisions rise
// with every change of the key.
type Version struct {
	Revision uint64
	Value    Value
}

// Versions encodes the result of a watch as a list of [revision, value] pairs, in the given order:
// [[5,1],[9,3]].
func Versions(of ...Version) Value {
	items := make([]Value, 0, len(of))
	for _, v := range of {
		items = append(items, List(unsignedValue(v.Revision), v.Value))
	}
	return List(items...)
}

// Versions yields the versions in v, which is a list of [revision, value] pairs as the package-level
// [Versions] function encodes it. A malformed element is yielded with the revision 0.
func (v Value) Versions() iter.Seq[Version] {
	return func(yield func(Version) bool) {
		for item := range v.Elements() {
			var one Version
			if parts := slices.Collect(item.Elements()); len(parts) == 2 {
				one.Revision, _ = strconv.ParseUint(string(parts[0]), 10, 64)
				one.Value = parts[1]
			}
			if !yield(one) {
				return
			}
		}
	}
}
