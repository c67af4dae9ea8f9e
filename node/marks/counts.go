package marks

import "slices"

// Counts records how often a node has run into each of the rare situations that tests should cover (see
// [Mark]). It is not safe for concurrent use.
type Counts [count]uint64

// Hit records, for test coverage, that the rare situation m has just occurred. It does nothing if c is nil.
func (c *Counts) Hit(m Mark) {
	if c != nil {
		c[m]++
	}
}

// HitIf records, for test coverage, that the rare situation m has occurred, but only if cond is true. It saves
// the caller an if statement that would exist only to measure coverage.
func (c *Counts) HitIf(cond bool, m Mark) {
	if cond {
		c.Hit(m)
	}
}

// Add adds the counts of another run.
func (c *Counts) Add(other *Counts) {
	for m, n := range other {
		c[m] += n
	}
}

// Missing returns the coverage marks whose count is zero, in order of declaration. These are the situations that
// never occurred.
func (c *Counts) Missing() []Mark {
	return slices.DeleteFunc(All(), func(m Mark) bool { return c[m] > 0 })
}
