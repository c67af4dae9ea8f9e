package record

import (
	"slices"
	"time"

	"senkei/checker/promise"
	"senkei/nemesis"
)

// IsCrash reports whether faults of the given kind are crashes, in a run in which the user has defined these kinds.
func IsCrash(kind string, defined []nemesis.Definition) bool {
	return promise.CrashFinder{Defined: crashesAmong(defined)}.IsCrash(kind)
}

// crashesAmong says for the name of each definition whether it is a crash. The first definition of a name decides.
func crashesAmong(defined []nemesis.Definition) map[string]bool {
	isCrash := map[string]bool{}
	for _, d := range slices.Backward(defined) {
		isCrash[d.Name] = d.Effect == nemesis.Crashes
	}
	return isCrash
}

// CrashFinder returns the rule by which the checks find the run's crashes.
func (t Record) CrashFinder() promise.CrashFinder {
	isUnrecordedCrash := func(d nemesis.Deviation) bool {
		isPartial := slices.ContainsFunc(t.PartialFaults, func(at time.Duration) bool { return d.From <= at && at <= d.To })
		return d.Cause == nemesis.FaultUnconfirmed && !isPartial && IsCrash(d.Kind, t.Defined)
	}
	return promise.CrashFinder{Defined: crashesAmong(t.Defined), Unconfirmed: slices.ContainsFunc(t.Deviations, isUnrecordedCrash)}
}
