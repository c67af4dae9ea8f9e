package loop

import (
	"context"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file handles the injections that fail. Such an injection may have stopped some of its targets. That part is
// recorded like any other fault, because the checks must know of every crash: it may excuse a loss of data.

// failInjection finds out which part of a failed injection took effect, and then records it.
func (inj *Injector) failInjection(s *step, saw string, failure error) error {
	if !nemesis.MayBePartial(s.fault) {
		return inj.finishFailedInjection(s, nil, saw, failure)
	}

	// This takes an action of its own, because the injection may have used up its time.
	var part nemesis.Fault
	fault := s.fault
	findPart := func(ctx context.Context, c cluster.Cluster) (string, error) {
		part = nemesis.Partial(ctx, c, fault, failure)
		return "", nil
	}
	inj.act("look at", s, findPart, func(string, error) error { return inj.finishFailedInjection(s, part, saw, failure) })
	return nil
}

// finishFailedInjection records a failed injection, and makes the whole fault due for healing at once. part is the part
// that took effect, or nil.
func (inj *Injector) finishFailedInjection(s *step, part nemesis.Fault, saw string, failure error) (err error) {
	now := inj.cluster.Now()
	if part != nil {
		err = inj.recordPartial(s, part, now)
	} else {
		err = inj.recorder.Inject(s.id, s.fault.Kind(), s.fault.String(), s.fault, failure, now)
	}
	if err != nil {
		return err
	}
	if err := inj.reportProbe(s, nemesis.InForce, saw, failure); err != nil {
		return err
	}

	s.recordFailure(failure)
	if !s.retry {
		inj.recordPartialMiss(s, part, failure)
	}
	s.stage, s.at = unhealed, now
	return nil
}

// recordPartial records part as a fault that began with the step's injection, and ends now.
func (inj *Injector) recordPartial(s *step, part nemesis.Fault, now time.Duration) error {
	inj.partial = append(inj.partial, now)
	inj.applied = append(inj.applied, nemesis.Step{
		At: now, Fault: part, Load: s.Load, Led: s.Led, Guess: s.Guess, Begun: s.Begun, Triggered: s.Triggered,
	})

	if err := inj.recordInForce(s, part, now); err != nil {
		return err
	}
	return inj.recorder.Heal(s.id, part.Kind(), part.String(), part, nil, now)
}

// Partial returns the times of those faults in [Injector.Applied] that are only a part of a failed injection.
func (inj *Injector) Partial() []time.Duration { return inj.partial }
