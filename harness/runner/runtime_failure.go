package runner

import (
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/internal/openfiles"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
)

// runtimeWatcher is a loop.Task that ends the run when its runtime fails, or Senkei runs out of files.
type runtimeWatcher struct {
	runtime      traits.FailureReporter // nil if it has no parts that can fail
	checkFiles   func() error
	countDropped func() int // see openfiles.WatchDropped
}

func newRuntimeWatcher(c cluster.Cluster) runtimeWatcher {
	runtime, _ := cluster.As[traits.FailureReporter](c)
	return runtimeWatcher{runtime, openfiles.Watch(), openfiles.WatchDropped()}
}

// failure returns the cause of such a failure, or nil. A lack of files comes first, because it breaks other parts.
func (w runtimeWatcher) failure() error {
	if err := w.checkFiles(); err != nil || w.runtime == nil {
		return err
	}
	return w.runtime.RuntimeFailure()
}

func (w runtimeWatcher) Due(now time.Duration) (time.Duration, error) {
	if w.failure() != nil {
		return 0, record.ErrRuntimeFailed
	}
	return now + record.InspectInterval, nil
}

// noteInterventions tells the user what Senkei did to the store apart from the faults.
func (r *run) noteInterventions() {
	if copier, err := cluster.As[traits.FolderCopier](r.cluster); err == nil {
		r.note(record.WarningNote, copier.CopiedFolders()...)
	}

	r.outcome.ClosedConnections = r.runtime.countDropped()
	if count := r.outcome.ClosedConnections; count > 0 {
		r.notef(record.WarningNote, "To save open files, Senkei closed %s that the store had left half-closed, unread or "+
			"unanswered.", textfmt.Count(count, "idle connection"))
	}
}

// recordRuntimeFailure sets Outcome.RuntimeFailure after the cluster's release. It takes the error with which the phases
// ended, and returns that of the run.
func (r *run) recordRuntimeFailure(phasesErr error) error {
	cause := r.runtime.failure()
	if cause == nil {
		return phasesErr
	}
	if errors.Is(phasesErr, record.ErrRuntimeFailed) {
		phasesErr = nil
	}

	// A broken runtime explains silence, but no wrong answer.
	if r.progress.violations > 0 {
		r.note(record.ProblemNote, "the run was ended because a part of Senkei failed")
		return phasesErr
	}

	r.outcome.RuntimeFailure = cause.Error()
	return errors.Join(phasesErr, fmt.Errorf("%w: %w", record.ErrRuntimeFailed, cause))
}
