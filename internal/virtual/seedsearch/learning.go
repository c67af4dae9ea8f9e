package seedsearch

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
	"senkei/nemesis"
)

// This file aims faults at the functions that a store rarely runs. After each seed, the sweep makes that seed's run again,
// with a fault inside one of them. The run is the same until then, so it gets to that function too.

const (
	// aimMargin is how long before the recorded call the fault begins to wait for it.
	aimMargin = 300 * time.Millisecond
	// aimTail is how long the run goes on after that call.
	aimTail = 6 * time.Second
)

// learner holds what a sweep has learnt about the store's functions.
type learner struct {
	seeds map[string]int // by function: in how many seeds it ran
	aims  map[string]int // by function: how many faults have aimed at it
}

// aimAtRareCall takes in the run of a seed, and returns a run with one more fault. It returns false if nothing rare ran.
func (l *learner) aimAtRareCall(r *experiment.Run) (experiment.Spec, bool) {
	if l.seeds == nil {
		l.seeds, l.aims = map[string]int{}, map[string]int{}
	}
	calls := r.Trace.RareCalls
	if len(calls) == 0 {
		return experiment.Spec{}, false
	}

	inRun := map[string]int{}
	for _, call := range calls {
		if inRun[call.Function]++; inRun[call.Function] == 1 {
			l.seeds[call.Function]++
		}
	}

	// A function's weight falls with the seeds that ran it, and with the faults that it has had. Its calls share it.
	rng := rand.New(rand.NewPCG(r.Spec.Test.Seed, 5))
	var chosen trace.RareCall
	var total float64
	for _, call := range calls {
		f := call.Function
		weight := 1 / float64(inRun[f]*l.seeds[f]*(1+l.aims[f]))
		total += weight
		if rng.Float64()*total < weight {
			chosen = call
		}
	}
	l.aims[chosen.Function]++

	faults := slices.Concat(r.Spec.Faults, stepsInside(rng, chosen, len(r.Spec.Faults)+1))
	spec := r.Spec.WithFaults(faults).EndingAt(chosen.At + aimTail)
	spec.Test.Name += "-aimed"
	return spec, true
}

// stepsInside draws a kill, a stop, a power cut or a stall inside a call. Its first step will have the number firstStep.
func stepsInside(rng *rand.Rand, call trace.RareCall, firstStep int) nemesis.Schedule {
	// All orders of magnitude are equally likely, counted from the call's beginning or from its end.
	operation := 1 + rng.IntN(1<<rng.IntN(bits.Len(uint(call.Operations))))
	if rng.IntN(2) == 0 {
		operation = call.Operations + 1 - operation
	}
	after := nemesis.Events{nemesis.Event(max(0, call.At-aimMargin).String()), nemesis.InFunction(call.Function, operation)}

	const down = 100 * time.Millisecond
	trigger := nemesis.Targets{Spec: nemesis.Trigger}
	stall := nemesis.Step{
		After: after, For: 150 * time.Millisecond << rng.IntN(5), Fault: nemesis.Stall{Targets: trigger, Function: call.Function},
	}
	switch rng.IntN(6) {
	case 0:
		return nemesis.Schedule{{After: after, For: down, Fault: nemesis.Kill{Targets: trigger}}}
	case 1:
		return nemesis.Schedule{{After: after, For: down, Fault: nemesis.Terminate{Targets: trigger}}}
	case 2:
		return nemesis.Schedule{{After: after, For: down, Fault: nemesis.Power{Targets: trigger}}}
	case 3: // the other goroutines get the time to flush the half-changed state
		late := nemesis.Events{nemesis.OfStep(firstStep, nemesis.Holds), nemesis.Event((stall.For - 20*time.Millisecond).String())}
		kill := nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.SameAs(firstStep)}}
		return nemesis.Schedule{stall, {After: late, For: down, Fault: kill}}
	default:
		return nemesis.Schedule{stall}
	}
}
