package sums

import (
	"cmp"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/history"
)

// This file checks the history of a counter that never decreases. The reads of such a counter must take effect
// in ascending order of their results. If they returned 2, 5 and 9, it only remains to find additions that
// total 2, then 3 more, and then 4 more.
//
// A search that does so is called a sweep (see sweep.go). Sweeps take shortcuts and may end without an answer,
// so several kinds are tried in turn.

// DecideRising checks the history of a counter that starts at a known value and never decreases. If the history
// is legal, it also returns a linearization, as indices into the operations given to New. It answers Undecided
// for any other kind of history, or if it needs more than about steps steps.
//
// DecideRising is fastest when the adds have few distinct amounts. That is where Decide is slowest, so the two
// complement each other.
func (s *Sums) DecideRising(steps int) (a engine.Answer, order []int) {
	if !s.monotonic || !s.startKnown {
		return engine.Undecided, nil
	}
	r := s.decideReads(s.reads, steps)
	return r.Answer, r.order
}

// sweepsToTry lists the searches to run, in order, on a counter that never decreases. Most are beam searches of
// the given width, which are good at finding a legal order. The entry relaxedMode is a different search, which
// can only prove a violation. The first two entries decide most histories.
var sweepsToTry = []int{1, relaxedMode, 4, 16, 64}

// decideReads checks whether the history that consists of all additions and only the given reads is
// linearizable. Call it only for a counter that never decreases.
func (s *Sums) decideReads(reads []read, steps int) sweepResult {
	readGroups := groupReads(reads)
	if lastEnd, ok := s.checkBounds(readGroups); !ok {
		return sweepResult{Answer: engine.Illegal, lastEnd: lastEnd}
	}
	s.steps = steps
	for _, width := range sweepsToTry {
		reserve := 0
		if width == relaxedMode { // a relaxed sweep can grow without bound, so save steps for the later beams
			reserve = s.steps / 3
		}
		s.steps -= reserve
		r := s.sweep(readGroups, width)
		s.steps += reserve
		if r.Answer == engine.Legal || r.Answer == engine.Illegal {
			return r
		}
	}
	return sweepResult{}
}

// A readGroup holds all reads that returned the same sum, for a counter that only rises.
type readGroup struct {
	sum   uint64
	reads []read // sorted by invocation
	// lastBegin is the last position at which the counter is known to be at most sum, because a read that
	// began there returned sum or less. Every addition that completed before lastBegin is therefore part of
	// sum.
	lastBegin int
	// firstEnd is the first position at which the counter is known to be at least sum, because a read that
	// completed there returned sum or more. No addition that begins after firstEnd can be part of sum.
	firstEnd int
}

// groupReads groups reads by their result. It returns the groups in ascending order of result.
func groupReads(reads []read) (all []readGroup) {
	reads = slices.Clone(reads)
	slices.SortStableFunc(reads, func(a, b read) int { return cmp.Compare(int64(a.sum), int64(b.sum)) })
	after := -1
	for len(reads) > 0 {
		p := readGroup{sum: reads[0].sum, firstEnd: history.Never}
		n := 0
		for ; n < len(reads) && reads[n].sum == p.sum; n++ {
			after, p.firstEnd = max(after, reads[n].begin), min(p.firstEnd, reads[n].end)
		}
		p.lastBegin, p.reads, reads = after, reads[:n], reads[n:]
		all = append(all, p)
	}
	for i := len(all) - 2; i >= 0; i-- {
		all[i].firstEnd = min(all[i].firstEnd, all[i+1].firstEnd)
	}
	return all
}

// checkBounds looks for obviously impossible reads of a counter that never decreases. readGroups holds the
// reads grouped by result, lowest first. Each result must pass two tests:
//
//   - It does not show the counter going down. No read of 3 may begin after a read of 5 has completed.
//   - It is neither too low nor too high. Say that the counter starts at 0, add(2) completes before a read
//     begins, and add(3) overlaps the read. Then the read must return at least 2 and at most 5.
//
// checkBounds stops at the first result that fails, and returns false. To help the caller locate the
// violation, it also returns lastEnd, the latest completion among the reads examined so far.
func (s *Sums) checkBounds(readGroups []readGroup) (lastEnd int, ok bool) {
	byEnd := slices.SortedFunc(slices.Values(s.adds), func(a, b add) int { return cmp.Compare(a.end, b.end) })
	byBegin := [][]add{s.adds, s.unacked}
	least, most, after := s.start, s.start, -1
	for _, p := range readGroups {
		for _, r := range p.reads {
			lastEnd = max(lastEnd, r.end)
		}
		for ; len(byEnd) > 0 && byEnd[0].end < p.lastBegin; byEnd = byEnd[1:] {
			least += byEnd[0].amount
		}
		for i, adds := range byBegin {
			for ; len(adds) > 0 && adds[0].begin < p.firstEnd; adds = adds[1:] {
				most += adds[0].amount
			}
			byBegin[i] = adds
		}
		if p.firstEnd < after || int64(p.sum) < int64(least) || int64(p.sum) > int64(most) {
			return lastEnd, false
		}
		after = p.lastBegin
	}
	return 0, true
}

// RefuteRising explains a violation that [Sums.DecideRising] has found in a counter that never decreases. It
// finds the first read whose result is impossible, and returns a few operations that prove it.
//
// To find that read, it checks several prefixes of the history. steps limits the work of each check.
func (s *Sums) RefuteRising(steps int) *Proof {
	byEnd := make([]int32, len(s.reads))
	for i := range byEnd {
		byEnd[i] = int32(i)
	}
	slices.SortFunc(byEnd, func(a, b int32) int { return cmp.Compare(s.reads[a].end, s.reads[b].end) })
	check := func(last int) (engine.Answer, int) {
		until := s.reads[byEnd[last]].end
		reads := slices.DeleteFunc(slices.Clone(s.reads), func(r read) bool { return r.end > until })
		r := s.decideReads(reads, steps)
		if r.Answer != engine.Illegal {
			return r.Answer, minimize.Always
		}
		suspect, _ := slices.BinarySearchFunc(byEnd, r.lastEnd, func(i int32, end int) int {
			return cmp.Compare(s.reads[i].end, end)
		})
		return r.Answer, suspect
	}
	_, suspect := check(len(byEnd) - 1)
	culprit := byEnd[minimize.FirstBad(minimize.Always, len(byEnd)-1, suspect, check)]
	s.steps = steps
	if p := s.refute(culprit); p != nil {
		return p
	}
	return s.excerpt(read{begin: -1, end: -1}, s.reads[culprit].end).toProof(s.reads[culprit])
}
