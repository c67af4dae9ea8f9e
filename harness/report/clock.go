package report

import (
	"fmt"
	"time"

	"senkei/history"
)

// clock maps events to the time axis that all drawings share, in microseconds since the run began.
//
// Some histories have no usable times. One that was written by hand or by another tool may omit them, or may
// merely count steps (1 ns, 2 ns, and so on). The clock then uses each event's position in the history, at
// one second per position.
type clock struct {
	timed bool
	end   int64 // where the axis ends, at least 1
}

const positionMicros = 1_000_000

// newClock returns the clock for a history. It decides whether the history has usable times, and works out
// where the time axis ends. run is the duration of the run.
func newClock(h history.History, run time.Duration) clock {
	c, latest := clock{end: 1}, time.Duration(0)
	for _, op := range h.Ops {
		latest = max(latest, op.End)
	}
	if len(h.Ops) == 0 {
		latest = run // use the run's duration and its faults instead
		for _, s := range h.Faults {
			latest = max(latest, s.End)
		}
	}
	c.timed = latest > 0 && latest.Microseconds() >= int64(len(h.Ops))
	reach := func(us int64) { c.end = max(c.end, us) }
	if c.timed {
		reach(run.Microseconds())
		for _, op := range h.Ops {
			reach(op.End.Microseconds())
			reach(op.Start.Microseconds())
		}
		for _, s := range h.Faults {
			reach(s.End.Microseconds())
		}
		return c
	}
	for _, op := range h.Ops {
		reach(c.at(op.Invoke, 0))
		if op.Complete != history.Never {
			reach(c.at(op.Complete, 0))
		}
	}
	return c
}

// at returns an event's place on the time axis, in microseconds. It uses the event's time t if the history
// has usable times, and otherwise the event's position in the history.
func (c clock) at(position int, t time.Duration) int64 {
	if c.timed {
		return max(t.Microseconds(), 0)
	}
	if position == history.Never {
		return c.end
	}
	return int64(max(position, 0)) * positionMicros
}

// op returns where an operation starts and ends on the time axis, in microseconds. The start is never after
// the end.
func (c clock) op(op history.Op) (from, to int64) {
	from = c.at(op.Invoke, op.Start)
	return from, max(from, c.at(op.Complete, op.End))
}

// span returns where a fault starts and ends on the time axis, in microseconds.
func (c clock) span(s history.FaultInterval) (from, to int64) {
	from = c.at(s.From, s.Start)
	return from, max(from, c.at(s.To, s.End))
}

// stamp formats an axis time as seconds, or as an event number if the history has no times.
func (c clock) stamp(us int64, decimals int) string {
	if !c.timed {
		return fmt.Sprintf("event %d", us/positionMicros)
	}
	return fmt.Sprintf("%.*f s", decimals, float64(us)/1e6)
}
