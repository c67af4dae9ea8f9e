package expect

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file keeps a store from being blamed for an outage in which Senkei did not ask it to write.

// holdsBackWrites reports whether the load of an applied step held back writes at some time between from and to.
func holdsBackWrites(s nemesis.Step, from, to time.Duration) bool {
	return s.Load.HoldsBackWrites() && s.Start() < to && s.At+s.For > from
}

// describeHeldWrites describes a load that may be the reason why no write succeeded in the interval. It returns "" if
// there is none, or if the nodes that its fault spared still got a write late in the interval.
func (r runData) describeHeldWrites(from, to time.Duration) string {
	middle := from + (to-from)/2
	for _, s := range r.applied {
		if !holdsBackWrites(s, middle, to) {
			continue
		}

		targets := nemesis.HitBy(s.Fault)
		wereAsked := r.anyOp(func(op history.Op) bool {
			hasFailed := !op.In.ReadOnly() && op.Outcome != history.OK
			return hasFailed && op.Start < to && op.End >= middle && !slices.Contains(targets, op.Node)
		})
		if !wereAsked {
			return fmt.Sprintf("`load: %s` held back the writes between %s and %s", s.Load, formatTime(from), formatTime(to))
		}
	}
	return ""
}

// describeStall says so if Senkei itself stood still for most of the interval, as on a laptop that slept. Otherwise it
// returns "".
func (r runData) describeStall(from, to time.Duration) string {
	var stalled time.Duration
	sumStalls(r.observations, func(start, end time.Duration) { stalled += max(0, min(end, to)-max(start, from)) })
	if stalled <= (to-from)/2 {
		return ""
	}
	return fmt.Sprintf("Senkei itself stood still for %s between %s and %s", formatTime(stalled), formatTime(from), formatTime(to))
}
