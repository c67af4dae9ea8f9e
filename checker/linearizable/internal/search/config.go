package search

// A configuration is a search state: everything that a search has to remember at one point in the history. It
// consists of the model's state, and of which running operations have taken effect.
//
// It is packed into 64-bit words, which hold the following, in order:
//
//   - The ID of the model's state, in the low half of the first word. The search may use the high half.
//   - The "must" mask: the running operations that the search is still required to apply.
//   - The "may" mask: the running operations that the search is still allowed to apply.
//   - For operations that never complete, counters of how many have taken effect (see crashedClass).
//
// A new write is in both masks, and an applied one is in neither. The top of walker.go explains the cases in
// between. An operation's bit number in the masks is called its slot.
type configuration []uint64

// layout says where the bit masks and counters lie in the []uint64 that encodes a search state (see the type
// configuration).
type layout struct {
	masks    int      // the number of words in each of the must and may masks
	counters int      // the number of words that count crashed operations
	guards   []uint64 // by counter word: a mask of the top bit of each counter in it
}

func (t *Timeline) layout() layout {
	l := layout{masks: (t.slots + 63) / 64}
	if n := len(t.crashed); n > 0 {
		l.counters = t.crashed[n-1].word + 1
		l.guards = make([]uint64, l.counters)
		for _, e := range t.crashed {
			l.guards[e.word] |= 1 << (e.shift + e.width - 1)
		}
	}
	return l
}

func (l layout) words() int { return 1 + 2*l.masks + l.counters }

func (l layout) must(c configuration) []uint64 { return c[1 : 1+l.masks] }
func (l layout) may(c configuration) []uint64  { return c[1+l.masks : 1+2*l.masks] }
func (l layout) used(c configuration) []uint64 { return c[1+2*l.masks:] }

func (c configuration) state() int32 { return int32(uint32(c[0])) }

func (c configuration) setState(s int32) { c[0] = c[0]>>32<<32 | uint64(uint32(s)) }

func has(mask []uint64, slot int32) bool { return mask[slot>>6]>>(slot&63)&1 == 1 }
func set(mask []uint64, slot int32)      { mask[slot>>6] |= 1 << (slot & 63) }
func unset(mask []uint64, slot int32)    { mask[slot>>6] &^= 1 << (slot & 63) }

// dominates reports whether the search state "a" makes the search state b redundant. It does if every way to
// finish the history from b also works from "a", so that the search need not explore b.
func (l layout) dominates(a, b configuration) bool {
	if a[0] != b[0] {
		return false
	}
	for i := 1; i <= l.masks; i++ {
		// For "a" to make b redundant, two things must hold for each running operation. If "a" is still
		// required to apply it (its "must" bit), then so is b. And if b is still allowed to apply it (its
		// "may" bit), then so is "a".
		if a[i]&^b[i] != 0 || b[i+l.masks]&^a[i+l.masks] != 0 {
			return false
		}
	}
	// An operation that never completes can be applied at any later time, but only once. So if "a" has already
	// applied more of some kind than b has, b has a move left that "a" lacks, and is not redundant.
	usedA, usedB := l.used(a), l.used(b)
	for i, guard := range l.guards {
		// Compare all counters in the word with one subtraction. Each counter has a spare top bit, its guard,
		// which absorbs a borrow. If a guard bit ends up clear, that counter is larger in "a" than in b.
		if ((usedB[i]|guard)-usedA[i])&guard != guard {
			return false
		}
	}
	return true
}
