package runsetup

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/run/experiment"
	"senkei/internal/run/usage"
)

// This file finds out whether a store fails only because its nodes were given different lists of peers.
//
// Network faults on local processes need proxies, so a node that listens on its own entry has another list than its
// peers. That breaks a correct store that hashes the addresses. The lists are to blame if the store, without any fault,
// soon fails with different lists, and passes a much longer control run with one list.

const (
	// A bug that strikes at a steady rate shows within differentListsTime, and then not within oneListTime, in at most
	// one of 15 trials.
	differentListsTime = 3 * time.Second
	oneListTime        = 5 * differentListsTime

	// controlOpsPerKey makes a short run use many keys, because different lists agree on the place of some.
	controlOpsPerKey = 30

	// The limits of each check of a trial.
	trialCheckTime   = 10 * time.Second
	trialMemoryBytes = 256 << 20
)

// controlCache holds the verdicts of a runner's control runs, so that a search does not repeat them for each try.
type controlCache struct {
	mu       sync.Mutex // held during a control run
	verdicts map[string]checker.Status
}

// tryPeerLists sets [record.Outcome.PeerListTrial] in the files of run, if it has a violation that different lists of peers
// may explain. It must precede the verdict.
func (l *LiveRunner) tryPeerLists(ctx context.Context, run *experiment.Run) error {
	t, err := run.Dir.ReadTest()
	if err != nil || !t.PeerListsDiffer || ctx.Err() != nil {
		return nil // the run's own check reports an error
	}
	checks := checkBriefly(ctx, run.Dir, t.Workload)
	if !verdict.MayStemFromPeerLists(checks) {
		return nil
	}

	// If the run failed early and before its faults, it has shown what the first control would. That does not hold for a
	// replay, whose recorded operations may provoke a bug that a control hardly meets.
	calm := differentListsTime
	for _, step := range run.Spec.Faults {
		calm = min(calm, step.At)
	}
	isEarly := func(op history.Op) bool { return op.End < time.Duration(t.StartUp)+calm }
	failedEarly := !t.Verbatim && verdict.HasCulprit(checks, isEarly)

	trial := l.comparePeerLists(ctx, run.Spec, failedEarly)
	return run.EditTest(func(t *record.Record) { t.PeerListTrial = trial })
}

// comparePeerLists makes the control runs for a failed run of spec.
func (l *LiveRunner) comparePeerLists(ctx context.Context, spec experiment.Spec, failedEarly bool) record.PeerListTrial {
	spec = experiment.Spec{Test: spec.Test, Disks: spec.Disks}
	spec.Test.Verbatim = false
	spec.Test.FailFast, spec.Test.Discard = true, true

	if !failedEarly {
		spec.Test.OpsPerKey = min(spec.Test.OpsPerKey, controlOpsPerKey)
		different := spec.Plain(differentListsTime, nil)
		different.Proxies = true

		switch l.control(ctx, different, "as they were") {
		case checker.Valid:
			return record.PeerListsCleared
		case checker.Unknown:
			return record.PeerListsUntried
		}
	}

	switch l.control(ctx, spec.Plain(oneListTime, nil), "with one list") {
	case checker.Valid:
		return record.PeerListsBlamed
	case checker.Invalid:
		return record.PeerListsCleared
	default:
		return record.PeerListsUntried
	}
}

// control returns the verdict on a run of spec, or that on an earlier run of the same store and workload. It keeps no
// files. A run that cannot be made is unknown. how describes the nodes' lists to the user.
func (l *LiveRunner) control(ctx context.Context, spec experiment.Spec, how string) checker.Status {
	l.controls.mu.Lock()
	defer l.controls.mu.Unlock()

	t := spec.Test
	key := fmt.Sprint(spec.Proxies, t.Workload, t.Nodes, t.Set, t.OpsPerKey)
	if status, ok := l.controls.verdicts[key]; ok {
		return status
	}

	if l.Progress != nil {
		l.Progress(fmt.Sprintf("The nodes had different lists of peers. Trying them %s, without faults, for up to %v.",
			how, time.Duration(t.Time)))
	}
	store, err := os.MkdirTemp("", "senkei-control-")
	if err != nil {
		return checker.Unknown
	}
	defer os.RemoveAll(store)

	run, err := experiment.Options{ResultsDir: store, Version: l.Version}.NewRunInResults(spec)
	if err != nil || l.Record(ctx, run.Spec, run.Dir, experiment.NopObserver{}) != nil || ctx.Err() != nil {
		return checker.Unknown
	}

	if l.controls.verdicts == nil {
		l.controls.verdicts = map[string]checker.Status{}
	}
	l.controls.verdicts[key] = checkBriefly(ctx, run.Dir, t.Workload).Status
	return l.controls.verdicts[key]
}

// checkBriefly returns the verdict on the run in dir, and writes no report. The verdict is unknown if the check fails.
func checkBriefly(ctx context.Context, dir harness.Dir, workload string) checker.Verdict {
	w, err := usage.FindWorkload(workload)
	if err != nil {
		return checker.Verdict{}
	}

	ctx, cancel := parallel.WithTimeLimit(ctx, trialCheckTime)
	defer cancel()
	result, _ := verdict.Judge(ctx, dir, w, verdict.Options{
		Properties: harness.RunProperties(), Limits: checker.Limits{MemoryBytes: trialMemoryBytes}, VerdictOnly: true,
	})
	return result.Checks
}
