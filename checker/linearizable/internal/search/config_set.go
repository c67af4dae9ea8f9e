package search

import (
	"math/bits"
	"senkei/checker/linearizable/engine"
	"slices"
)

// configSet is a set of configurations, numbered in insertion order and stored in blocks.
//
// The set rejects every duplicate. It also rejects a configuration that is redundant because an existing
// entry dominates it (see layout.dominates). That second test is best effort: it looks only at recent
// entries, because looking at all of them would take quadratic time.
type configSet struct {
	layout
	blocks    [][]uint64
	dominated []uint64 // bit set of the configurations that a later one dominates
	chain     []int32  // the previous configuration with the same first word, or none
	n         int
	exact     []int32 // hash table keyed by the whole configuration: its index plus 1
	latest    []int32 // hash table keyed by the first word: the latest index plus 1
}

const (
	blockConfigs = 64
	// dominanceTestsMax limits the cost of adding a search state to a configSet. To find out whether the new
	// state is redundant, the set compares it with at most this many existing entries.
	dominanceTestsMax = 48
)

func newConfigSet(l layout) *configSet { return &configSet{layout: l} }

// The method "at" returns configuration n, without copying it.
//
// The caller may modify the configuration, but that leaves the set's hash tables out of date. The set must
// then be cleared before anything more is added to it.
func (s *configSet) at(n int) configuration {
	w := s.words()
	from := n % blockConfigs * w
	return s.blocks[n/blockConfigs][from : from+w : from+w]
}

func (s *configSet) isDominated(n int) bool { return s.dominated[n/64]>>(n%64)&1 == 1 }

// add inserts a copy of the search state c and returns its index. It inserts nothing, and isNew is false, if
// the set already has c, or has a state that can do everything that c can (see layout.dominates).
func (s *configSet) add(c configuration) (n int, isNew bool) {
	if s.n >= len(s.exact)/2 {
		s.grow()
	}
	at, found := s.find(c)
	if found {
		return 0, false
	}
	head := s.findLatest(c[0])
	for i, looked := s.latest[head]-1, 0; i >= 0 && looked < dominanceTestsMax; i, looked = s.chain[i], looked+1 {
		if s.isDominated(int(i)) {
			continue
		}
		other := s.at(int(i))
		if s.dominates(other, c) {
			return 0, false
		}
		if s.dominates(c, other) {
			s.dominated[i/64] |= 1 << (i % 64)
		}
	}
	n = s.n
	s.n++
	if n/blockConfigs == len(s.blocks) {
		s.blocks = append(s.blocks, make([]uint64, blockConfigs*s.words()))
	}
	copy(s.at(n), c)
	if n/64 == len(s.dominated) {
		s.dominated = append(s.dominated, 0)
	}
	s.exact[at] = int32(n) + 1
	s.chain = append(s.chain, s.latest[head]-1)
	s.latest[head] = int32(n) + 1
	return n, true
}

// find returns the index of c's entry in the hash table s.exact. If c is not in the set, it returns the index of the
// free entry where c belongs.
func (s *configSet) find(c configuration) (at int, found bool) {
	mask := len(s.exact) - 1
	for at = int(hash(c)) & mask; s.exact[at] != 0; at = (at + 1) & mask {
		if slices.Equal(s.at(int(s.exact[at]-1)), c) {
			return at, true
		}
	}
	return at, false
}

// findLatest looks up firstWord in the hash table s.latest. It returns the index of the matching entry, or of
// the free entry where firstWord belongs.
//
// The table finds the newest configuration that begins with a given word. That is useful because only
// configurations with the same first word can make each other redundant.
func (s *configSet) findLatest(firstWord uint64) int {
	mask := len(s.latest) - 1
	at := int(mix(firstWord)) & mask
	for s.latest[at] != 0 && s.at(int(s.latest[at] - 1))[0] != firstWord {
		at = (at + 1) & mask
	}
	return at
}

func (s *configSet) grow() {
	size := max(64, 2*len(s.exact))
	s.exact, s.latest = make([]int32, size), make([]int32, size)
	for n := range s.n {
		c := s.at(n)
		at, _ := s.find(c)
		s.exact[at] = int32(n) + 1
		s.latest[s.findLatest(c[0])] = int32(n) + 1
	}
}

// clear empties the set. It retains memory for about as many configurations as the set held.
func (s *configSet) clear() {
	if size := 1 << bits.Len(uint(4*s.n+63)); size < len(s.exact) {
		s.exact, s.latest = make([]int32, size), make([]int32, size) // reslicing would retain the large arrays
	} else {
		clear(s.exact)
		clear(s.latest)
	}
	if keep := s.n/blockConfigs + 1; keep < len(s.blocks) {
		clear(s.blocks[keep:])
		s.blocks = s.blocks[:keep]
	}
	s.chain, s.dominated, s.n = s.chain[:0], s.dominated[:0], 0
}

// bytes returns about how much memory the set holds.
func (s *configSet) bytes() int64 {
	if s.n > engine.CountMax {
		return engine.Beyond
	}
	const header = 24 // the size of a slice header, in bytes
	return int64(len(s.blocks))*blockConfigs*8*int64(s.words()) + int64(cap(s.blocks))*header + int64(cap(s.dominated))*8 +
		4*int64(cap(s.chain)+cap(s.exact)+cap(s.latest))
}

func hash(c configuration) uint64 {
	h := uint64(0x9e3779b97f4a7c15)
	for _, w := range c {
		h = mix(h ^ w)
	}
	return h
}

// mix is the finalizer of SplitMix64 (Steele, Lea and Flood, "Fast splittable pseudorandom
// number generators", 2014).
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
