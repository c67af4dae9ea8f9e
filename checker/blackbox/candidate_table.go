package blackbox

import (
	"reflect"
	"slices"
)

const (
	// singleListMax is how many candidate linearizations a hash table keeps in one plain linked list. With
	// more, it switches to buckets.
	singleListMax = 4
	// collisionsMax bounds the cost of search.insert, which compares a new candidate linearization with every
	// stored one that has the same hash key. Once this many share a key, further candidates get a key that
	// hashes more of their data.
	collisionsMax = 128
	// unequalMax is how many stored candidates may share a new one's hash key although their states differ. With
	// more, the keys at that return also hash the contents of the states, which costs as much as several comparisons.
	unequalMax = 6
	// candidatesMax bounds the number of candidate linearizations in a search, and also the length of
	// search.orderTree, so that indices into both fit in an int32.
	candidatesMax = 1 << 30
)

// insert stores and queues a candidate linearization that has got as far as s.returns[at], and reports
// whether it did so. It drops the candidate instead if a stored one makes it redundant. It also removes the
// stored candidates that the new one makes redundant.
func (s *search) insert(at int32, c *candidate, sets opSets) (kept bool) {
	point := &s.points[at]
	// To save time, compare c only with the candidates that have the same hash key. Start with the coarse
	// key, which c is likely to share with any candidate that makes it redundant.
	if point.buckets != nil {
		c.key = s.key(at, c, sets, false)
	}
	collisions, unequal, isRedundant := s.dropRedundant(point, c, sets)
	// If too many candidates share the coarse key, those comparisons get slow, so store c under its exact
	// key. Once any candidate is stored that way, every new one must be looked up under both keys.
	if !isRedundant && point.buckets != nil && (collisions >= collisionsMax || point.hasExactKeys) {
		exact := *c
		exact.key = s.key(at, c, sets, true)
		if exact.key != c.key {
			_, _, isRedundant = s.dropRedundant(point, &exact, sets)
		}
		if collisions >= collisionsMax {
			*c, point.hasExactKeys = exact, true
		}
	}
	if isRedundant {
		return false
	}
	c.nextReturn = at
	id := s.candidates.add(c, sets)
	s.link(point, id)
	s.enqueue(id)
	point.count++
	// States that are Equal can have different contents, so do not hash those once the search relies on Equal.
	needsHash := unequal > unequalMax && !point.hashesContents && s.model.Hash == nil && !s.reliedOnEqual
	if needsHash || int(point.count) > max(singleListMax, len(point.buckets)) {
		point.hashesContents = point.hashesContents || needsHash
		s.grow(at, needsHash || point.buckets == nil)
	}
	return true
}

// key returns the hash key of a candidate linearization, and caches the hash of its state in c.hash.
//
// If exact is set, the key covers the state and all open operations that have changed the state. Such a key
// finds duplicates. But a candidate can also be redundant because another one reached the same state with
// fewer operations, and then their exact keys differ.
//
// Otherwise key returns a coarse key, which those two candidates usually share. It leaves out the operations
// in which they typically differ: those that probably timed out, and updates whose effect a write can erase.
func (s *search) key(at int32, c *candidate, sets opSets, exact bool) uint32 {
	if c.hash == 0 {
		c.hash = uint32(mix(s.model.hash(c.state))) | 1
	}
	h := uint64(c.hash)
	if s.points[at].hashesContents {
		h += contentHash(reflect.ValueOf(c.state), 0)
	}
	alwaysLegal := s.alwaysLegalAt(at)
	for i, word := range sets.changedState() {
		if !exact {
			word &^= s.everAssumedTimedOut[i]
		}
		if !exact && s.points[at].hasOverwrites {
			word &^= alwaysLegal[i]
		}
		h = mix(mix(h) ^ word)
	}
	return uint32(h)
}

func mix(h uint64) uint64 {
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return h ^ h>>32
}

// dropRedundant compares the new candidate linearization c with each stored one that has the same hash key.
// It removes those that c makes redundant. If it finds that c itself is redundant, it stops and sets
// isRedundant.
//
// collisions counts the stored candidates that share c's key but had to be kept. unequal counts those of them that
// were kept only because of their states.
func (s *search) dropRedundant(point *returnPoint, c *candidate, sets opSets) (collisions, unequal int, isRedundant bool) {
	for link := point.bucket(c.key); *link != none; {
		id := *link
		other := s.candidates.at(id)
		if point.buckets != nil && other.key != c.key {
			link = &other.nextInList
			continue
		}
		subsumes, isSubsumed := sets.compare(s.candidates.opSetsOf(id), s.assumedTimedOut)
		if !subsumes && !isSubsumed || !s.sameState(c.state, other.state) {
			collisions++
			if subsumes || isSubsumed {
				unequal++
			}
			link = &other.nextInList
			continue
		}
		c.state = other.state // the stepCache knows that copy
		if isSubsumed {
			return collisions, unequal, true
		}
		*link = other.nextInList
		point.count--
		if other.stage == expanded {
			s.candidates.release(id)
		} else {
			other.stage = redundant
		}
	}
	return collisions, unequal, false
}

// bucket returns a pointer to the head of the linked list that holds the candidates with the given hash key.
func (point *returnPoint) bucket(key uint32) *int32 {
	if point.buckets == nil {
		return &point.first
	}
	return &point.buckets[int(key)&(len(point.buckets)-1)]
}

func (s *search) link(point *returnPoint, id int32) {
	c := s.candidates.at(id)
	head := point.bucket(c.key)
	c.nextInList, *head = *head, id
}

// grow rebuilds the hash table of s.points[at] with more buckets. If rekey is set, it computes the keys anew.
func (s *search) grow(at int32, rekey bool) {
	point := &s.points[at]
	old := *point
	point.first, point.buckets = none, slices.Repeat([]int32{none}, max(32, 4*len(old.buckets)))
	s.eachCandidate(&old, func(id int32) {
		if rekey {
			c := s.candidates.at(id)
			c.key = s.key(at, c, s.candidates.opSetsOf(id), false)
		}
		s.link(point, id)
	})
}

// eachCandidate calls visit for each candidate linearization that is stored at the given point. visit may
// relink or release the candidate.
func (s *search) eachCandidate(point *returnPoint, visit func(id int32)) {
	heads := point.buckets
	if heads == nil {
		heads = []int32{point.first}
	}
	for _, id := range heads {
		for id != none {
			next := s.candidates.at(id).nextInList
			visit(id)
			id = next
		}
	}
}
