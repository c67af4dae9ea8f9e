package nemesis

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

// Subset returns the steps of s for whose index keep returns true. It also drops each step that refers to a dropped one,
// and renumbers the remaining references. For example, without step 1, "step 3 ends" becomes "step 2 ends".
func (s Schedule) Subset(keep func(index int) bool) Schedule {
	var kept Schedule
	numbers := map[int]int{} // from a step's number in s to its number in kept
	for i, step := range s {
		if step, ok := step.renumbered(numbers); ok && keep(i) {
			kept = append(kept, step)
			numbers[i+1] = len(kept)
		}
	}

	// A fault may end with a later step. Without that step, it lasts until its limit.
	for i, step := range kept {
		kept[i].EndsAfter, _ = step.EndsAfter.renumbered(numbers)
	}
	return kept
}

// renumbered is like [Step.renumbered], for the steps that the events refer to. It returns nil if it fails.
func (all Events) renumbered(numbers map[int]int) (Events, bool) {
	all = slices.Clone(all)
	for i, e := range all {
		if e.Step() == 0 {
			continue
		}
		number, ok := numbers[e.Step()]
		if !ok {
			return nil, false
		}
		moment := strings.TrimPrefix(string(e), string(OfStep(e.Step(), "")))
		all[i] = OfStep(number, Moment(moment))
	}
	return all, true
}

// renumbered returns s with the references of its start and its targets translated. It returns false if numbers lacks
// one of them.
func (s Step) renumbered(numbers map[int]int) (_ Step, ok bool) {
	if s.After, ok = s.After.renumbered(numbers); !ok {
		return s, false
	}
	if s.Fault == nil {
		return s, true
	}
	fault := reflect.New(reflect.TypeOf(s.Fault)).Elem()
	fault.Set(reflect.ValueOf(s.Fault))
	field := reflect.Indirect(fault).FieldByName("Targets")
	if !field.IsValid() {
		return s, true
	}
	targets, _ := field.Interface().(Targets)
	spec, ok := targets.Spec.renumbered(numbers)
	if spec != targets.Spec {
		field.Set(reflect.ValueOf(Targets{Spec: spec}))
		s.Fault = fault.Interface().(Fault)
	}
	return s, ok
}

// renumbered is like [Step.renumbered], for the steps that s refers to.
func (s Spec) renumbered(numbers map[int]int) (Spec, bool) {
	if old, refers := s.ReferencedStep(); refers {
		number, ok := numbers[old]
		return SameAs(number), ok
	}

	spared := s.SparedSteps()
	if len(spared) == 0 {
		return s, true
	}
	for i, old := range spared {
		number, ok := numbers[old]
		if !ok {
			return s, false
		}
		spared[i] = number
	}
	return s.beforeBut().But(spared...), true
}

// Earlier returns s with its start moved forward by the given time, which must be at most s.At.
func (s Step) Earlier(by time.Duration) Step {
	if s.Scene != "" && s.After[0] == Event(s.At.String()) { // the scene begins with a pause until At
		s.After = slices.Concat(Events{Event((s.At - by).String())}, s.After[1:])
	}
	s.At -= by
	if s.BeginBefore > by {
		s.BeginBefore -= by
	}
	return s
}
