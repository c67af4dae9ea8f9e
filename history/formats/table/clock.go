package table

import (
	"cmp"

	"senkei/history/instant"
)

// clock converts the times of a table to nanoseconds since a common origin, so that times from the start column and the
// end column can be compared.
type clock struct {
	start, end    *instant.Scale // both point to one Scale, unless the units differ or the end is a duration
	hasDurations  bool           // the end column holds a duration
	startHoldsEnd bool           // the start column holds the end time
	origin        int64          // when the run began, if times are dates
	hasOrigin     bool
}

func newClock(l *layout, given instant.Unit) (c clock) {
	if l.hasPositions() { // Encode wrote this table
		seconds := &instant.Scale{Unit: instant.Second}
		return clock{start: seconds, end: seconds, hasOrigin: true}
	}
	c.start = &instant.Scale{Unit: cmp.Or(l.unit[roleStart], l.unit[roleEnd], l.unit[roleTime], given)}
	c.end = c.start
	if unit := l.unit[roleEnd]; unit != instant.Detect && unit != c.start.Unit {
		c.end = &instant.Scale{Unit: unit}
	}
	c.hasDurations = l.has(roleDuration)
	c.startHoldsEnd = l.startHoldsEnd
	if c.hasDurations {
		c.end = &instant.Scale{Unit: cmp.Or(l.unit[roleDuration], l.unit[roleStart], given)}
		if l.names[roleStart] == "timeStamp" && l.names[roleDuration] == "elapsed" { // JMeter
			c.end.Unit = instant.Millisecond
		}
	}
	return c
}

// observe records the start and end times of o, as evidence for inferring the unit of each time column.
func (c *clock) observe(o *operation) {
	c.start.See(o.start)
	c.end.See(o.end)
}

// setOrigin makes "at" the time at which the run began, if the table has wall-clock times. A table with
// relative times keeps the origin 0. Only the first call has an effect.
func (c *clock) setOrigin(at int64) {
	if !c.hasOrigin && c.start.Dated() {
		c.origin = at
	}
	c.hasOrigin = true
}

// interval returns when an operation began and ended, in nanoseconds.
func (c *clock) interval(o *operation) (from, to int64, err error) {
	from, err = c.start.At(o.start)
	if err != nil || o.end == (instant.Time{}) {
		return from, from, err
	}
	to, err = c.end.At(o.end)
	switch {
	case c.startHoldsEnd:
		return from - to, from, err
	case c.hasDurations:
		to += from
	}
	return from, to, err
}

// inOrder parses two times, and reports whether "first" is no later than "second". It returns false if they
// cannot be compared. If comma is set, numbers have a decimal comma.
func inOrder(first, second string, comma bool) bool {
	var scale instant.Scale
	var at [2]int64
	for i, text := range []string{first, second} {
		t, err := parseTime([]byte(text), comma)
		if err != nil {
			return false
		}
		scale.See(t)
		at[i], err = scale.At(t)
		if err != nil {
			return false
		}
	}
	return at[0] <= at[1]
}

// units returns the length in nanoseconds of one unit of the start column, and of the end column. Units are
// inferred from the rows seen so far, so later rows may change the result.
func (c *clock) units() [2]int64 {
	start, _ := c.start.At(instant.Int(1)) // 0 if times are not numbers
	end, _ := c.end.At(instant.Int(1))
	return [2]int64{start, end}
}
