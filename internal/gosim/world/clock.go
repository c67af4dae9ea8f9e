//go:build linux && !portable

package world

import (
	"time"

	"senkei/harness/cluster"
	"senkei/internal/gosim/abi"
)

// clock maps the world's time to a host's. As on real nodes, the rate applies to the monotonic clock and the wall
// clock, and jumps and strobes only to the wall clock.
type clock struct {
	since, shown   time.Duration // at the time since, the monotonic clock was at abi.Boot + shown
	epoch          int64         // see abi.Port.Epoch
	percent        time.Duration
	jumped         time.Duration
	strobe, period time.Duration
}

// monotonic returns the monotonic clock's reading at the time t.
func (c clock) monotonic(t time.Duration) int64 {
	return abi.Boot + int64(c.shown+(t-c.since)*c.percent/100)
}

// when returns the first time at which the monotonic clock has reached a reading.
func (c clock) when(reading int64) time.Duration {
	ahead := time.Duration(reading-abi.Boot) - c.shown
	if ahead > never/200 { // more than a year
		return never
	}
	return c.since + (ahead*100+c.percent-1)/c.percent
}

// wall returns the wall clock minus the monotonic clock.
func (c clock) wall(t time.Duration) int64 {
	offset := c.jumped
	if c.period > 0 && t/c.period%2 == 1 {
		offset += c.strobe
	}
	return c.epoch - abi.Boot + int64(offset)
}

func (c clock) nextStrobe(t time.Duration) time.Duration {
	if c.period == 0 {
		return never
	}
	return (t/c.period + 1) * c.period
}

// JumpClock moves the wall clock forward, or back if by is negative.
func (h *Host) JumpClock(by time.Duration) { h.clock.jumped += by }

// SetClockRate sets the speed of the clocks, as a positive percentage of the true speed.
func (h *Host) SetClockRate(percent int) {
	now := max(h.now, h.world.Now())
	c := &h.clock
	c.since, c.shown, c.percent = now, time.Duration(c.monotonic(now)-abi.Boot), time.Duration(percent)
	for _, p := range h.world.processes {
		if p.host == h {
			p.now, p.timer = now, c.when(p.port.Next)
		}
	}
}

// StrobeClock puts the wall clock ahead by the given amount in every second period. A period of 0 ends that.
func (h *Host) StrobeClock(by, period time.Duration) {
	if period == 0 {
		by = 0
	}
	h.clock.strobe, h.clock.period = by, period
}

// ReadClock compares the host's clock with the world's.
func (h *Host) ReadClock() cluster.ClockReading {
	now, c := h.world.Now(), h.clock
	drift := time.Duration(c.monotonic(now)-abi.Boot) - now
	return cluster.ClockReading{Ahead: drift + c.jumped, Rate: int(c.percent), Strobe: c.strobe}
}
