package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file finds the outages of a run. They follow from the history alone, whatever the faults did to the cluster.
// The faults only label them.

const (
	// outageMin is the shortest gap between two acknowledged writes that counts as an outage.
	outageMin = time.Second
	// slowOperation is how long an operation must wait for its answer to show that the store does not serve.
	slowOperation = outageMin / 2
)

// noteUnserved records the moment, if any, at which op showed that the store did not serve. Slow reads count too,
// because clients that all wait for a read send no write.
func (s *serviceStats) noteUnserved(op *history.Op) {
	switch {
	case !op.Ended() || op.End-op.Start >= slowOperation:
		s.unserved.add(op.Start + slowOperation)
	case op.Outcome == history.Failed && mayBeRefused(op.In.F):
		s.refused.add(op.End)
	case op.Outcome != history.OK && !op.In.ReadOnly():
		s.unserved.add(op.End)
	}
}

// mayBeRefused reports whether a store that serves may let an operation fail, as when a lock is held, a lease has
// expired, or an account lacks the money. The history does not tell that from the failure of a dead node.
func mayBeRefused(f history.Func) bool {
	return f == history.Acquire || f == history.Release || f == history.Transfer
}

// outages returns the run's outages in chronological order.
func (s *serviceStats) outages(applied nemesis.Schedule) (all []checker.Outage) {
	if s.writes == 0 {
		return nil
	}

	unservedBefore, refusedBefore := s.unserved.cumulative(), s.refused.cumulative()
	end := s.clientsEnd()
	for g := range s.ended.gaps(0, end) {
		if g.length < outageMin {
			continue
		}

		// At a low rate, long gaps are normal. An outage needs a client that asked in vain. A refusal may be the
		// right answer, so it counts only under a fault.
		o := checker.Outage{At: g.from, Took: g.length, Unfinished: g.to == end}
		o.Faults = faultsBetween(applied, g.from, g.to)
		wasRefused := len(o.Faults) > 0 && refusedBefore(g.to) > refusedBefore(g.from)
		if !wasRefused && unservedBefore(g.to) == unservedBefore(g.from) {
			continue
		}

		if len(o.Faults) == 0 {
			// A node that returns may force an election.
			o.Faults = faultsBetween(applied, g.from-aftermath, g.from+bucketWidth)
			o.Healed = len(o.Faults) > 0
		}
		all = append(all, o)
	}
	return all
}

// faultsBetween describes the faults that were being injected or were in force at some time between from and to.
func faultsBetween(applied nemesis.Schedule, from, to time.Duration) (texts []string) {
	for _, step := range applied {
		if step.Start() >= to || step.At+step.For < from {
			continue
		}
		if text := step.Fault.String(); !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

const (
	// describedOutagesMax bounds the outages that get a sentence of their own.
	describedOutagesMax = 10
	// namedFaultsMax bounds the faults that such a sentence names.
	namedFaultsMax = 3
)

// describeOutages returns a sentence for each of the longest outages, in chronological order, and one that sums up the
// others.
func describeOutages(all []checker.Outage) (sentences []string) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b checker.Outage) int { return cmp.Compare(b.Took, a.Took) })
	described := min(len(all), describedOutagesMax)
	longest, others := all[:described], all[described:]

	slices.SortFunc(longest, func(a, b checker.Outage) int { return cmp.Compare(a.At, b.At) })
	for _, o := range longest {
		sentences = append(sentences, describeOutage(o))
	}

	if len(others) > 0 {
		var sum time.Duration
		for _, o := range others {
			sum += o.Took
		}
		sentences = append(sentences, fmt.Sprintf("%s lasted %s in all, and none longer than %s.",
			textfmt.Count(len(others), "further outage"), formatTime(sum), formatDelay(others[0].Took)))
	}
	return sentences
}

func describeOutage(o checker.Outage) string {
	when := fmt.Sprintf("from %s on", formatTime(o.At))
	if o.Unfinished {
		when = fmt.Sprintf("from %s until the clients stopped", formatTime(o.At))
	}

	text := fmt.Sprintf("Outage: no write succeeded for %s %s.", formatDelay(o.Took), when)
	faults := textfmt.JoinClauses(o.Faults, namedFaultsMax)
	switch {
	case len(o.Faults) == 0:
		return text + " No fault was in force."
	case o.Healed:
		return fmt.Sprintf("%s Faults that had just ended: %s.", text, faults)
	default:
		return fmt.Sprintf("%s Faults in that time: %s.", text, faults)
	}
}
