package record

import (
	"cmp"
	"fmt"
	"time"

	"senkei/harness/record/polling"
	"senkei/nemesis"
)

// DefaultRecoveryTime is the default of [Test.RecoveryTime]. A healthy store needs about a second to follow one leader after
// the faults, but much longer on a busy machine.
const DefaultRecoveryTime = time.Minute

// InspectInterval is the interval between inspections of the nodes, and between probes of active faults.
const InspectInterval = time.Second

// StallTime is how long requests or polls may fail after the faults, before Senkei suspects its own clients.
const StallTime = 2 * time.Second

// EndsWithScenes reports whether the main phase ends once every scene has been played; see [Test.TimeMin].
func (t Test) EndsWithScenes() bool {
	return 0 < t.TimeMin && t.TimeMin < t.Time && t.Profile == nemesis.DefaultMix
}

// DescribeLength returns the planned length of the main phase, such as "20s" or "1m0s to 3m0s".
func (t Test) DescribeLength() string {
	if t.EndsWithScenes() {
		return fmt.Sprintf("%v to %v", time.Duration(t.TimeMin), time.Duration(t.Time))
	}
	return time.Duration(t.Time).String()
}

// RecoveryTime returns how long the store may take to serve once no fault is in force.
func (t Test) RecoveryTime() time.Duration {
	return cmp.Or(time.Duration(t.Recover), DefaultRecoveryTime)
}

// SettleTime returns how long replicas that may lag get to agree after the main phase. The time for which a fault may
// have outlasted that phase is added to the store's own.
func (t Record) SettleTime() time.Duration {
	var overrun time.Duration
	for _, kill := range AsPendingKills(t.Deviations) {
		overrun = max(overrun, kill.At-time.Duration(t.Time))
	}
	return t.RecoveryTime() + overrun
}

// PollTimeoutAfterHealing returns how long a poll may take that begins so long after the faults were healed. Faults need
// fresh answers. After them, a verdict rests on the answers, so a node gets as long as clients give it.
func (t Test) PollTimeoutAfterHealing(since time.Duration) time.Duration {
	if !t.MustRecover() || since < StallTime {
		return polling.Timeout
	}
	return max(polling.Timeout, time.Duration(t.OpTimeout))
}

// surgeRate is the number of operations per second at the start of a nemesis.Burst on virtual time.
const surgeRate = 1000

// Surge returns the factor by which a burst raises Test.Rate. A real store is never given more than the user asked for.
func (t Test) Surge() float64 {
	if !t.Traits().SimulatesPrograms() || t.Rate == 0 {
		return 1
	}
	return max(1, surgeRate/t.Rate)
}
