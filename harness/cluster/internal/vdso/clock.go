package vdso

import (
	"math/bits"
	"time"
)

// Clock describes a process's skewed time as a function of the true time. The zero value shows the true time.
//
// Jump, Speed and Strobe return a modified copy, and affect no process. Pass the result to Set to install it.
type Clock struct{ wall, steady skew }

// Now is a reading of the machine's true clocks.
type Now struct {
	Wall   time.Duration // CLOCK_REALTIME: time since 1970
	Steady time.Duration // CLOCK_MONOTONIC: time since boot
}

// A skew describes how one clock, either the wall clock or the monotonic clock, differs from the true time. All
// fields except slope are in nanoseconds.
//
// The order of the fields must not change, because the assembly code that we copy into the target process
// (stub_linux_amd64.s) reads them by offset.
type skew struct {
	base   int64 // the true time from which drift is measured
	ahead  int64 // how far the clock is ahead of the true time at base
	slope  int64 // drift per unit of true time, in units of 2^-32
	period int64 // length of a strobe period; 0 means no strobe
	strobe int64 // extra offset that is added in every second period
}

// at returns the skewed time that corresponds to the given true time. The SKEW macro in the assembly stubs must compute
// the same result.
func (s skew) at(now int64) int64 {
	shown := now + s.ahead + drift(now-s.base, s.slope)
	if s.period > 0 && now/s.period%2 == 1 {
		shown += s.strobe
	}
	return shown
}

// drift returns elapsed × slope / 2^32, rounded down. It uses a 128-bit product to avoid overflow.
func drift(elapsed, slope int64) int64 {
	high, low := bits.Mul64(uint64(elapsed), uint64(slope))
	// Convert the unsigned product to a signed one.
	if elapsed < 0 {
		high -= uint64(slope)
	}
	if slope < 0 {
		high -= uint64(elapsed)
	}
	return int64(high<<32 | low>>32)
}

// withSlope returns a copy of s with a new drift rate. The displayed time does not jump: at the true time
// "now", the copy and s show the same time.
func (s skew) withSlope(now, slope int64) skew {
	return skew{
		base:   now,
		ahead:  s.ahead + drift(now-s.base, s.slope),
		slope:  slope,
		period: s.period,
		strobe: s.strobe,
	}
}

// Jump moves the wall clock forward by the given amount, or back if the amount is negative. The monotonic clock is
// unaffected.
func (c Clock) Jump(by time.Duration) Clock {
	c.wall.ahead += int64(by)
	return c
}

// installDelay is how long we expect it to take, at most, from computing a Clock to installing it with Set.
//
// The old clock keeps running during that delay. If the new clock is slower, it has fallen behind by the time it
// is installed, and the process would see time jump back. To avoid that, [Clock.Speed] gives a slower clock a head
// start that lasts for installDelay.
const installDelay = 5 * time.Millisecond

// Speed makes the wall clock and the monotonic clock run at the given percentage of the true speed, from 1 to
// 1000. "now" must be the current true time.
//
// A faster clock continues from the current reading. A slower clock gets a small head start. Without one, it would
// fall behind the old clock in the moments before it is installed, and time would jump back.
func (c Clock) Speed(now Now, percent int) Clock {
	slope := int64(percent-100) << 32 / 100
	if slope < c.steady.slope {
		now.Wall += installDelay
		now.Steady += installDelay
	}
	c.wall = c.wall.withSlope(int64(now.Wall), slope)
	c.steady = c.steady.withSlope(int64(now.Steady), slope)
	return c
}

// Strobe makes the wall clock flip back and forth. It shows its normal time for one period, is ahead by the
// given amount for the next period, and so on. A period of 0 ends the strobe.
func (c Clock) Strobe(by, period time.Duration) Clock {
	c.wall.period, c.wall.strobe = int64(period), int64(by)
	return c
}

// Reading compares the time that a process sees with the true time.
type Reading struct {
	Ahead   time.Duration // offset of the wall clock; negative if it is behind
	Percent int           // the clock's speed, as a percentage of the true speed
	Strobe  time.Duration // amplitude of the strobe; 0 if there is none
}

// Read reports how the clock differs from the true time, "now". If [Clock.Strobe] makes the clock jump back and
// forth, the size of the jump is reported separately (Reading.Strobe), and is not part of the clock's offset
// (Reading.Ahead).
func (c Clock) Read(now Now) Reading {
	still := c.wall
	still.period = 0
	r := Reading{
		Ahead:   time.Duration(still.at(int64(now.Wall))) - now.Wall,
		Percent: 100 + int((c.wall.slope*100+1<<31)>>32),
	}
	if c.wall.period > 0 {
		r.Strobe = time.Duration(c.wall.strobe)
	}
	return r
}
