package queue

// successorSet is a set of the integers 0 to n that supports deletion and successor queries. It is a
// union-find structure with path halving (Tarjan and van Leeuwen, "Worst-case analysis of set
// union algorithms", Journal of the ACM 31, 1984).
type successorSet []int32

// newSuccessorSet returns the set of the integers 0 to n, inclusive.
func newSuccessorSet(n int) successorSet {
	s := make(successorSet, n+1)
	for i := range s {
		s[i] = int32(i)
	}
	return s
}

// next returns the smallest member that is at least i. Such a member must exist, so callers must never delete the
// set's largest member.
func (s successorSet) next(i int) int {
	for int(s[i]) != i {
		s[i] = s[s[i]]
		i = int(s[i])
	}
	return i
}

// remove deletes i from the set. A member's entry points to itself, so pointing the entry at i+1 makes "next"
// skip over i.
func (s successorSet) remove(i int) { s[i] = int32(i + 1) }

// removeRange deletes the range [from, until).
func (s successorSet) removeRange(from, until int) {
	for i := s.next(from); i < until; i = s.next(i) {
		s.remove(i)
	}
}
