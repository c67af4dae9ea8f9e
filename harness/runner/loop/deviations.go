package loop

import (
	"errors"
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

		if a.isConfirmed() && a.isLate(all) {
			d.Cause, d.From = nemesis.FaultLate, a.begun
			all = append(all, d)
		}

		switch {
		case !a.isConfirmed():
			damage := a.fault.Damage()
			d.Cause, d.From = nemesis.FaultUnconfirmed, a.begun
			d.Unsurvivable = !nemesis.Survivable(a.fault)
			d.AltersReplicas = len(damage.Lost) > 0 || slices.Contains(a.fault.Needs(), cluster.CanUpgrade)
			d.AltersMembers = len(damage.Removed) > 0 || damage.Momentary
		case a.vanished.err != nil, a.runtimeFailedToHeal, a.wasSlowToHeal(now):
			d.Cause, d.From = nemesis.FaultUnhealed, a.ended
		default:
			continue
		}
		d.Targets, _ = targetsOf(a.fault)
		all = append(all, d)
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

// isLate reports whether a confirmed fault came behind its schedule through no fault of the store. It may have been held
// up by one of the earlier deviations.
func (a *attempt) isLate(earlier []nemesis.Deviation) bool {
	if a.isRetry || a.wasSlowToInject() {
		return true
	}

	return slices.ContainsFunc(earlier, func(d nemesis.Deviation) bool {
		if len(a.step.After) > 0 {
			return slices.ContainsFunc(a.step.After, func(e nemesis.Event) bool { return e.Step() == d.Step })
		}
		return d.To > a.planned && a.begun-a.planned > slownessMax
	})
}

func (a *attempt) wasSlowToInject() bool {
	isSlow := a.injected-a.begun > slownessMax
	switch a.fault.(type) {
	case nemesis.Kill, nemesis.Power, nemesis.Memory: // only their healing waits for the nodes
		return isSlow
	default:
		return isSlow && !waitsForNodes(a.fault)
	}
}

func (a *attempt) wasSlowToHeal(now time.Duration) bool {
	// A removed member counts towards no majority until it votes again, which other faults can hold up.
	_, isRemoval := a.fault.(nemesis.Member)
	if waitsForNodes(a.fault) && !isRemoval || errors.Is(a.healErr, cluster.ErrExited) {
		return false
	}
	return min(a.healed, now)-a.ended > slownessMax
}

// waitsForNodes reports whether f needs nodes to stop, start or answer. The time for that is the store's own, and so is
// no exemption.
func waitsForNodes(f nemesis.Fault) bool {
	stopsNodes := len(f.Damage().Nodes) > 0 && !leavesProcessesAlive(f)
	return stopsNodes || f.Damage().Momentary
}
