package loop

import (
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// Recorder receives events in the order in which they happen. Times come from the cluster's clock. An error
// ends the run, because later events would not be recorded. *history.Recorder is a Recorder that writes a file.
type Recorder interface {
	Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error
	Complete(p history.Process, out history.Output, outcome history.Outcome, errText string,
		now time.Duration) (history.Op, error)
	// Begin records that the injection of a fault has started.
	Begin(id int, kind, text string, now time.Duration) error
	// Inject records that a fault has come into force. If failure is not nil, it records instead that the
	// injection failed. The argument value is the nemesis.Fault.
	Inject(id int, kind, text string, value any, failure error, now time.Duration) error
	// Heal records the end of a fault. After this time, the fault is not guaranteed to be in force.
	//
	// If failure is not nil, Heal records instead that the injector has given up on healing the fault.
	Heal(id int, kind, text string, value any, failure error, now time.Duration) error
	Leader(n history.NodeID, term uint64, now time.Duration) error
}

// detailRecorder is a Recorder that also keeps the kinds of errors and the targets of faults.
type detailRecorder interface {
	Classify(p history.Process, kind history.ErrorKind)
	Aim(targets []history.NodeID, links [][2]history.NodeID)
}

// errorRecorder is a Recorder that needs the error of an operation itself, before the completion is recorded.
type errorRecorder interface {
	NoteError(p history.Process, err error)
}

var _ detailRecorder = (*history.Recorder)(nil)

// recordActive records that f, the attempt's fault or a part of it, has come into force.
func (lc *lifecycle) recordActive(a *attempt, f nemesis.Fault, now time.Duration) error {
	if r, ok := lc.recorder.(detailRecorder); ok {
		r.Aim(targetsOf(f))
	}
	return lc.recorder.Inject(a.step.id, f.Kind(), a.describe(f), f, nil, now)
}

// recordHealing records the end of f, the attempt's fault or a part of it, or the failure to heal it.
func (lc *lifecycle) recordHealing(a *attempt, f nemesis.Fault, failure error, now time.Duration) error {
	return lc.recorder.Heal(a.step.id, f.Kind(), f.String(), f, failure, now)
}

// recordFailedInjection records that the attempt's injection failed. If a part took effect, that is recorded like any
// other fault instead, because the checks must know of every crash: it may excuse a loss of data.
func (lc *lifecycle) recordFailedInjection(a *attempt) error {
	if !a.isPartial() {
		return lc.recorder.Inject(a.step.id, a.fault.Kind(), a.fault.String(), a.fault, a.injectErr, a.injected)
	}

	if err := lc.recordActive(a, a.part, a.injected); err != nil {
		return err
	}
	return lc.recordHealing(a, a.part, nil, a.injected)
}

// recordUnconfirmed records an attempt whose injection was cancelled. It may have taken effect all the same, as a removal
// does that the leader has appended. The fault ends at once, so it is certain for no time at all.
func (lc *lifecycle) recordUnconfirmed(a *attempt, now time.Duration) error {
	if r, ok := lc.recorder.(detailRecorder); ok {
		r.Aim(targetsOf(a.fault))
	}
	if err := lc.recorder.Inject(a.step.id, a.fault.Kind(), a.describe(a.fault)+" (not confirmed)", a.fault, nil, now); err != nil {
		return err
	}
	return lc.recordHealing(a, a.fault, nil, now)
}

// describe returns the history's text for f, which is the attempt's fault or a part of it.
func (a *attempt) describe(f nemesis.Fault) string {
	if a.triggered == "" {
		return f.String()
	}
	return f.String() + ", " + a.triggered
}
