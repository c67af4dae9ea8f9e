package replica

import "time"

// This file holds the timing that senkei-node ships with. The simulator takes it from here too.

// The defaults of senkei-node's flags. Config.WithDefaults does not apply them.
const (
	DefaultElectionTimeout   = 250 * time.Millisecond
	DefaultHeartbeatInterval = 50 * time.Millisecond
	DefaultRequestTimeout    = time.Second
	DefaultClockDrift        = 0.1
)

// SafeLease returns a value for Config.Lease, given the fraction by which one clock may run faster than another.
//
// After a follower hears from the leader, it helps to elect no other for an election timeout. The lease must end
// before then, even if the follower's clock runs fast (thesis §6.4.1).
func SafeLease(electionTimeout time.Duration, clockDrift float64) time.Duration {
	const roundingMargin = time.Millisecond
	return time.Duration(float64(electionTimeout)/(1+clockDrift)) - roundingMargin
}

// TickInterval returns how often a driver should supply a [Tick], so that heartbeats are on time.
func TickInterval(heartbeatInterval time.Duration) time.Duration {
	return min(max(heartbeatInterval/4, time.Millisecond), 50*time.Millisecond)
}
