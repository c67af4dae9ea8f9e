package promise

import (
	"slices"
	"sort"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// An outage either erases an earlier update, or leaves it as it was. It is not enough to give the update an unknown
// outcome, because it could then take effect at any later time:
//
//	write 1    outage    write 2    read 1
//
// That would pass, although the store has lost the write of 2 after the outage. So this file searches for the updates
// that survived. Here the read needs the write of 1, and the history fails if that write stays in its place.

// survivorSearch decides for one update after another whether it survived. Those that are undecided have an unknown
// outcome, so a check that fails rules out every way to decide them.
type survivorSearch struct {
	check      func([]history.Op) checker.Verdict
	checksLeft int
}

// checkPeriod checks the operations of a period, as [opsOfPeriod] returns them. earlier holds the acknowledged updates
// from before the period, with their true outcomes.
func checkPeriod(ops, earlier []history.Op, check func([]history.Op) checker.Verdict) checker.Verdict {
	// Most outages erase everything.
	if v := check(erase(ops, earlier...)); v.Status == checker.Valid || len(earlier) == 0 {
		return v
	}
	if v := check(ops); v.Status != checker.Valid {
		return v
	}

	// A store that saves a snapshot now and then keeps its oldest updates.
	n := sort.Search(len(earlier), func(i int) bool { return check(restore(ops, earlier[:i+1]...)).Status != checker.Valid })
	if v := check(erase(restore(ops, earlier[:n]...), earlier[n:]...)); v.Status == checker.Valid {
		return v
	}

	// An update that the period cannot do without has survived. That settles most cases without a search.
	var undecided []history.Op
	settled := ops
	for _, update := range earlier {
		if check(erase(ops, update)).Status == checker.Invalid {
			settled = restore(settled, update)
		} else {
			undecided = append(undecided, update)
		}
	}

	// Which adds make up a sum is NP-hard, so the search has a bound.
	s := survivorSearch{check: check, checksLeft: 256 + 4*len(undecided)}
	return withoutAssumptions(s.decide(settled, undecided))
}

// withoutAssumptions gives the verdict of a search for survivors a plain explanation. Its own is about the last choice of
// survivors that was tried, and is not true of the history.
func withoutAssumptions(v checker.Verdict) checker.Verdict {
	core := checker.CoreOf(v.Evidence)
	if core == nil {
		return v
	}

	plain := *core
	v.Reason = textfmt.Sentence(violation.Shown(core).Culprit.Claim() +
		", but no choice of the updates that survived the outage explains that together with the other results")
	plain.Sentences = []string{v.Reason}
	v.Evidence = &plain
	return v
}

// decide returns a Valid verdict if ops pass with some of the undecided updates restored, and the others erased.
func (s *survivorSearch) decide(ops, undecided []history.Op) checker.Verdict {
	if s.checksLeft == 0 {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason:  "all nodes were down at once, and there are too many possibilities for the changes that survived",
		}
	}
	s.checksLeft--

	v := s.check(ops)
	if v.Status != checker.Valid || len(undecided) == 0 {
		return v
	}
	if v := s.decide(restore(ops, undecided[0]), undecided[1:]); v.Status != checker.Invalid {
		return v
	}
	return s.decide(erase(ops, undecided[0]), undecided[1:])
}

// erase returns ops without the given updates.
func erase(ops []history.Op, updates ...history.Op) []history.Op {
	isErased := map[int]bool{}
	for _, update := range updates {
		isErased[update.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return isErased[op.ID] })
}

// restore returns ops with the true outcomes of the given updates.
func restore(ops []history.Op, updates ...history.Op) []history.Op {
	ops = append(erase(ops, updates...), updates...)
	slices.SortFunc(ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	return ops
}
