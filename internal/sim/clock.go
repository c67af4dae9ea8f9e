package sim

import "time"

// clock is a server's local clock. It runs at its own rate and can jump. By contrast, "true time" means the
// simulation's virtual time (World.Now), which no fault affects.
type clock struct {
	rate    int           // parts per million of true speed, at least 1
	setAt   time.Duration // true time at which the clock was last set
	reading time.Duration // the clock's reading at that time
	// A strobing clock is normal for one period, ahead by strobe for the next, and so on. A zero period
	// means no strobing.
	period, strobe time.Duration
}

const trueRate = 1_000_000

// at returns the clock's reading when the true time is "now". That time must not be earlier than c.setAt.
func (c *clock) at(now time.Duration) time.Duration {
	passed := now - c.setAt
	// Compute passed*c.rate/trueRate in two parts. The plain product would overflow after a few hours.
	whole, rest := passed/trueRate, passed%trueRate
	shown := c.reading + whole*time.Duration(c.rate) + rest*time.Duration(c.rate)/trueRate
	if c.period > 0 && now/c.period%2 == 1 {
		shown += c.strobe
	}
	return shown
}

// trueDuration converts d from this clock's time to true time. On a clock that runs twice as fast, 10 s
// becomes 5 s.
func (c *clock) trueDuration(d time.Duration) time.Duration {
	return d * 1000 / time.Duration(max(c.rate/1000, 1))
}

// set changes the clock's rate, and adds jump to its reading. The jump may be negative.
func (c *clock) set(now time.Duration, rate int, jump time.Duration) {
	period := c.period
	c.period = 0
	c.reading = c.at(now) + jump
	c.setAt, c.rate = now, rate
	c.period = period
}
