package txn

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// This file handles the reads of lists. Successive reads of a list mostly repeat the same elements, so it would
// be slow to parse every element of every read and look up who wrote it. Instead, we compare each read as text
// with the longest read of its key. Only the elements of that longest read are looked up, once, at the end.

// readList records that transaction id read the given list at key. It returns the length of the list, not
// counting the transaction's own appends.
//
// That length is all that the caller needs to store, because every valid read is a prefix of the key's longest
// read, which we keep.
func (b *Builder) readList(id, key int32, list history.Value) int32 {
	l := &b.keyStates[key]
	elements := ""
	if list != history.Absent {
		elements = string(list[1 : len(list)-1])
	}
	if l.lastAppender == id {
		elements = b.stripOwnAppends(id, key, elements)
	}
	if !l.isCompatible(elements) {
		return b.recordIncompatible(key, elements)
	}
	if n := len(elements); n > len(l.longestRead) {
		if n > cap(l.longestRead) { // grow in large steps, since there are many lists
			l.longestRead = append(make([]byte, 0, max(48, 2*n)), l.longestRead...)
		}
		l.longestRead = append(l.longestRead, elements[len(l.longestRead):]...)
		l.longestReadOp = int32(len(b.h.Ops))
	}
	return int32(countElements(elements))
}

// isCompatible reports whether a read agrees with the longest read so far, which means that one of the two
// lists is a prefix of the other.
func (s *keyState) isCompatible(elements string) bool {
	n := min(len(s.longestRead), len(elements))
	switch {
	case string(s.longestRead[:n]) != elements[:n]:
		return false
	case n == 0 || len(s.longestRead) == len(elements):
		return true
	case len(s.longestRead) > n:
		return s.longestRead[n] == ','
	default:
		return elements[n] == ','
	}
}

// splitElements splits comma-separated elements.
func splitElements(elements string) []history.Value {
	return slices.Collect(history.Value("[" + elements + "]").Elements())
}

// countElements returns the number of comma-separated elements.
func countElements(elements string) int {
	if elements == "" {
		return 0
	}
	isFlat := strings.IndexByte(elements, '"') < 0 && strings.IndexByte(elements, '[') < 0 &&
		strings.IndexByte(elements, '{') < 0
	if isFlat {
		return strings.Count(elements, ",") + 1
	}
	return len(splitElements(elements))
}

// stripOwnAppends removes from a read the elements that the reading transaction, id, appended earlier. For
// example, if the transaction appended 3 and then read "1,2,3", the result is "1,2". The transaction's own
// elements must be at the end of the read, in order. stripOwnAppends records a Flaw if any of them is
// missing, misplaced or duplicated.
func (b *Builder) stripOwnAppends(id, key int32, elements string) string {
	b.ownAppends = b.ownAppends[:0]
	rest := elements
	for i := int32(len(b.h.Ops)) - 1; i >= int32(b.h.Txns[id].First); i-- {
		op := b.h.Ops[i]
		if op.Kind() == Read || op.Key() != key {
			continue
		}
		own := b.h.Show(b.h.Versions[op.Version].Value)
		before, ok := strings.CutSuffix(rest, own)
		if ok && before != "" {
			before, ok = strings.CutSuffix(before, ",")
		}
		if !ok {
			b.recordFlaw(Flaw{Kind: Internal, Other: i, Element: b.lastVersion(key, rest), Instead: op.Version})
			return b.stripOwnAppendsAnyOrder(id, key, elements)
		}
		rest, b.ownAppends = before, append(b.ownAppends, op.Version)
	}
	for _, v := range b.ownAppends {
		own := b.h.Show(b.h.Versions[v].Value)
		if strings.Contains(rest, own) && slices.Contains(splitElements(rest), history.Value(own)) {
			b.recordFlaw(Flaw{Kind: Duplicate, Other: -1, Element: v, Instead: -1})
		}
	}
	return rest
}

// stripOwnAppendsAnyOrder is like stripOwnAppends, but accepts the transaction's appends in any order. If the
// transaction appended 3 and 4, then "1,2,4,3" becomes "1,2".
//
// It strips only from the end, so that the remaining elements keep their positions.
func (b *Builder) stripOwnAppendsAnyOrder(id, key int32, elements string) string {
	all := splitElements(elements)
	for n := len(all) - 1; n >= 0; n-- {
		version := b.internVersion(key, b.internValue(all[n]))
		if !slices.Contains(b.h.Ops[b.h.Txns[id].First:], OpOf(Write, key, version)) {
			break
		}
		all = all[:n]
		if slices.Contains(all, history.Value(b.h.Show(b.h.Versions[version].Value))) {
			b.recordFlaw(Flaw{Kind: Duplicate, Other: -1, Element: version, Instead: -1})
		}
	}
	var rest []string
	for _, v := range all {
		rest = append(rest, string(v))
	}
	return strings.Join(rest, ",")
}

// lastVersion looks up the last element of a list, such as the 3 in "1,2,3", and returns its index in
// History.Versions. It returns -1 for an empty list.
func (b *Builder) lastVersion(key int32, elements string) int32 {
	all := splitElements(elements)
	if len(all) == 0 {
		return -1
	}
	return b.internVersion(key, b.internValue(all[len(all)-1]))
}

// recordIncompatible records an Incompatible flaw for a read that diverges from the earlier reads of its key. It
// returns the number of elements before the divergence.
func (b *Builder) recordIncompatible(key int32, elements string) int32 {
	l := &b.keyStates[key]
	read, longest := splitElements(elements), splitElements(string(l.longestRead))
	common := 0
	for read[common] == longest[common] {
		common++
	}
	b.recordFlaw(Flaw{
		Kind: Incompatible, Other: l.longestReadOp, Element: b.internVersion(key, b.internValue(read[common])),
		Instead: b.internVersion(key, b.internValue(longest[common])), IsLast: common == len(read)-1,
		Rest: history.List(read[common:]...),
	})
	return int32(common)
}

// recordFlaw records f for the current read.
func (b *Builder) recordFlaw(f Flaw) {
	f.Op = int32(len(b.h.Ops))
	b.h.Flaws = append(b.h.Flaws, f)
}

// buildOrders builds History.Orders from the longest read of each key, and detects duplicate elements.
func (b *Builder) buildOrders() {
	b.h.Orders = make([][]int32, len(b.h.Keys))
	all := make([]int32, 0, len(b.h.Versions)) // large enough for nearly all histories
	seen := make([]bool, len(b.h.Versions))
	for key := range b.keyStates {
		l, from := &b.keyStates[key], len(all)
		for element := range history.Value("[" + string(l.longestRead) + "]").Elements() {
			v := b.internVersion(int32(key), b.internValue(element))
			all = append(all, v)
			if int(v) == len(seen) { // a version that was never written
				seen = append(seen, false)
			}
			if seen[v] {
				b.h.Flaws = append(b.h.Flaws, Flaw{
					Kind: Duplicate, Op: l.longestReadOp, Other: -1, Element: v, Instead: -1,
				})
			}
			seen[v] = true
		}
		b.h.Orders[key] = all[from:len(all):len(all)]
	}
	b.h.Flaws = slices.DeleteFunc(b.h.Flaws, func(f Flaw) bool { // an element appended twice may be read twice
		return f.Kind == Duplicate && b.h.Versions[f.Element].Writer == Several
	})
	slices.SortStableFunc(b.h.Flaws, func(x, y Flaw) int { return cmp.Compare(x.Op, y.Op) })
}
