package vdso

import (
	"math/bits"
	"time"
)

// Clock is how wrong a process takes the time to be, as a function of the true one. The zero value
// is right. It goes on as long as nobody changes it.
type Clock struct{ wall, steady track }

// Now is the true time of both clocks that processes ask for.
type Now struct {
	Wall   time.Duration // since 1970; it can be set
	Steady time.Duration // since the machine started; it only advances
}

// track is one of the two clocks. All its fields are nanoseconds but slope. The stub knows their order.
type track struct {
	base   int64 // the true time at which it was ahead by ahead
	ahead  int64
	slope  int64 // by how much it gains on the true time, in parts of 2^32
	period int64 // every other period it is put ahead by strobe as well; 0 is never
	strobe int64
}

// at returns what the clock shows at a true time.
func (t track) at(now int64) int64 {
	shown := now + t.ahead + gained(now-t.base, t.slope)
	if t.period > 0 && now/t.period%2 == 1 {
		shown += t.strobe
	}
	return shown
}

// gained is passed × slope / 2^32, rounded down.
func gained(passed, slope int64) int64 {
	high, low := bits.Mul64(uint64(passed), uint64(slope))
	// From the unsigned product to the signed one.
	if passed < 0 {
		high -= uint64(slope)
	}
	if slope < 0 {
		high -= uint64(passed)
	}
	return int64(high<<32 | low>>32)
}

// restart lets a track go on from a true time with another slope, without a jump.
func (t track) restart(now, slope int64) track {
	return track{base: now, ahead: t.ahead + gained(now-t.base, t.slope), slope: slope, period: t.period, strobe: t.strobe}
}

// Jump puts the wall clock ahead or, negative, back.
func (c Clock) Jump(by time.Duration) Clock {
	c.wall.ahead += int64(by)
	return c
}

// settling is how long after it was decided a new speed may come into force. Until then a clock
// that has become slower must not go back.
const settling = 5 * time.Millisecond

// Speed sets the speed of both clocks from now on, as 1 to 1000 percent of the true speed.
func (c Clock) Speed(now Now, percent int) Clock {
	slope := int64(percent-100) << 32 / 100
	if slope < c.steady.slope {
		now.Wall += settling
		now.Steady += settling
	}
	c.wall, c.steady = c.wall.restart(int64(now.Wall), slope), c.steady.restart(int64(now.Steady), slope)
	return c
}

// Strobe puts the wall clock ahead by so much in every other period; without a period never.
func (c Clock) Strobe(by, period time.Duration) Clock {
	c.wall.period, c.wall.strobe = int64(period), int64(by)
	return c
}

// Reading compares the time that a process sees with the true time.
type Reading struct {
	Ahead   time.Duration // of the wall clock; negative is behind
	Percent int           // of the true speed
	Strobe  time.Duration // by how much it jumps to and fro
}

// Read returns what the clock shows. What it is ahead in every other period is not in Ahead.
func (c Clock) Read(now Now) Reading {
	still := c.wall
	still.period = 0
	r := Reading{Ahead: time.Duration(still.at(int64(now.Wall))) - now.Wall, Percent: 100 + int((c.wall.slope*100+1<<31)>>32)}
	if c.wall.period > 0 {
		r.Strobe = time.Duration(c.wall.strobe)
	}
	return r
}
