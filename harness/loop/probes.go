package loop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"senkei/harness/cluster"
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
	Want  nemesis.Wanted
	Saw   string
	Err   error // set if the cluster was not in the wanted state, or if the probe itself failed
}

// Watch makes the injector probe each fault that is in force, at the given interval. The report callback
// receives the results of these periodic probes, and of the probes that confirm an injection or a healing. An
// interval of 0 disables only the periodic probes.
func (inj *Injector) Watch(every time.Duration, report func(Look) error) {
	inj.probeInterval, inj.onProbe = every, report
}

// An action injects, heals or probes a fault, and returns what the probe saw.
type action func(context.Context, cluster.Cluster) (saw string, err error)

// act runs "do" as a cluster action, concurrently with the client operations. When "do" has returned, the
// loop passes its results to done.
func (inj *Injector) act(what string, s *step, do action, done func(saw string, failure error) error) {
	timeout := faultTimeout
	if restart, ok := s.fault.(nemesis.Restart); ok && restart.Addresses == nemesis.SwapAddresses && s.stage == injecting {
		timeout = swapTimeout
	}

	saw := ""
	inj.cluster.Act(&cluster.Action{
		Name: what + " " + s.fault.String(), Timeout: timeout,
		Do: func(ctx context.Context) (err error) {
			saw, err = do(ctx, inj.cluster)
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
		return nemesis.Confirm(ctx, c, f, nemesis.InForce)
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
			err = fmt.Errorf("%w%.0w", err, cluster.ErrExited)
		}
		return saw, err
	}
}

// A probe can fail without showing whether its fault is still in force. If that goes on for
// inconclusiveTimeout after the last confirmation, the fault counts as vanished (see Injector.Vanished).
const inconclusiveTimeout = time.Minute

// reportProbe passes the result of a probe to the callback that was given to Injector.Watch. saw describes
// what the probe observed. If that text is empty and there was no error, there is nothing to report, except that a
// healing is complete.
func (inj *Injector) reportProbe(s *step, want nemesis.Wanted, saw string, failure error) error {
	if bypass, ok := errors.AsType[*nemesis.BypassError](failure); ok && s.Scene != "" {
		inj.scenes.bypass = bypass.Error()
	}

	sawNothing := saw == "" && failure == nil
	if inj.onProbe == nil || sawNothing && want != nemesis.Healed {
		return nil
	}
	return inj.onProbe(Look{
		At: inj.cluster.Now(), Step: s.id, Fault: s.fault.String(), Want: want, Saw: saw, Err: failure,
	})
}

// probeIfDue starts a periodic probe of the step's fault if one is due. It returns the time at which the next
// probe is due. The result is never if a probe is running, or if the fault needs no probes.
func (inj *Injector) probeIfDue(s *step, now time.Duration) time.Duration {
	if inj.probeInterval == 0 || s.probing {
		return never
	}
	if s.stage != inForce || s.fault.Damage().Momentary {
		return never
	}
	if due := s.probedAt + inj.probeInterval; due > now {
		return due
	}
	if inj.isReshaping(s.fault) {
		return now + followInterval
	}
	s.probing, s.probedAt = true, now
	fault, turn, reshapings := inj.stacked(s), s.repetition, s.reshapings
	look := func(ctx context.Context, c cluster.Cluster) (string, error) {
		return nemesis.Confirm(ctx, c, fault, nemesis.InForce)
	}
	inj.act("look at", s, look, func(saw string, failure error) error {
		if s.repetition != turn {
			return nil // the probe belongs to an earlier repetition, perhaps on other nodes
		}
		if s.reshapings != reshapings {
			s.probing = false
			return nil // the links changed under the probe
		}
		return inj.finishProbe(s, now, saw, failure)
	})
	return never
}

// finishProbe handles the result of a periodic probe, which checks that an injected fault is still in force.
// "at" is when the probe began.
func (inj *Injector) finishProbe(s *step, at time.Duration, saw string, failure error) error {
	s.probing = false
	if s.stage != inForce { // healing has begun, and may have affected the probe
		return nil
	}
	if err := inj.reportProbe(s, nemesis.InForce, saw, failure); err != nil {
		return err
	}
	now := inj.cluster.Now()
	if failure == nil {
		s.confirmedAt = at
		return nil
	}
	if !errors.Is(failure, nemesis.ErrProbeMismatch) && now < s.confirmedAt+inconclusiveTimeout {
		inj.recordUnobserved(s, at, failure)
		return nil // inconclusive: the fault may still be in force
	}
	// The fault has vanished by itself. We do not know exactly when, so it counts as applied only until the
	// last probe that still saw it. We still heal it on schedule, in case part of it remains.
	inj.vanished = append(inj.vanished,
		fmt.Sprintf("step %d: %v. Nobody healed it: it was seen last at %v, and no more at %v",
			s.writtenNumber(), failure, s.confirmedAt.Round(time.Millisecond), now.Round(time.Millisecond)))
	inj.applied = append(inj.applied, s.inForceUntil(s.confirmedAt))
	s.stage = unhealed
	return inj.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, nil, now)
}

// recordUnobserved notes the step's first periodic probe that could not observe its fault. The probe began at the given
// time. A probe may well fail while another fault hits the nodes, so that is not noted.
func (inj *Injector) recordUnobserved(s *step, began time.Duration, failure error) {
	hitsNodes := func(other *step) bool { return other != s && other.fault != nil && len(other.fault.Damage().Nodes) > 0 }
	if s.unobserved || inj.anyStep(hitsNodes) || inj.recoveryBegan >= s.confirmedAt {
		return
	}
	s.unobserved = true
	inj.unobserved = append(inj.unobserved, fmt.Sprintf("Step %d may not have held throughout: at %v, %v",
		s.writtenNumber(), began.Round(time.Millisecond), failure))
}

// Unobserved describes the faults that a probe failed to observe while they should have been in force.
func (inj *Injector) Unobserved() []string { return inj.unobserved }

// Vanished describes the faults that disappeared before they were healed.
func (inj *Injector) Vanished() []string { return inj.vanished }

// Missed describes the steps whose faults could not be injected, with the reasons.
func (inj *Injector) Missed() []string { return inj.missed }

// Fired returns the number of a step for each time that its fault took effect. It leaves out the faults that missed their
// crash point or their function, and the requests that got no answer.
func (inj *Injector) Fired() []int { return inj.fired }

func (inj *Injector) recordMiss(s *step, why error) { inj.recordPartialMiss(s, nil, why) }

// recordPartialMiss notes that the step's fault was not injected, except for part, which may be nil.
func (inj *Injector) recordPartialMiss(s *step, part nemesis.Fault, why error) {
	if s.isRoutine() && s.repetition > 0 { // other faults often get in its way; the history has each failure
		return
	}
	fault := cmp.Or(s.fault, s.Fault)
	reason := strings.TrimPrefix(why.Error(), fault.String()+": ")
	what := fault.String()
	if part != nil {
		what += fmt.Sprintf(", except for a brief %s of %s", part.Kind(), nemesis.Targets{Names: nemesis.HitBy(part)})
	}
	inj.missed = append(inj.missed, fmt.Sprintf("%s, %s: %s", s.label(), what, reason))
}

// label names the step in a warning, as in "step 2 at 3s".
func (s *step) label() string {
	label := fmt.Sprint("step ", s.writtenNumber())
	if hasTime := len(s.After) == 0 || s.Scene != ""; hasTime {
		label += fmt.Sprint(" at ", s.At)
	}
	return label
}

// writtenNumber returns the number by which the user knows the step.
func (s *step) writtenNumber() int { return cmp.Or(s.Written, s.id) }
