package liveness

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file finds the time in which Senkei did not watch the store: it stood still, or held back the writes. That time
// is subtracted from an outage, and only the rest is compared with the limit.

// Covered returns how much of the time between from and to lies in one of the periods. They may overlap.
func Covered(periods []history.Period, from, to time.Duration) (sum time.Duration) {
	for _, p := range sortedByStart(periods) {
		if start, end := max(p.From, from), min(p.To, to); start < end {
			sum += end - start
			from = end
		}
	}
	return sum
}

func sortedByStart(periods []history.Period) []history.Period {
	return slices.SortedFunc(slices.Values(periods), func(a, b history.Period) int { return cmp.Compare(a.From, b.From) })
}

// writePauseMax is the longest time without an open write that passes for the clients' usual pace.
const writePauseMax = 500 * time.Millisecond

// HeldBack returns the times in which the load of an applied step kept all writes from the store. A write to a target of
// the step's fault does not end such a time, because that node need not accept it.
func HeldBack(applied nemesis.Schedule, keys iter.Seq2[string, []history.Op]) (held []history.Period) {
	var loads []nemesis.Step
	var targets [][]history.NodeID
	for _, s := range applied {
		if s.Load.HoldsBackWrites() {
			loads, targets = append(loads, s), append(targets, nemesis.HitBy(s.Fault))
		}
	}
	if len(loads) == 0 {
		return nil
	}

	// One pass serves all steps, since a long history is read from disk.
	open := make([][]history.Period, len(loads))
	for op := range writes(keys) {
		for i, s := range loads {
			end := op.End
			if !op.Ended() {
				end = s.At + s.For
			}
			if op.Start < s.At+s.For && end >= s.Start() && !slices.Contains(targets[i], op.Node) {
				open[i] = append(open[i], history.Period{From: op.Start, To: end})
			}
		}
	}

	for i, s := range loads {
		from := s.Start()
		for _, write := range append(sortedByStart(open[i]), history.Period{From: s.At + s.For}) {
			if write.From-from > writePauseMax {
				held = append(held, history.Period{From: from, To: write.From})
			}
			from = max(from, write.To)
		}
	}
	return held
}

// unobserved says so if f stays within its limit without the time in which Senkei did not watch the store.
func (r Evidence) unobserved(f Failure) string {
	var held []history.Period
	if f.Demand != Election {
		held = r.HeldBack
	}

	end := max(f.To, f.Lasted)
	blind := Covered(slices.Concat(r.Stalls, held), f.From, end)
	if blind == 0 || end-f.From-blind > f.Limit {
		return ""
	}

	between := fmt.Sprintf("between %s and %s", formatTime(f.From), formatTime(end))
	if stalled := Covered(r.Stalls, f.From, end); 2*stalled >= blind {
		return fmt.Sprintf("Senkei itself stood still for %s %s", formatTime(stalled), between)
	}
	return fmt.Sprintf("a step's `load` held back the writes for %s %s", formatTime(Covered(held, f.From, end)), between)
}
