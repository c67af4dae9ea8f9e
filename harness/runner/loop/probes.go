package loop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/base/errmark"
	"senkei/nemesis"
)

// This file implements the injector's probes. A probe inspects the cluster to see whether a fault is really
// in force, or really gone. The injector probes after each injection and each healing, and optionally at
// intervals in between.

// Look is the result of one probe, which inspects the cluster to see whether a fault is really in force, or
// really gone.
type Look struct {
	At    time.Duration // when the probe ended
	Step  int           // the step's number in the schedule, from 1
	Fault string
	Want  nemesis.FaultState
	Saw   string
	Err   error // set if the cluster was not in the wanted state, or if the probe itself failed
}

// Watch makes the injector probe each fault that is in force, at the given interval. The report callback
// receives the results of these periodic probes, and of the probes that confirm an injection or a healing. An
// interval of 0 disables only the periodic probes.
func (inj *Injector) Watch(every time.Duration, report func(Look) error) {
	inj.faults.probeInterval, inj.faults.onProbe = every, report
}

// isSimulator reports whether the cluster is the simulator of state machines. That is the one runtime without periodic
// probes, because nothing outside can disturb its faults.
func (lc *lifecycle) isSimulator() bool { return lc.probeInterval == 0 }

// probeState tracks the periodic probes of a fault in force.
type probeState struct {
	began       time.Duration // when the latest probe began
	lastSeen    time.Duration // when the fault was last confirmed
	isRunning   bool
	mismatches  int // how many probes in a row have found the fault gone
	linkChanges int // how often another fault on the same links began to be injected or healed

	hasLookedClearly bool // a periodic probe has run, or is running, while no other fault hid this one
}

// probeFailure is a periodic probe that failed. Its zero value stands for none.
type probeFailure struct {
	at  time.Duration
	err error
}

// An action injects, heals or probes a fault, and returns what the probe saw.
type action func(context.Context, cluster.Cluster) (saw string, err error)

// act runs "do" as a cluster action, concurrently with the client operations. When "do" has returned, the
// loop passes its results to done.
func (lc *lifecycle) act(what string, s *step, do action, done func(saw string, failure error) error) {
	timeout := faultTimeout
	restart, _ := s.attempt.fault.(nemesis.Restart)
	if s.stage == injecting && restart.Addresses == nemesis.SwapAddresses {
		timeout = swapTimeout
	}

	saw := ""
	lc.cluster.Act(&cluster.Action{
		Name: what + " " + s.attempt.fault.String(), Timeout: timeout,
		Do: func(ctx context.Context) (err error) {
			saw, err = do(ctx, lc.cluster)
			if err != nil && ctx.Err() != nil && !errors.Is(err, ctx.Err()) {
				err = fmt.Errorf("%w (%w)", err, ctx.Err())
			}
			return err
		},
		Done: func(failure error) error { return done(saw, failure) },
	})
}

// injectAndConfirm returns the action that injects f and confirms that it is in force.
func injectAndConfirm(f nemesis.Fault) action {
	return func(ctx context.Context, c cluster.Cluster) (string, error) {
		if err := f.Inject(ctx, c); err != nil {
			return "", err
		}
		return nemesis.Confirm(ctx, c, f, nemesis.Active)
	}
}

// healAndConfirm returns the action that heals f and confirms that it is gone. A momentary fault, which is over as soon
// as it has been injected, needs no confirmation.
func healAndConfirm(f nemesis.Fault) action {
	return func(ctx context.Context, c cluster.Cluster) (saw string, err error) {
		err = f.Heal(ctx, c)
		if err == nil && !f.Damage().Momentary {
			saw, err = nemesis.Confirm(ctx, c, f, nemesis.Healed)
		}
		if err != nil && exitExplains(ctx, c, f, err) {
			err = errmark.Mark(err, cluster.ErrExited)
		}
		return saw, err
	}
}

// probesMax is how many periodic probes in a row must fail before that counts.
const probesMax = 10

// lookAt returns the action that checks whether f is still in force. Unlike [nemesis.Confirm], it returns at the first
// mismatch, so that the fault is not healed while it is in doubt.
func lookAt(f nemesis.Fault) action {
	return func(ctx context.Context, c cluster.Cluster) (saw string, err error) {
		probed, ok := f.(nemesis.Probed)
		if !ok {
			return "", nil
		}

		for range probesMax {
			saw, err = probed.Probe(ctx, c, nemesis.Active)
			if err == nil {
				return saw, nil
			}
			if errors.Is(err, nemesis.ErrProbeMismatch) || ctx.Err() != nil {
				break
			}
		}
		return saw, fmt.Errorf("%s was not seen in force: %w", f, err)
	}
}

// A probe can fail without showing whether its fault is still in force. If that goes on for
// inconclusiveTimeout after the last confirmation, the fault counts as vanished (see Injector.Vanished).
const inconclusiveTimeout = time.Minute

// reportProbe passes the result of a probe to the callback that was given to Injector.Watch. saw describes
// what the probe observed. If that text is empty and there was no error, there is nothing to report, except that a
// healing is complete.
func (lc *lifecycle) reportProbe(s *step, want nemesis.FaultState, saw string, failure error) error {
	hasNews := saw != "" || failure != nil || want == nemesis.Healed
	if lc.onProbe == nil || !hasNews {
		return nil
	}
	return lc.onProbe(Look{
		At: lc.cluster.Now(), Step: s.id, Fault: s.attempt.fault.String(), Want: want, Saw: saw, Err: failure,
	})
}

// probeIfDue starts a periodic probe of the step's fault if one is due. It returns the time at which the next
// probe is due. The result is never if a probe is running, or if the fault needs no probes.
func (lc *lifecycle) probeIfDue(s *step, now time.Duration) time.Duration {
	if s.stage != inForce {
		return never
	}
	a := s.attempt
	if a.probes.isRunning || a.fault.Damage().Momentary {
		return never
	}
	if due := lc.nextProbe(s); due > now {
		return due
	}
	if lc.areLinksChanging(a.fault) {
		return now + followInterval
	}

	a.probes.isRunning, a.probes.began = true, now
	linkChanges, stacked := a.probes.linkChanges, lc.stacked(s)
	a.probes.hasLookedClearly = a.probes.hasLookedClearly || !nemesis.IsHidden(stacked)
	lc.act("look at", s, lookAt(stacked), func(saw string, failure error) error {
		a.probes.isRunning = false

		// The result means nothing if the healing began, or the links changed, while the probe was running.
		if a.healBegan != never || a.probes.linkChanges != linkChanges {
			a.probes.mismatches, a.probes.hasLookedClearly = 0, false
			return nil
		}
		if failure == nil && !nemesis.IsHidden(stacked) {
			a.isUnseen = false
		}

		// A probe can miss a fault by chance, so it is repeated at once. The healing waits for the answer.
		if errors.Is(failure, nemesis.ErrProbeMismatch) && a.probes.mismatches+1 < probesMax {
			a.probes.mismatches++
			return nil
		}
		a.probes.mismatches = 0
		return lc.finishProbe(s, saw, failure)
	})
	return never
}

// nextProbe returns when the fault of s, which is in force, is to be probed again.
func (lc *lifecycle) nextProbe(s *step) time.Duration {
	a := s.attempt
	switch {
	case a.probes.mismatches > 0, lc.hasComeIntoView(s):
		return 0
	case lc.isSimulator():
		return never
	}
	return a.probes.began + lc.probeInterval
}

// hasComeIntoView reports whether the fault of s can be seen for the first time. It may end before the next periodic probe.
func (lc *lifecycle) hasComeIntoView(s *step) bool {
	return s.attempt.isUnseen && !s.attempt.probes.hasLookedClearly && !nemesis.IsHidden(lc.stacked(s))
}

// finishProbe handles the result of a periodic probe, which checks that an injected fault is still in force.
func (lc *lifecycle) finishProbe(s *step, saw string, failure error) error {
	if err := lc.reportProbe(s, nemesis.Active, saw, failure); err != nil {
		return err
	}

	a, now := s.attempt, lc.cluster.Now()
	switch {
	case failure == nil:
		a.probes.lastSeen = a.probes.began
	case errors.Is(failure, nemesis.ErrProbeMismatch) || now >= a.probes.lastSeen+inconclusiveTimeout:
		return lc.vanish(s, failure, now)
	case a.unobserved.err == nil && !lc.othersMayDisturbProbe(s):
		a.unobserved = probeFailure{a.probes.began, failure} // the fault may still be in force
	}
	return nil
}

// othersMayDisturbProbe reports whether another fault has damaged a node since the fault of s was last seen. A probe may
// well fail then.
func (lc *lifecycle) othersMayDisturbProbe(s *step) bool {
	return lc.othersDamageNodes(s) || slices.ContainsFunc(lc.attempts, func(other *attempt) bool {
		wasHealedSince := other.healBegan != never && other.healBegan >= s.attempt.probes.lastSeen
		return wasHealedSince && len(other.fault.Damage().Nodes) > 0
	})
}
