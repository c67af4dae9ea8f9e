package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/nemesis"
)

// Mutate returns a mutant of p: a copy with one to three random changes. The seed argument determines the
// changes. The mutant is valid if p is valid.
//
// Most changes fall near the end of the plan. The plans in a [Corpus] end soon after they reach rarely
// executed code, so the end is their interesting part.
//
// Half of the mutants keep p.Seed, so they run exactly like p up to the first change. The other half have
// their Seed field set to seed.
func Mutate(p Plan, seed uint64) Plan {
	rng := rand.New(rand.NewPCG(seed, 5))
	m := &mutant{Plan: p, faultCombiner: faultCombiner{rng: rng, timeout: p.Settings.ElectionTimeout, nodes: p.Nodes}}
	m.Operations = slices.Clone(p.Operations)
	m.Faults = slices.Clone(p.Faults)
	m.Interventions = slices.Clone(p.Interventions)
	// Keep only the steps that inject one fault at a fixed time. A step that repeats, or that waits for an
	// event, cannot be mutated independently of the others.
	m.Faults = slices.DeleteFunc(m.Faults, func(s nemesis.Step) bool {
		repeats := s.Times > 0 || s.Every > 0
		return s.Fault == nil || s.After != nil || repeats
	})
	if rng.IntN(2) == 0 {
		m.Seed = seed
	}
	for range 1 + rng.IntN(3) {
		pick(rng, mutations...)(m)
	}
	m.Safety = min(m.Safety+m.between(0, 300), timeMax)
	m.Faults = Faults(nemesis.Schedule(m.Faults).Sorted())
	slices.SortStableFunc(m.Operations, func(a, b Operation) int { return cmp.Compare(a.At, b.At) })
	slices.SortStableFunc(m.Interventions, func(a, b Intervention) int { return cmp.Compare(a.At, b.At) })
	return m.Plan
}

// mutant is a plan that is being changed.
type mutant struct {
	Plan
	faultCombiner
}

// timeNearEnd draws a time within the last four election timeouts of the plan.
func (m *mutant) timeNearEnd() time.Duration { return max(0, m.Safety-m.between(0, 400)) }

// timeNear draws a time that is at most one election timeout before or after the given time.
func (m *mutant) timeNear(at time.Duration) time.Duration {
	return min(max(0, at+m.between(0, 200)-m.timeout), timeMax)
}

func (m *mutant) add(steps ...nemesis.Step) { m.Faults = append(m.Faults, steps...) }

// randomFault picks one of the faults, or returns nil if there are none.
func (m *mutant) randomFault() *nemesis.Step {
	if len(m.Faults) == 0 {
		return nil
	}
	return &m.Faults[m.rng.IntN(len(m.Faults))]
}

// mutations lists the possible changes. A change that is listed twice is twice as likely. Editing the list changes
// which mutant each seed gives. Saved failures are not affected, because they store the whole plan.
var mutations = []func(m *mutant){
	addOverlappingFaults, addOverlappingFaults, addRestart, addPowerCut, addElectionTimeout,
	moveFault, stretchFault, dropFault, repeatFault, moveOperations,
}

// addOverlappingFaults adds a random group of overlapping faults near the end of the plan.
func addOverlappingFaults(m *mutant) {
	m.add(pick(m.rng, faultGroupGenerators...)(&m.faultCombiner, m.timeNearEnd())...)
}

func addRestart(m *mutant) {
	m.add(nemesis.Step{At: m.timeNearEnd(), For: m.between(2, 30), Fault: nemesis.Kill{Targets: m.randomNode()}})
}

func addPowerCut(m *mutant) {
	targets := pick(m.rng, m.randomNode(), leader, nemesis.Targets{Spec: nemesis.All})
	m.add(nemesis.Step{At: m.timeNearEnd(), For: m.between(2, 30), Fault: nemesis.Power{Targets: targets}})
}

// addElectionTimeout fires the election timer of a random node.
func addElectionTimeout(m *mutant) {
	m.Interventions = append(m.Interventions, Intervention{
		At: m.timeNearEnd(), Do: TimeOut, Node: pick(m.rng, m.Nodes...),
	})
}

func moveFault(m *mutant) {
	if f := m.randomFault(); f != nil {
		f.At = m.timeNear(f.At)
	}
}

// stretchFault scales a fault's duration by a factor from 0.5 to 2.
func stretchFault(m *mutant) {
	if f := m.randomFault(); f != nil {
		f.For = min(f.For*time.Duration(50+m.rng.IntN(151))/100, timeMax)
	}
}

func dropFault(m *mutant) {
	if n := len(m.Faults); n > 0 {
		i := m.rng.IntN(n)
		m.Faults = slices.Delete(m.Faults, i, i+1)
	}
}

// repeatFault adds a copy of a fault near the end of the plan.
func repeatFault(m *mutant) {
	if f := m.randomFault(); f != nil {
		again := *f
		again.At = m.timeNearEnd()
		m.add(again)
	}
}

// moveOperations changes the timing of some operations relative to the faults. It picks a period near the end of
// the plan, one election timeout long, and shifts all operations in that period earlier or later.
func moveOperations(m *mutant) {
	from := m.timeNearEnd()
	by := m.timeNear(from) - from
	for i := range m.Operations {
		if op := &m.Operations[i]; op.At >= from && op.At < from+m.timeout {
			op.At = min(max(0, op.At+by), timeMax)
		}
	}
}
