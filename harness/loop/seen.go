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

// Look is what was seen of a fault, by other means than those that inject and heal it.
type Look struct {
	At    time.Duration // when it was over
	Step  int           // of the schedule, by time and from 1
	Fault string
	Want  nemesis.Wanted
	Saw   string
	Err   error // what was not as wanted, or could not be told
}

// Watch makes the injector probe each fault in force at this interval. It calls tell with these probes, and
// with the probes that confirm injection and healing. With an interval of 0, only the latter take place.
func (k *Injector) Watch(every time.Duration, tell func(Look) error) {
	k.lookEvery, k.tell = every, tell
}

// injectSeen injects the fault, and sees that it is in force.
func (s *step) injectSeen(ctx context.Context, c cluster.Cluster) (saw string, err error) {
	if err := s.fault.Inject(ctx, c); err != nil {
		return "", err
	}
	return nemesis.Confirm(ctx, c, s.fault, nemesis.InForce)
}

// healSeen heals the fault, and sees that it is.
func (s *step) healSeen(ctx context.Context, c cluster.Cluster) (saw string, err error) {
	if err := s.fault.Heal(ctx, c); err != nil || s.fault.Damage().Momentary {
		return "", err
	}
	return nemesis.Confirm(ctx, c, s.fault, nemesis.Healed)
}

// blindWithin is for how long nobody may be able to look at a fault that is taken to be in force.
const blindWithin = time.Minute

// told reports a probe, unless it saw nothing.
func (k *Injector) told(s *step, want nemesis.Wanted, saw string, failure error) error {
	if k.tell == nil || saw == "" && failure == nil {
		return nil
	}
	return k.tell(Look{At: k.cluster.Now(), Step: s.id, Fault: s.fault.String(), Want: want, Saw: saw, Err: failure})
}

// lookAgain looks whether a fault is still there, if it is time for that, and returns when it will be.
func (k *Injector) lookAgain(s *step, now time.Duration) time.Duration {
	if k.lookEvery == 0 || s.stage != inForce || s.looking || s.fault.Damage().Momentary {
		return never
	}
	if due := s.looked + k.lookEvery; due > now {
		return due
	}
	s.looking, s.looked = true, now
	fault, turn := s.fault, s.turn
	look := func(ctx context.Context, c cluster.Cluster) (string, error) {
		return nemesis.Confirm(ctx, c, fault, nemesis.InForce)
	}
	k.act("look at", s, look, func(saw string, failure error) error {
		if s.turn != turn {
			return nil // this was the step's turn before, with other nodes perhaps
		}
		return k.looked(s, now, saw, failure)
	})
	return never
}

// looked notes that a fault is still in force, as it was at a time, or that it is not: then it counts no longer. What
// may be left of it is healed when its time has come.
func (k *Injector) looked(s *step, at time.Duration, saw string, failure error) error {
	s.looking = false
	if s.stage != inForce { // its healing has begun, of which the look may have seen a part
		return nil
	}
	if err := k.told(s, nemesis.InForce, saw, failure); err != nil {
		return err
	}
	now := k.cluster.Now()
	if failure == nil {
		s.seen = at
		return nil
	}
	if !errors.Is(failure, nemesis.ErrOtherwise) && now < s.seen+blindWithin {
		return nil // nobody could look, and it may well be there
	}
	k.vanished = append(k.vanished, fmt.Sprintf("step %d: %v. Nobody healed it: it was seen last at %v, and no more at %v",
		s.id, failure, s.seen.Round(time.Millisecond), now.Round(time.Millisecond)))
	k.applied = append(k.applied, s.inForceUntil(s.seen))
	s.stage = unhealed
	return k.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, nil, now)
}

// Vanished says which faults were in force and then not there any more, although nobody had healed
// them.
func (k *Injector) Vanished() []string { return k.vanished }

// Missed says which steps of the schedule the run did not get, and why.
func (k *Injector) Missed() []string { return k.missed }

func (k *Injector) miss(s *step, why error) {
	fault := cmp.Or(s.fault, s.Fault)
	reason := strings.TrimPrefix(why.Error(), fault.String()+": ")
	k.missed = append(k.missed, fmt.Sprintf("step %d at %v, %s: %s", s.id, s.At, fault, reason))
}
