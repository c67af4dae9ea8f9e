package job

import (
	"slices"
	"time"

	"senkei/harness"
	"senkei/nemesis"
)

// earlierProbeWait is how long release 7 and earlier waited for the packets that confirm a delay.
const earlierProbeWait = 4300 * time.Millisecond

// KeepsLongDelays reports whether the packets of a simulated run keep even a long delay when their link is healed. They
// did up to release 7, and the failure of such a run or scenario may need that. Only those lack Test.SeededTimers.
//
// The exception is a schedule with a delay that those releases could not confirm. They healed it at once, so it held no
// packets. Now it comes into force, and would block its links long after the healing.
func KeepsLongDelays(t harness.Test, faults nemesis.Schedule) bool {
	return !t.SeededTimers && !slices.ContainsFunc(faults, wasUnconfirmable)
}

// wasUnconfirmable reports whether a step delays all packets for longer than release 7 waited to confirm it.
func wasUnconfirmable(step nemesis.Step) bool {
	traffic := trafficOf(step.Fault)
	return time.Duration(traffic.Delay-traffic.Jitter) > earlierProbeWait
}

// trafficOf returns the delay, the jitter and the bandwidth of a fault. They are zero if it does not shape links.
func trafficOf(fault nemesis.Fault) nemesis.Traffic {
	switch f := fault.(type) {
	case nemesis.Traffic:
		return f
	case nemesis.Delay:
		return nemesis.Traffic{Delay: f.Delay, Jitter: f.Jitter}
	case nemesis.Bandwidth:
		return nemesis.Traffic{Kbps: f.Kbps}
	}
	return nemesis.Traffic{}
}
