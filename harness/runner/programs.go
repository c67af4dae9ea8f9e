package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
)

// This file takes the user's workload program through the phases of a run, and records its checks and those of client
// programs. harness/verdict/programs.go judges that record.

const (
	// programPollInterval is the time between two looks at the programs' checks. They fall together with the updates of
	// the progress, so that they add no event to a simulation.
	programPollInterval = progressEvery
	// lastChecksMargin is how much longer than the store's time to recover the last checks may take. A program can thus
	// retry for all of that time, and still report that it was in vain.
	lastChecksMargin = 30 * time.Second
)

const phaseLastChecks = "last checks"

// programRunnerOf returns nil if the system has no programs of its user.
func programRunnerOf(sys cluster.System) cluster.ProgramRunner {
	runner, err := cluster.SystemAs[cluster.ProgramRunner](sys)
	if err != nil {
		return nil
	}
	if client, workload := runner.HasPrograms(); !client && !workload {
		return nil
	}
	return runner
}

// notePrograms sets t.WorkloadProgram.
func notePrograms(t *record.Record, sys cluster.System) error {
	if runner := programRunnerOf(sys); runner != nil {
		_, t.WorkloadProgram = runner.HasPrograms()
	}

	if t.HasOnlyProgram() && !t.WorkloadProgram {
		return errors.New("the store has no workload program")
	}
	return nil
}

// programWatcher is the task that keeps Outcome.ProgramOutcome up to date.
type programWatcher struct {
	run      *run
	runner   cluster.ProgramRunner   // nil if there are no programs
	workload cluster.WorkloadProgram // nil unless it is running
	hasBegun bool                    // the run has got as far as starting it
	next     time.Duration
}

func (w *programWatcher) Due(now time.Duration) (time.Duration, error) {
	if now < w.next {
		return w.next, nil
	}
	w.next = now + programPollInterval
	w.update()

	if r := w.run; r.test.HasOnlyProgram() && w.workload != nil {
		r.injector.AssumeService(now, r.poller.hasRecovered)
	}
	return w.next, nil
}

func (w *programWatcher) update() {
	outcome := &w.run.outcome.ProgramOutcome
	now := max(record.Duration(w.run.cluster.Now()), 1)

	// The exit comes first, so that the checks include the program's last ones.
	if w.workload != nil {
		exited, err := w.workload.Exited()
		if exited {
			w.workload, outcome.ExitedAt = nil, now
		}
		if err != nil {
			outcome.Problem = err.Error()
		}
	}

	outcome.ProgramChecks = w.runner.ProgramChecks()
	if outcome.Failure != nil && outcome.FailedAt == 0 {
		outcome.FailedAt = now
	}
}

// start starts the workload program, if there is one.
func (w *programWatcher) start() {
	t := w.run.test
	if !t.WorkloadProgram {
		return
	}

	w.hasBegun = true
	var err error
	w.workload, err = w.runner.StartWorkloadProgram(t.ClientNodes()[0], t.ProgramSeed)
	if err != nil {
		w.run.outcome.ProgramOutcome.Problem = fmt.Sprintf("the workload program did not start: %v", err)
	}
}

// hasFailed reports whether a program has reported a failed check.
func (w *programWatcher) hasFailed() bool { return w.run.outcome.ProgramOutcome.Failure != nil }

// isSpent reports whether further faults would be in vain, because the only client has ended or found a failure.
func (w *programWatcher) isSpent() bool {
	return w.run.test.HasOnlyProgram() && (w.workload == nil || w.hasFailed())
}

// stop tells the workload program to end its traffic.
func (w *programWatcher) stop() {
	if w.workload != nil {
		w.workload.Stop()
	}
}

// awaitLastChecks tells the workload program that the store has recovered, and waits for its exit or a failure.
func (w *programWatcher) awaitLastChecks(ctx context.Context) error {
	r := w.run
	isOver := func() bool { return w.workload == nil || w.hasFailed() }
	if isOver() {
		return nil
	}
	r.outcome.ProgramOutcome.FinalAt = record.Duration(r.cluster.Now())
	w.workload.Finish()

	limit := r.test.RecoveryTime() + lastChecksMargin
	deadline := r.cluster.Now() + limit
	err := r.drive(ctx, phaseLastChecks, deadline+record.DefaultRecoveryTime, func() bool { return isOver() || r.isOverdue(deadline) })
	if err == nil && !isOver() {
		r.outcome.ProgramOutcome.Problem = fmt.Sprintf(`the workload program did not exit within %v of the line "final" `+
			"on its standard input; see workload.log. If its last checks need longer, raise times.recover", limit)
	}
	return err
}

// close kills the workload program, and completes the record. It must come before the nodes are removed, or the program
// would take that for a failure of the store.
func (w *programWatcher) close() {
	if w.runner == nil {
		return
	}
	w.update()
	if w.workload != nil {
		w.workload.Kill()
		w.workload = nil
		w.update()
	}
}
