package loop

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file holds the life of a fault. Every change of a step's stage is made here.
//
//	                    due, and bound             confirmed by a probe
//	start --> waiting ----------------> injecting ----------------------> inForce
//	           |   ^                        | failed, or                   |   |
//	no targets,|   |                        | not confirmed      vanished  |   | expired
//	too late   |   | repeat                 +--------> unhealed <----------+   | (expiry.go)
//	           |   |                                    |   ^                  |
//	           |   |                                due |   | failed           |
//	           v   |        confirmed as healed         v   |                  |
//	          finished <------------------------------ healing <---------------+
//	                                                      | failed for too long
//	                                                      v
//	                                                  abandoned
//
// Each pass from injecting onwards is one [attempt]. Between injecting and finished, the fault may be affecting the
// cluster, whether or not it was confirmed. So its targets stay occupied, and it needs healing. An
// injection that timed out goes from healing straight back to waiting, for one retry. probes.go has the probes.
//
// Only the time in force counts as a test of the store. So a run is unknown if it tried a kind of fault that never came
// into force, unless it is a simulation of the profile mixed, which needs only some fault. It is also unknown if a fault
// vanished or was abandoned.
//
// A fault that others hide from the probes comes into force like any other, so that it heals on time. But it counts as a
// test only once a probe has seen it; see [Injector.Unseen].
//
// A fault that failed at any stage never counts as absent. The checks get its time from [Injector.Deviations]: its
// targets do not count as healthy, and a crash, a loss or a missed expectation that it may explain leaves the run unknown.
//
// A store that promises only crash-stop has one shortcut: its kills are never healed; see [lifecycle.leaveCrashed].

// stage says how far a step has got. The code compares stages, so the order of the constants matters.
type stage uint8

const (
	waiting   stage = iota // planned: it waits for its time, its events or its targets
	injecting              // the fault is being injected and confirmed
	inForce                // a probe has confirmed the fault
	healing                // the fault is being healed, and confirmed as healed
	unhealed               // needs healing: the injection or an earlier healing failed, or the fault vanished
	abandoned              // healing was abandoned, and the damage remains
	finished
)

const (
	// faultTimeout limits each injection or healing, with its confirmation. It applies only to runs in real time.
	faultTimeout = 20 * time.Second
	// swapTimeout replaces faultTimeout for a swap of addresses. Its nodes join the network one after another, and must
	// then become ready within that same attempt.
	swapTimeout = 90 * time.Second
	// Healing a fault can fail for a while, for example because a node cannot rejoin without a majority, or
	// starts slowly on a busy machine. So we retry every healRetryInterval, for up to healTimeout.
	healRetryInterval = time.Second
	healTimeout       = 2 * time.Minute
	// followInterval is how often a step that waits for another fault looks whether it may go on.
	followInterval = 10 * time.Millisecond
)

const never = time.Duration(math.MaxInt64)

// lifecycle takes steps through their stages, and records each attempt at a fault. It chooses no scenes, steers no
// clients and words no warnings.
type lifecycle struct {
	cluster       cluster.Cluster
	recorder      Recorder
	seed          uint64
	leader        func() history.NodeID
	service       *service
	probeInterval time.Duration // between the probes of each fault in force; 0 disables them

	guessLeader func(*step, nemesis.View) history.NodeID // stands in for leader if the store reports none
	onHeal      func(*step, time.Duration)               // called when a healing begins
	admit       func() bool                              // see Injector.SetAdmission; may be nil
	onFaults    func(nemesis.Schedule, time.Duration)    // see Injector.OnFaults; may be nil
	onProbe     func(Look) error                         // see Injector.Watch; may be nil
	onCrash     func()                                   // see Injector.SetCrashStop; may be nil

	steps   []*step // the unfinished steps, in the order in which they were started
	stopped bool    // no further faults are injected
	frozen  bool    // no further faults are injected or healed

	attempts   []*attempt      // all that was done to the cluster, in the order in which it began
	misses     []miss          // the parts of the plan that were not carried out
	triedKinds map[string]bool // the kinds of fault that have come due, even if they found no targets
	takeovers  takeoverRecord

	// faultEvents counts, by node, the starts and ends of the attempts that damage it. The run asks for this number
	// after every operation, which is too often to go through the attempts.
	faultEvents map[history.NodeID]int
}

// start takes on a step, which then waits for its trigger.
func (lc *lifecycle) start(s *step, now time.Duration) {
	s.awaitTrigger(now)
	lc.steps = append(lc.steps, s)
}

// advance starts every injection, healing and probe that is due. It returns when it should be called again.
func (lc *lifecycle) advance(now time.Duration) (time.Duration, error) {
	next := never
	for _, s := range lc.steps {
		lc.openWatchIfDue(s, now)
		lc.announceExpiry(s, now)

		var err error
		switch {
		case s.at > now:
		case s.stage == waiting:
			err = lc.begin(s, now)
		case lc.mustPostponeHealing(s, now):
			s.at = now + followInterval
		case lc.stopsForGood(s.attempt.fault):
			lc.leaveCrashed(s, now)
		default:
			err = lc.heal(s, now)
		}
		if err != nil {
			return 0, err
		}

		next = min(next, s.at, lc.probeIfDue(s, now), s.releaseIfDue(now))
	}

	lc.dropFinished()
	return next, nil
}

// begin handles a waiting step that is due. It chooses the fault's targets (see nemesis.Fault.Bind), and starts the
// injection. Without suitable targets, the step is tried again for a while, and then recorded as missed.
func (lc *lifecycle) begin(s *step, now time.Duration) error {
	switch {
	case s.isPastDeadline(now) && s.Scene == "":
		lc.recordPastDeadline(s)
		s.cancel()
		return nil
	case s.isPastDeadline(now) && len(lc.attempts) > 0: // without its first fault, the run would test nothing
		// The run is almost over. The step waits until it is withdrawn, so that no further scene begins.
		s.at, s.waitStart = never, never
		return nil
	case lc.anyStep(s.follows):
		s.at = now + followInterval
		return nil
	case lc.admit != nil && !lc.admit():
		s.cancel()
		return nil
	}

	lc.triedKinds[s.Fault.Kind()] = true
	bound, err := lc.bindStep(s, now)
	switch {
	case err == nil && lc.areLinksChanging(bound):
		s.at = now + followInterval
		return nil
	case err == nil:
		return lc.inject(s, bound, now)
	case lc.shouldRetryBind(s, err, now):
		s.at, s.bindErr = now+bindRetryInterval, err
		return nil
	}

	lc.recordBindFailure(s, err)
	lc.finishRepetition(s)
	return lc.recorder.Inject(s.id, s.Fault.Kind(), s.Fault.String(), s.Fault, err, now)
}

// inject begins an attempt: it starts to inject the step's bound fault, and then to confirm it by a probe.
func (lc *lifecycle) inject(s *step, bound nemesis.Fault, now time.Duration) error {
	a := newAttempt(s, bound, lc.leader(), now)
	lc.attempts = append(lc.attempts, a)
	s.attempt, s.bindErr = a, nil
	s.stage, s.at = injecting, never

	lc.limitTakeoverWait(s)
	lc.interruptRestarts(s)
	lc.countFaultEvent(s)
	lc.announceLinkChange(s)
	if err := lc.recorder.Begin(s.id, bound.Kind(), a.describe(bound), now); err != nil {
		return err
	}

	stacked := lc.stacked(s)
	lc.act("inject", s, injectAndConfirm(stacked), func(saw string, failure error) error {
		a.isUnseen = failure == nil && nemesis.IsHidden(stacked)
		return lc.finishInjection(s, saw, failure)
	})
	lc.notify(nemesis.OfStep(s.id, nemesis.Begins), now)
	return nil
}

// finishInjection handles the result of an injection and its confirmation. saw is the probe's observation.
func (lc *lifecycle) finishInjection(s *step, saw string, failure error) error {
	a := s.attempt
	s.closeWatch()
	if lc.stopsForGood(a.fault) {
		lc.onCrash()
	}

	failure = lc.noteAnswer(s, failure)
	if failure == nil {
		return lc.confirm(s, saw)
	}
	if !nemesis.MayBePartial(a.fault) {
		return lc.failInjection(s, nil, saw, failure)
	}

	// The injection may have stopped some of its targets. Finding them takes an action of its own, because the
	// injection may have used up its time.
	var part nemesis.Fault
	findPart := func(ctx context.Context, c cluster.Cluster) (string, error) {
		part = nemesis.Partial(ctx, c, a.fault, failure)
		return "", nil
	}
	lc.act("look at", s, findPart, func(string, error) error { return lc.failInjection(s, part, saw, failure) })
	return nil
}

// confirm puts the step's fault in force, and sets the time of its healing.
func (lc *lifecycle) confirm(s *step, saw string) error {
	a, now := s.attempt, lc.cluster.Now()
	if crash, ok := a.fault.(nemesis.Crash); ok {
		located, reached := crash.Located(lc.cluster)
		if !reached {
			lc.recordMiss(s, errNoSuchCall)
		}
		a.fault, a.missedPoint = located, !reached
	}

	if err := lc.recordActive(a, a.fault, now); err != nil {
		return err
	}
	if err := lc.reportProbe(s, nemesis.Active, saw, nil); err != nil {
		return err
	}

	s.stage = inForce
	a.injected = now
	a.probes = probeState{began: now, lastSeen: now}
	s.awaitExpiry(now)

	lc.expireReplaced(s, now)
	lc.reportFaults()
	lc.notify(nemesis.OfStep(s.id, nemesis.Holds), now)
	return nil
}

// failInjection handles a fault that could not be injected, or could not be confirmed. It makes the whole fault due for
// healing at once. part is the part that is known to have taken effect, or nil.
//
// If the first failure is a timeout, the step gets one retry after the healing, because the machine may only have been
// overloaded. Otherwise the user is warned that the step was missed, and the schedule goes on. Other steps see the
// events nemesis.Begins and nemesis.Over of such a fault, but none in between. Only a hunt gives up its scenes, if the
// nodes have bypassed the fault; see [Injector.Bypass].
func (lc *lifecycle) failInjection(s *step, part nemesis.Fault, saw string, failure error) error {
	a, now := s.attempt, lc.cluster.Now()
	a.injected, a.ended = now, now
	a.injectErr, a.part = failure, part

	if err := lc.recordFailedInjection(a); err != nil {
		return err
	}
	if err := lc.reportProbe(s, nemesis.Active, saw, failure); err != nil {
		return err
	}

	s.retry = s.injectErr == nil && errors.Is(failure, context.DeadlineExceeded)
	s.injectErr = failure
	if !s.retry {
		lc.recordPartialMiss(s, part, failure)
	}

	s.stage, s.at = unhealed, now
	return nil
}

// vanish handles a fault that the periodic probes no longer see. We do not know exactly when it disappeared, so it counts
// as applied only until the last probe that still saw it. We still heal it on schedule, in case part of it remains.
func (lc *lifecycle) vanish(s *step, failure error, now time.Duration) error {
	a := s.attempt
	a.ended, a.vanished = a.probes.lastSeen, probeFailure{now, failure}
	s.stage = unhealed
	return lc.recordHealing(a, a.fault, nil, now)
}

// heal starts to undo the step's fault, and then to confirm that it is gone.
func (lc *lifecycle) heal(s *step, now time.Duration) error {
	a := s.attempt
	if err := lc.endFault(a, now); err != nil {
		return err
	}

	if isFirstTry := a.healDeadline == 0; isFirstTry {
		a.healBegan = now
		lc.onHeal(s, now)
	}
	s.stage, s.at = healing, never
	a.interrupted = false

	lc.reportFaults()
	lc.announceLinkChange(s)
	restartsNodes := a.hasNodesToRestart()
	lc.act("heal", s, lc.healingAction(s), func(saw string, failure error) error {
		if restartsNodes && failure == nil {
			a.restarts.down = nil
		}
		return lc.finishHealing(s, saw, failure)
	})
	return nil
}

// endFault records that the attempt's fault is no longer certain to be in force. It does nothing if it is not in force.
func (lc *lifecycle) endFault(a *attempt, now time.Duration) error {
	if !a.isActive() {
		return nil
	}

	lc.noteIdleStall(a)
	a.ended = now
	lc.notify(nemesis.OfStep(a.step.id, nemesis.Ends), now)
	return lc.recordHealing(a, a.fault, nil, now)
}

// finishHealing handles the result of a healing and its confirmation.
func (lc *lifecycle) finishHealing(s *step, saw string, failure error) error {
	a, now := s.attempt, lc.cluster.Now()

	// A later fault has taken the nodes over, so this failure does not count; see start_up_faults.go.
	if failure != nil && a.interrupted {
		s.stage, s.at = unhealed, now
		a.healErr, a.healDeadline = nil, 0
		return nil
	}

	// A stall is not healed until the nodes that crashed under it are back; see stalled_restarts.go.
	if failure == nil && len(a.restarts.down) > 0 {
		s.stage, s.at = unhealed, now
		return nil
	}

	if err := lc.reportProbe(s, nemesis.Healed, saw, failure); err != nil {
		return err
	}
	if failure != nil {
		return lc.failHealing(s, failure, now)
	}

	// Even undoing a failed injection may have restarted nodes. Without a fault event, that would look unexplained.
	a.healed, a.healErr = now, nil
	lc.countFaultEvent(s)

	if s.retry && !lc.stopped {
		s.stage, s.retry = waiting, false
		s.waitStart, s.at = now, now
		return nil
	}

	if !s.isRoutine() { // or periodic maintenance would put off the next scene for ever
		lc.service.noteCalm(now)
	}
	lc.finishRepetition(s)
	lc.notify(nemesis.OfStep(s.id, nemesis.Over), now)
	lc.dropFinished()
	return nil
}

// failHealing retries a failed healing for a while, and then abandons it.
func (lc *lifecycle) failHealing(s *step, failure error, now time.Duration) error {
	a := s.attempt
	shouldRetry := lc.shouldRetryHealing(a, failure, now)
	a.healErr = failure
	if !errors.Is(failure, cluster.ErrExited) && !errors.Is(failure, cluster.ErrSilent) {
		a.runtimeFailedToHeal = true
	}

	if shouldRetry {
		a.healDeadline = cmp.Or(a.healDeadline, now+healTimeout)
		s.stage, s.at = unhealed, now+healRetryInterval
		return nil
	}

	s.stage = abandoned
	lc.service.noteCalm(a.healBegan)
	return lc.recordHealing(a, a.fault, failure, now)
}

// leaveCrashed takes the place of the healing of a fault that stops nodes for good. The step finishes, so that later
// steps can wait for its end, but its attempt stays in force until [Injector.EndCrashes].
func (lc *lifecycle) leaveCrashed(s *step, now time.Duration) {
	a := s.attempt
	a.healBegan = now
	lc.service.noteCalm(now)

	if s.stage != inForce { // the injection failed, or the fault vanished, so the targets may be in any state
		s.stage, s.at, s.retry = abandoned, never, false
		a.healErr = errNoRestart
		return
	}

	lc.onHeal(s, now)
	lc.countFaultEvent(s)

	// A second fault under the same number would overlap the first in the history.
	if s.RepeatsAfter(s.repetition + 1) {
		lc.recordBindFailure(s, errCrashRepeats)
	}
	s.finish()
	lc.notify(nemesis.OfStep(s.id, nemesis.Ends), now)
	lc.notify(nemesis.OfStep(s.id, nemesis.Over), now)
}

// finishRepetition finishes the step's current repetition, and schedules the next one, if any.
func (lc *lifecycle) finishRepetition(s *step) {
	if s.retry { // there was no time for the retry
		lc.recordMiss(s, s.injectErr)
	}
	s.finish()

	s.repetition++
	if s.RepeatsAfter(s.repetition) && !lc.stopped {
		s.stage = waiting
		s.awaitTrigger(lc.cluster.Now())
	}
}

// finish moves the step to its last stage.
func (s *step) finish() {
	s.stage = finished
	s.retry, s.injectErr = false, nil
	s.closeWatch()
}

// cancel finishes a waiting step, with all its remaining repetitions.
func (s *step) cancel() {
	s.finish()
	s.at = never
}

// withdraw cancels those of the given steps that are waiting.
func (lc *lifecycle) withdraw(steps []*step) {
	for _, s := range steps {
		if s.stage == waiting {
			s.cancel()
		}
	}
	lc.dropFinished()
}

// stop implements [Injector.Stop].
func (lc *lifecycle) stop() {
	lc.stopped = true
	for _, s := range lc.steps {
		lc.recordUnreached(s)
		switch s.stage {
		case injecting:
			s.For, s.Onset = 0, 0
		case inForce:
			s.at = 0
		case unhealed:
			s.at = min(s.at, lc.cluster.Now()+healRetryInterval) // one that has vanished need not wait for its time
		}
	}
	lc.withdraw(lc.steps)
}

// freeze implements [Injector.Freeze].
func (lc *lifecycle) freeze() {
	lc.frozen = true
	for _, s := range lc.steps {
		s.closeWatch()
	}
}

// end implements [Injector.End].
func (lc *lifecycle) end() error {
	lc.freeze()

	now := lc.cluster.Now()
	var failures []error
	for _, s := range lc.steps {
		switch s.stage {
		case injecting:
			failures = append(failures, lc.recordUnconfirmed(s.attempt, now))
		case inForce:
			failures = append(failures, lc.endFault(s.attempt, now))
		}
	}
	lc.steps = nil
	return errors.Join(failures...)
}

// dropFinished removes the finished steps.
func (lc *lifecycle) dropFinished() {
	lc.steps = slices.DeleteFunc(lc.steps, func(s *step) bool { return s.stage == finished })
}

func (lc *lifecycle) unfinishedSteps() []*step { return lc.steps }

func (lc *lifecycle) anyStep(is func(*step) bool) bool { return slices.ContainsFunc(lc.steps, is) }
