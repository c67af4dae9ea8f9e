package verdict

import (
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/nodedata"
	"senkei/history"
	"senkei/nemesis"
)

// lastingKinds returns the kinds of fault whose targets never came back.
func lastingKinds(t record.Record) (kinds []string) {
	if t.Crash != record.CrashStop {
		return nil
	}
	for _, k := range nemesis.Kinds().With(t.Defined...) {
		if k.StopsForGood() {
			kinds = append(kinds, k.Name())
		}
	}
	return kinds
}

// crashStopHint returns a note that suggests the promise crash-stop, or nothing. It is for a violation that may come from
// the restart of a node that has kept nothing on its disk.
func (rc *runChecker) crashStopHint(v checker.Verdict, faults []history.FaultInterval) []string {
	t := rc.test
	if v.Status != checker.Invalid || t.Crash == record.CrashStop || !t.Described {
		return nil
	}

	restart := slices.IndexFunc(faults, func(f history.FaultInterval) bool { return record.IsCrash(f.Kind, t.Defined) })
	if restart < 0 || isViolatedWithoutFaults(v, faults[restart:]) {
		return nil
	}

	// Senkei sees no data folder of a cluster that it did not start.
	wroteNothing := len(t.DisksUnused) > 0 || !t.Traits().External && !nodedata.HasFiles(string(rc.dir), t.GivenFiles)
	if t.Crash != record.KeepsNothing && !wroteNothing {
		return nil
	}
	return []string{"A node was restarted with no data on its disk. If the store has no way to take such a node back, " +
		"describe it with promise: {crash: crash-stop}. Senkei then kills only a minority, and restarts no node."}
}
