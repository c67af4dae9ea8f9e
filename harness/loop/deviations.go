package loop

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// slownessMax is how long an injection or a healing may take before it counts as a deviation. The expectations allow a
// store as much for its own reaction.
const slownessMax = 2 * time.Second

// Deviations returns the periods in which the faults were not as scheduled. Together with [Injector.Applied], they cover
// all the time in which a fault may have been in force.
func (inj *Injector) Deviations() (all []nemesis.Deviation) {
	now := inj.cluster.Now()
	for _, a := range inj.faults.attempts {
		if a.step.isRoutine() { // it excuses nothing, whenever it comes
			continue
		}
		d := nemesis.Deviation{Step: a.step.id, Kind: a.fault.Kind(), To: min(a.healed, now)}

		if a.isConfirmed() && (a.isRetry || a.isSlow(a.begun, a.injected)) {
			d.Cause, d.From = nemesis.FaultLate, a.begun
			all = append(all, d)
		}

		if d.From = a.unconfirmedSince(now); d.From != never {
			damage := a.fault.Damage()
			d.Cause = nemesis.FaultUnconfirmed
			d.Targets, _ = targetsOf(a.fault)
			d.Unsurvivable = !nemesis.Survivable(a.fault)
			d.AltersReplicas = len(damage.Lost) > 0 || slices.Contains(a.fault.Needs(), cluster.CanUpgrade)
			d.AltersMembers = len(damage.Removed) > 0 || damage.Momentary
			all = append(all, d)
		}
	}

	for _, m := range inj.faults.misses {
		if !m.step.isRoutine() {
			all = append(all, nemesis.Deviation{
				Cause: nemesis.FaultSkipped, Step: m.step.id, Kind: m.fault.Kind(), From: m.period.From, To: m.period.To,
			})
		}
	}
	return all
}

// unconfirmedSince returns the time from which nobody knew whether the attempt's fault was in force, until it was
// confirmed as healed. It returns never if the attempt took its usual course.
func (a *attempt) unconfirmedSince(now time.Duration) time.Duration {
	switch {
	case !a.isConfirmed():
		return a.begun
	case a.vanished.err != nil, a.runtimeFailedToHeal, a.isSlow(a.ended, min(a.healed, now)):
		return a.ended
	default:
		return never
	}
}

// isSlow reports whether Senkei took too long for an injection or a healing between the given times. The time that nodes
// take to stop, start or answer is the store's own, and so is no excuse.
func (a *attempt) isSlow(from, to time.Duration) bool {
	damage := a.fault.Damage()
	waitsForNodes := len(damage.Nodes) > 0 && !leavesProcessesAlive(a.fault)
	if waitsForNodes || damage.Momentary {
		return false
	}
	return to-from > slownessMax
}
