package blackbox

import "slices"

// This file stores the configurations of a search. A configuration is a model state, plus two marks for each
// open operation: "used" if the operation has changed the state, and "settled" if it has a place in the
// order. See the package comment.
//
// Configuration A dominates B if their states are equal, A's used operations are a subset of B's, and A's
// settled operations are a superset of B's. A can then do everything that B can, so B may be dropped. Keeping
// a dominated configuration only costs time, but dropping one that is not dominated can cause a wrong
// verdict.

// bitset has one bit per slot. A slot is the bit position that is assigned to an operation while it is open.
type bitset []uint64

func (b bitset) has(slot int32) bool { return b[slot>>6]&(1<<(slot&63)) != 0 }
func (b bitset) bit(slot int32) int  { return int(b[slot>>6] >> (slot & 63) & 1) }
func (b bitset) set(slot int32)      { b[slot>>6] |= 1 << (slot & 63) }
func (b bitset) clear(slot int32)    { b[slot>>6] &^= 1 << (slot & 63) }

func (b bitset) isEmpty() bool {
	for _, word := range b {
		if word != 0 {
			return false
		}
	}
	return true
}

// marks is two bitsets of equal length. The first holds the "used" operations, which have changed the state.
// The second holds the "settled" ones, which have a place in the order. Every used operation is also settled.
type marks []uint64

func (m marks) used() bitset    { return bitset(m[:len(m)/2]) }
func (m marks) settled() bitset { return bitset(m[len(m)/2:]) }

// compare takes the marks of two configurations with equal states. It reports whether the first (m) dominates
// the second, and whether the second dominates the first.
//
// The operations in `optional` probably timed out, so compare ignores their "settled" bits (see
// partition.conclude).
func (m marks) compare(other marks, optional bitset) (dominates, isDominated bool) {
	var worse, better uint64
	for i, ignored := range optional {
		j := i + len(optional)
		worse |= m[i]&^other[i] | other[j]&^m[j]&^ignored
		better |= other[i]&^m[i] | m[j]&^other[j]&^ignored
	}
	return worse == 0, better == 0
}

// stage says what the search must do next with a configuration.
type stage uint8

const (
	toAdvance stage = iota // try only the operation that returns at this level
	toBranch               // try every open operation
	expanded               // no work remains
	dominated              // removed from the table; release it when it leaves the queue
)

// config is one configuration of a search (see the package comment). It holds the model state. Its two bits
// per operation, "used" and "settled", are stored in configStore.
type config struct {
	state any
	hash  uint32 // hash of state; 0 if not computed yet
	key   uint32 // key in the level's table; valid only if the table has buckets
	chain int32  // the next configuration in its bucket, or in the free list
	next  int32  // the next configuration in its queue
	trail int32  // index in search.trail of the last step of its order, if orders are recorded
	level int32
	stage stage
	// detours counts the operations that were applied early, ahead of an operation that returns sooner. More
	// detours mean lower priority; see frontier.
	//
	// The count resets when this order starts to look right: a read returns the current state, or the
	// configuration gets further than any other.
	detours uint8
	// `passed` means that a copy of this configuration has already moved to the next level. That happens when
	// this level's operation, R, is legal and leaves the state unchanged.
	//
	// The original stays only to try other operations first, after which R might change the state. Its
	// descendants at this level inherit the flag. They skip toAdvance, which would repeat the copy's work.
	passed bool
	// `applied` tells search.branch that search.advance has already applied this level's operation.
	//
	// search.branch clears the flag if it adds a read to the order. It then applies the operation again, so
	// that the new configuration includes that read.
	applied bool
	// unusable means that this level's operation cannot change this state: the model refused it, or returned
	// an equal state. search.branch need not try it again.
	unusable bool
	// triedReads is set once every open read-only operation has been tried on the state.
	triedReads bool
}

// A level holds the configurations (see config) for one point in the history. Level n is just before
// returns[n], and "this level's operation" is the one that returns there.
type level struct {
	openFrom, openTo int   // the level's part of search.openLists
	tailCalled       int32 // how many operations of timeline.tail have been called
	head, last       int32 // the queue; see frontier
	hasOverwrites    bool  // whether an operation that overwrites has been called
	// These fields form a hash table of the level's configurations. While the table is small, it has no
	// buckets, and is just one linked list whose head is `first`. Most tables stay small, so most states
	// never need to be hashed.
	first      int32
	count      int32
	buckets    []int32
	overflowed bool // whether some configuration is stored under its exact key
}

const (
	// chainMax is how many configurations a level keeps in a plain linked list. With more, it switches to
	// hash buckets.
	chainMax = 4
	// rivalsMax bounds the cost of search.insert, which compares a new configuration with all that share its
	// hash key. Once this many share a key, search.insert switches to a more selective key.
	rivalsMax = 128
	// configsMax bounds the number of configurations and of trail entries in a search, so that their indices
	// fit in an int32.
	configsMax = 1 << 30
)

// insert adds a configuration to level `at` and queues it, unless an existing configuration dominates it. It
// also removes the configurations that the new one dominates. It reports whether it added the configuration.
//
// To save time, insert compares only configurations with the same key. It normally uses the loose key (see
// search.key). Once rivalsMax configurations share a loose key, new ones get the exact key.
func (s *search) insert(at int32, c *config, m marks) (kept bool) {
	l := &s.levels[at]
	if l.buckets != nil {
		c.key = s.key(at, c, m, false)
	}
	rivals, isDominated := s.compete(l, c, m)
	if !isDominated && l.buckets != nil && (rivals >= rivalsMax || l.overflowed) {
		exact := *c
		exact.key = s.key(at, c, m, true)
		if exact.key != c.key {
			_, isDominated = s.compete(l, &exact, m)
		}
		if rivals >= rivalsMax {
			*c, l.overflowed = exact, true
		}
	}
	if isDominated {
		return false
	}
	c.level = at
	id := s.configs.add(c, m)
	s.link(l, id)
	s.enqueue(id)
	l.count++
	if int(l.count) > max(chainMax, len(l.buckets)) {
		s.grow(at)
	}
	return true
}

// key hashes a configuration, and caches the hash of its state in c.hash. There are two variants:
//   - The exact key covers the state and all used operations.
//   - The loose key omits probable timeouts (see partition.conclude) and hideable writes (see search.apply).
//     So if configuration A dominates B, the two usually have the same loose key.
func (s *search) key(at int32, c *config, m marks, exact bool) uint32 {
	if c.hash == 0 {
		c.hash = uint32(mix(s.model.hash(c.state))) | 1
	}
	h := uint64(c.hash)
	hideable := s.hideableAt(at)
	for i, word := range m.used() {
		if !exact {
			word &^= s.lenient[i]
		}
		if !exact && s.levels[at].hasOverwrites {
			word &^= hideable[i]
		}
		h = mix(mix(h) ^ word)
	}
	return uint32(h)
}

func mix(h uint64) uint64 {
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return h ^ h>>32
}

// compete compares c with each configuration in l that has the same hash key:
//   - If that configuration dominates c, compete stops and sets isDominated.
//   - If c dominates it, compete removes it.
//   - Otherwise it counts as a rival.
func (s *search) compete(l *level, c *config, m marks) (rivals int, isDominated bool) {
	for link := l.bucket(c.key); *link != none; {
		id := *link
		other := s.configs.at(id)
		if l.buckets != nil && other.key != c.key {
			link = &other.chain
			continue
		}
		wins, loses := m.compare(s.configs.marksOf(id), s.optional)
		if !wins && !loses || !s.model.equal(c.state, other.state) {
			rivals++
			link = &other.chain
			continue
		}
		if loses {
			return rivals, true
		}
		*link = other.chain
		l.count--
		if other.stage == expanded {
			s.configs.release(id)
		} else {
			other.stage = dominated
		}
	}
	return rivals, false
}

// bucket returns a pointer to the head of the linked list that holds the configurations with the given hash
// key.
func (l *level) bucket(key uint32) *int32 {
	if l.buckets == nil {
		return &l.first
	}
	return &l.buckets[int(key)&(len(l.buckets)-1)]
}

func (s *search) link(l *level, id int32) {
	head := l.bucket(s.configs.at(id).key)
	s.configs.at(id).chain, *head = *head, id
}

// grow rebuilds a level's table with more buckets.
func (s *search) grow(at int32) {
	l := &s.levels[at]
	old := *l
	l.first, l.buckets = none, slices.Repeat([]int32{none}, max(32, 4*len(old.buckets)))
	s.eachConfig(&old, func(id int32) {
		if old.buckets == nil {
			c := s.configs.at(id)
			c.key = s.key(at, c, s.configs.marksOf(id), false)
		}
		s.link(l, id)
	})
}

// eachConfig calls visit for each configuration in a level's table. visit may relink or release it.
func (s *search) eachConfig(l *level, visit func(id int32)) {
	heads := l.buckets
	if heads == nil {
		heads = []int32{l.first}
	}
	for _, id := range heads {
		for id != none {
			next := s.configs.at(id).chain
			visit(id)
			id = next
		}
	}
}
