package simulation

import (
	"time"

	"senkei/node/marks"
)

// marksCount is how many coverage marks there are.
const marksCount = len(marks.Counts{})

// Situation is a unit of code coverage. It means either "branch A of the node's code ran", or "branches A and
// B ran within half an election timeout of each other". Only branches with a coverage mark count; see package
// marks.
//
// A Situation's numeric value is valid only within one build. Use its String form to store it.
type Situation uint16

func newSituation(a, b int) Situation { return Situation(min(a, b)*marksCount + max(a, b)) }

// branches unpacks s. A Situation encodes a pair of branches of the node's code that ran close together, and
// this method returns their IDs in ascending order. A single branch is encoded as a pair with itself, so both
// results are then equal.
func (s Situation) branches() (first, second marks.Mark) {
	return marks.Mark(int(s) / marksCount), marks.Mark(int(s) % marksCount)
}

// isSingleBranch reports whether s means "this one branch of the node's code ran", as opposed to "these two
// branches ran close together in time".
func (s Situation) isSingleBranch() bool {
	first, second := s.branches()
	return first == second
}

// String returns the name of the code branch that s stands for, such as "log-truncated". If s stands for a pair
// of branches, it joins their names with a plus sign, as in "log-truncated+vote-refused-log".
func (s Situation) String() string {
	first, second := s.branches()
	if s.isSingleBranch() {
		return first.String()
	}
	return first.String() + "+" + second.String()
}

// Reached is the code coverage of one run. Each key is a branch of the node's code that ran, or a pair of
// branches that ran within half an election timeout of each other. The value is the time at which the run first
// reached that branch or pair.
//
// Only the part of the run in which faults are injected counts, not the recovery afterwards.
type Reached map[Situation]time.Duration

// coverageSampler records which branches of the node's code execute during a run, and when each one first does.
// It reads the node's coverage counters four times per election timeout. Sampling does not affect the run.
type coverageSampler struct {
	every, next, end time.Duration
	counts           *marks.Counts // the run's live counters
	before           marks.Counts  // the counters at the previous sample
	latest           []int         // the marks hit between the last two samples
	reached          Reached
}

func newCoverageSampler(p Plan, counts *marks.Counts, reached Reached) *coverageSampler {
	return &coverageSampler{
		every: max(p.Settings.ElectionTimeout/4, p.Settings.Tick), end: p.Safety,
		counts: counts, before: *counts, reached: reached,
	}
}

// Due implements loop.Task. If it is time for a sample, Due records which branches of the node's code have run
// since the previous sample. It returns the time at which the run loop should call it again.
func (c *coverageSampler) Due(now time.Duration) (time.Duration, error) {
	switch {
	case now >= c.end:
		return timeMax, nil
	case now < c.next:
		return c.next, nil
	}
	var hit []int
	for m, n := range c.counts {
		if n != c.before[m] {
			hit = append(hit, m)
		}
	}
	// hit lists the code branches that have run since we last read the coverage counters, and c.latest lists
	// those from the interval before. Record each new branch, and pair it with every other branch in both lists.
	// For example, if hit is [A, B] and c.latest is [C], we record A, B, (A, B), (A, C) and (B, C).
	for i, a := range hit {
		for _, b := range hit[i:] {
			c.record(newSituation(a, b), now)
		}
		for _, b := range c.latest {
			c.record(newSituation(a, b), now)
		}
	}
	c.before = *c.counts
	c.latest = hit
	c.next = now + c.every
	return c.next, nil
}

func (c *coverageSampler) record(s Situation, now time.Duration) {
	if _, known := c.reached[s]; !known {
		c.reached[s] = now
	}
}
