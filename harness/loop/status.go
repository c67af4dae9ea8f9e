package loop

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file holds the injector's read-only queries.

// Applied returns the faults that have been in force so far, with their actual times.
func (inj *Injector) Applied() nemesis.Schedule {
	return slices.Concat(inj.applied, inj.faultsInForce()).Sorted()
}

func (inj *Injector) faultsInForce() (s nemesis.Schedule) {
	now := inj.cluster.Now()
	for _, active := range slices.Concat(inj.crashStop.lasting, inj.steps) {
		if active.stage == inForce {
			s = append(s, active.inForceUntil(now))
		}
	}
	return s
}

// OnFaults sets a callback that gets all faults in force, whenever one has come into force or begins to be healed.
func (inj *Injector) OnFaults(note func(inForce nemesis.Schedule, now time.Duration)) {
	inj.onFaults = note
}

func (inj *Injector) reportFaults() {
	if inj.onFaults != nil {
		inj.onFaults(inj.faultsInForce(), inj.cluster.Now())
	}
}

// Attempted returns every fault whose injection began, without durations. Unlike [Injector.Applied], it includes the
// injections that failed, which may have done damage too.
func (inj *Injector) Attempted() nemesis.Schedule { return inj.attempted }

func (s *step) inForceUntil(now time.Duration) nemesis.Step {
	applied := nemesis.Step{
		At: s.from, Fault: s.fault, Load: s.Load, Led: s.Led, Guess: s.Guess, Begun: s.Begun, Triggered: s.Triggered,
	}
	if !s.fault.Damage().Momentary {
		applied.For = now - s.from
	}
	return applied
}

// InForce returns a description of each fault that is in force.
func (inj *Injector) InForce() []string {
	return inj.describe(func(s *step) bool { return s.stage == inForce })
}

// Held returns a description of each fault that may still affect the cluster. Unlike InForce, it includes the
// faults that are being injected or healed, and those whose healing failed.
func (inj *Injector) Held() []string {
	return inj.describe(func(s *step) bool { return s.stage > waiting })
}

// Healing returns a description of each fault that should have ended, but is not known to be healed.
func (inj *Injector) Healing() []string {
	return inj.describe(func(s *step) bool { return s.stage == healing || s.stage == unhealed || s.stage == abandoned })
}

func (inj *Injector) describe(which func(*step) bool) []string {
	var texts []string
	for _, s := range slices.Concat(inj.crashStop.lasting, inj.steps) {
		if which(s) {
			texts = append(texts, s.fault.String())
		}
	}
	return texts
}

// Unhealed describes the faults whose healing has failed and not succeeded since.
func (inj *Injector) Unhealed() []string {
	var texts []string
	for _, s := range inj.steps {
		if s.healErr != nil {
			texts = append(texts, fmt.Sprintf("%s was not healed: %v", s.fault, s.healErr))
		}
	}
	return texts
}

// HealedBut reports whether every fault has been healed, with one exception: a fault whose healing failed with
// one of the given errors counts as healed too.
//
// The map "left" lists the nodes that those excepted faults hit. For each node, it gives the time at which the
// injector first tried to heal the fault.
func (inj *Injector) HealedBut(reasons ...error) (left map[history.NodeID]time.Duration, ok bool) {
	left = map[history.NodeID]time.Duration{}
	for _, s := range inj.steps {
		if s.stage <= waiting || s.stage == finished {
			continue
		}
		if !slices.ContainsFunc(reasons, func(reason error) bool { return errors.Is(s.healErr, reason) }) {
			return nil, false
		}
		for _, n := range s.fault.Damage().Nodes {
			left[n] = s.healBegan
		}
	}
	return left, true
}
