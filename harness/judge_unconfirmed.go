package harness

import (
	"slices"
	"time"

	"senkei/internal/harness/promise"
	"senkei/nemesis"
)

// This file tells the checks of the faults that may have been in force, although no probe confirmed them. Such a fault
// proves nothing, so it is neither in the history's faults nor in schedule.yaml. But it excuses whatever a confirmed one
// would.

// unconfirmed returns those of the deviations in which a fault may or may not have been in force.
func unconfirmed(all []nemesis.Deviation) []nemesis.Deviation {
	return slices.DeleteFunc(slices.Clone(all), func(d nemesis.Deviation) bool { return d.Cause != nemesis.FaultUnconfirmed })
}

// asPendingKills returns a step for each fault that stands for the worst that it may have done: a kill of its targets
// that is being injected all the time. The targets then count neither as healthy nor as certainly down.
func asPendingKills(faults []nemesis.Deviation) (kills nemesis.Schedule) {
	for _, d := range faults {
		kill := pendingKill{nemesis.Kill{Targets: nemesis.Targets{Names: d.Targets}}, d.Kind}
		kills = append(kills, nemesis.Step{Begun: max(d.From, time.Nanosecond), At: d.To, Fault: kill}) // 0 means unset
	}
	return kills
}

// pendingKill is a kill that stands for an unconfirmed fault, and is described as that fault.
type pendingKill struct {
	nemesis.Kill
	standsFor string // a kind of fault
}

func (k pendingKill) String() string { return k.standsFor + " (not confirmed)" }

// unconfirmedCrashes returns those of the deviations in which nodes may have crashed.
func (t Test) unconfirmedCrashes(all []nemesis.Deviation) []nemesis.Deviation {
	return slices.DeleteFunc(unconfirmed(all), func(d nemesis.Deviation) bool { return !promise.IsCrash(d.Kind, t.Defined) })
}

// crashFinder returns the rule by which the checks find the run's crashes.
func (t Test) crashFinder() promise.CrashFinder {
	return promise.CrashFinder{Defined: t.Defined, Unconfirmed: len(t.unconfirmedCrashes(t.Deviations)) > 0}
}

// settleTime returns how long replicas that may lag get to agree after the main phase. The time for which a fault may
// have outlasted that phase is added to the store's own.
func (t Test) settleTime() time.Duration {
	var overrun time.Duration
	for _, d := range unconfirmed(t.Deviations) {
		overrun = max(overrun, d.To-time.Duration(t.Time))
	}
	return t.RecoveryTime() + overrun
}
