package record

import (
	"time"

	"senkei/nemesis"
)

// This file tells the checks of the faults that may have been in force, although no probe confirmed them. Such a fault
// proves nothing, so it is neither in the history's faults nor in schedule.yaml. But the store is not blamed for a
// failure that it may explain.

// pendingKill stands for the worst that an uncertain fault may have done: a kill of its targets that is being injected all
// the time. The targets then count neither as healthy nor as certainly down.
type pendingKill struct {
	nemesis.Kill
	standsFor nemesis.Deviation
}

func (k pendingKill) String() string {
	if k.standsFor.Cause == nemesis.FaultUnhealed {
		return k.standsFor.Kind + " (perhaps not yet healed)"
	}
	return k.standsFor.Kind + " (not confirmed)"
}

func (k pendingKill) Bind(nemesis.View) (nemesis.Fault, error) { return k, nil }

// Damage implements [nemesis.Fault]. After a momentary fault, the checks no longer rely on the size of a majority.
func (k pendingKill) Damage() nemesis.Damage {
	return nemesis.Damage{Nodes: k.standsFor.Targets, Momentary: k.standsFor.AltersMembers}
}

// AsPendingKills returns a step with a [pendingKill] for each uncertain fault.
func AsPendingKills(deviations []nemesis.Deviation) (kills nemesis.Schedule) {
	for _, d := range deviations {
		if d.IsUncertain() {
			begun := max(d.From, time.Nanosecond) // 0 means unset
			kills = append(kills, nemesis.Step{Begun: begun, At: d.To, Fault: pendingKill{standsFor: d}})
		}
	}
	return kills
}
