package blackbox

import "slices"

// An opSet is the set of operations of an order that respects real time. Its size does not grow with the history.
type opSet struct {
	nextReturn int32  // the index in timeline.returns of the first operation that it lacks
	open       bitset // its operations that return after that one
}

func (a opSet) equal(b opSet) bool {
	return a.nextReturn == b.nextReturn && slices.Equal(a.open, b.open)
}

// hash combines the hash of a state with one of the set.
func (a opSet) hash(stateHash uint32) uint64 {
	h := uint64(stateHash)<<32 | uint64(a.nextReturn)
	for _, word := range a.open {
		h = mix(mix(h) ^ word)
	}
	return h
}

// includes reports whether op is in set.
func (t *timeline) includes(set opSet, op int32) bool {
	info := &t.info[op]
	return info.returnIndex < set.nextReturn || info.returnsBeforeCall <= set.nextReturn && set.open.has(info.slot)
}

// mayFollow reports whether set lacks op, but has every operation that returns before the call of op.
func (t *timeline) mayFollow(set opSet, op int32) bool {
	return t.info[op].returnsBeforeCall <= set.nextReturn && !t.includes(set, op)
}

// with returns set plus op, which must be able to follow it. The result uses the memory of buffer.
func (t *timeline) with(set opSet, op int32, buffer bitset) opSet {
	copy(buffer, set.open)
	buffer.set(t.info[op].slot)
	at := set.nextReturn
	for ; int(at) < len(t.returns); at++ {
		slot := t.info[t.returns[at]].slot
		if !buffer.has(slot) {
			break
		}
		buffer.clear(slot)
	}
	return opSet{at, buffer}
}
