package instant

import (
	"errors"
	"fmt"
	"math/bits"
)

// Unit is a unit of time. Its value is the unit's length in nanoseconds.
type Unit int64

// The units. Detect, the zero value, infers the unit from the file's numbers.
const (
	Detect      Unit = 0
	Nanosecond  Unit = 1
	Microsecond Unit = 1000
	Millisecond Unit = 1000 * Microsecond
	Second      Unit = 1000 * Millisecond
)

// ParseUnit parses s, ms, us, µs or ns.
func ParseUnit(name string) (Unit, error) {
	switch name {
	case "s":
		return Second, nil
	case "ms":
		return Millisecond, nil
	case "us", "µs", "μs":
		return Microsecond, nil
	case "ns":
		return Nanosecond, nil
	}
	return Detect, fmt.Errorf("unknown unit %q; choose s, ms, us or ns", name)
}

// A Scale converts the times of one file to nanoseconds since a common origin. First pass all times, or the
// first few hundred, to [Scale.See]. Then convert each time with [Scale.At]:
//
//	scale := instant.Scale{Unit: instant.Detect}
//	for _, t := range times {
//		scale.See(t)
//	}
//	for _, t := range times {
//		ns, err := scale.At(t)
//		…
//	}
//
// If Unit is [Detect], the Scale infers the unit of plain numbers. The numbers are taken for Unix times if
// they all look like dates of this century, and all lie within one month. The magnitude of each number then
// shows whether it counts seconds, milliseconds, microseconds or nanoseconds.
//
// Otherwise the numbers are relative times, and their unit is:
//   - seconds, if some number has a nonzero fraction, such as 1.5;
//   - seconds, if some number is written like 12.0, and all numbers are below a billion;
//   - nanoseconds in all other cases, as in Jepsen.
//
// All relative times get the same unit, so a wrong guess cannot change their order.
type Scale struct {
	Unit Unit // the unit of numbers that are written without one

	kind             form // form of the first time seen; all others must be comparable with it
	seen             bool
	hasUnixTimes     bool // some number is a plausible Unix time
	hasRelativeTimes bool // some nonzero number is not a plausible Unix time
	hasFraction      bool // some number has a nonzero fraction
	hasPoint         bool // some integer is written with a decimal point
	hasLargeNumber   bool // some number is too large to be seconds since the start of a run
	// first and last are the earliest and the latest time seen, in seconds. Only Unix times and times of day
	// update them, because those are the only times whose range we check.
	first, last int64
}

const (
	// maxUnixSpanSeconds is one month. If a file's numbers would span a longer period when read as Unix times,
	// we conclude that they are not Unix times.
	maxUnixSpanSeconds = 31 * 24 * 3600
	// halfDaySeconds is how far apart two times without a date may be. A larger gap, as between 23:59 and
	// 00:01, suggests that the run crossed midnight.
	halfDaySeconds = 12 * 3600
	// minUnixSeconds is the smallest number of seconds that is treated as a Unix time.
	minUnixSeconds = 1_000_000_000
)

// See records one timestamp from the file. The Scale infers the file's time unit from all the timestamps recorded
// so far.
func (s *Scale) See(t Time) {
	if t == (Time{}) {
		return // many programs write 0 for an unknown time
	}
	if !s.seen {
		s.seen, s.kind = true, t.form
		s.first, s.last = 1<<63-1, -1<<63
	}
	if t.form == formTimeOfDay {
		s.first, s.last = min(s.first, t.whole), max(s.last, t.whole)
	}
	if t.form != formNumber {
		return
	}
	s.hasFraction = s.hasFraction || t.nanos > 0
	s.hasPoint = s.hasPoint || t.hasPoint
	s.hasLargeNumber = s.hasLargeNumber || magnitude(t.whole) >= minUnixSeconds
	unit := s.Unit
	if unit == Detect {
		unit = unixTimeUnit(t.whole)
	}
	at := t.whole / int64(Second/max(unit, 1))
	if unit == Detect || unixTimeUnit(at) != Second {
		s.hasRelativeTimes = true
		return
	}
	s.hasUnixTimes = true
	s.first, s.last = min(s.first, at), max(s.last, at)
}

// unixTimeUnit guesses the unit of the Unix time n from its magnitude. It returns the unit that puts n between
// the years 2001 and 2096. If no unit does, it returns the zero Unit, which is named Detect.
func unixTimeUnit(n int64) Unit {
	const to = 4_000_000_000
	for unit, scale := Second, int64(1); unit > 0; unit, scale = unit/1000, scale*1000 {
		if n >= minUnixSeconds*scale && n/scale < to {
			return unit
		}
	}
	return Detect
}

// numbersAreDates reports whether the file's plain numbers are Unix times rather than relative times.
func (s *Scale) numbersAreDates() bool {
	return s.hasUnixTimes && !s.hasRelativeTimes && s.last-s.first <= maxUnixSpanSeconds
}

// inSeconds reports whether the file's relative times appear to be in seconds rather than nanoseconds.
func (s *Scale) inSeconds() bool {
	// A real fraction, as in 1.5, suggests seconds. A bare ".0", as in 12.0, is weaker evidence, because a
	// program that keeps nanoseconds in a float prints 5000000000.0. So count ".0" only if all numbers in the
	// file are below a billion.
	return s.hasFraction || (s.hasPoint && !s.hasLargeNumber)
}

// Plain reports whether all times are relative integer nanoseconds, and so need no conversion.
func (s *Scale) Plain() bool {
	if !s.seen {
		return true
	}
	isRelativeNumber := s.kind == formNumber && !s.numbersAreDates()
	return isRelativeNumber && !s.inSeconds() && s.Unit <= Nanosecond
}

// Dated reports whether the times are wall-clock times: dates, Unix times or times of day. Otherwise they
// count from the beginning of a run.
func (s *Scale) Dated() bool { return s.numbersAreDates() || s.kind >= formZoned }

// At converts t to nanoseconds. A date counts from 1970, a time of day from midnight, and a relative time
// from the file's own zero.
//
// At returns an error if t is out of range. It also returns an error if t is not comparable with the file's
// first time, for example because only one of the two has a time zone.
func (s *Scale) At(t Time) (int64, error) {
	unit, form := Second, t.form
	if form == formNumber {
		unit = s.Unit
		if unit == Detect {
			unit = s.unitOf(t)
		}
		if unit == Detect {
			return 0, fmt.Errorf("the time %d is not a date, as the other times are; correct it", t.whole)
		}
	}
	if have, want := s.describeKind(form), s.describeKind(s.kind); s.seen && have != want {
		return 0, fmt.Errorf("the time is %s, but the first one of the file is %s, "+
			"and nothing says which comes first; write all in one form", have, want)
	}
	if form == formTimeOfDay && s.last-s.first > halfDaySeconds {
		return 0, errors.New("the times of day are more than twelve hours apart, so some may belong to the next day; " +
			"write dates with them")
	}
	high, low := bits.Mul64(magnitude(t.whole), uint64(unit))
	if high > 0 || low > 1<<63-1-billion {
		return 0, errors.New("a time beyond the 292 years that nanoseconds can represent; correct it, or pass its unit")
	}
	at := int64(low)
	if t.whole < 0 {
		at = -at
	}
	return at + int64(t.nanos)*int64(unit)/billion, nil
}

func magnitude(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// unitOf returns the unit of t, a number that is written without a unit.
func (s *Scale) unitOf(t Time) Unit {
	switch {
	case s.numbersAreDates():
		return unixTimeUnit(t.whole)
	case s.inSeconds():
		return Second
	default:
		return Nanosecond
	}
}

// describeKind says what kind of time is written in the notation f, such as "a time of day" or "a date with a
// zone". The phrase appears in error messages. Two times can be compared only if they are of the same kind.
func (s *Scale) describeKind(f form) string {
	switch {
	case f == formZoned, f == formNumber && s.numbersAreDates():
		return "a date with a zone"
	case f == formLocal:
		return "a date without a zone"
	case f == formTimeOfDay:
		return "a time of day"
	default:
		return "a number without a date"
	}
}
