package reproduce

import (
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/history"
	"senkei/nemesis"
)

const (
	// warmUp is how long clients are at work before the first fault that is left.
	warmUp = 1500 * time.Millisecond
	// after is how long the run goes on once the violation was seen, which may come later next time.
	after = 1500 * time.Millisecond
)

// few are how many faults, or clients, are tried alone, before all of them.
var few = []int{1, 2, 3, 5, 8}

// Shrink looks for less that still fails as often: the last faults before the violation, its key
// alone, each fault away, and the clients that show it with few others. A change is kept where fails
// says so, which tries it several times. Shrink ends early where fails returns an error, with what it has.
func Shrink(r Recorded, fails func(Recorded) (bool, error)) (Recorded, error) {
	s := &shrinker{best: r, fails: fails}
	s.first(Recorded.last)
	s.try(s.best.oneKey())
	for i := len(s.best.Faults) - 1; i >= 0; i-- {
		less := s.best
		less.Faults = slices.Delete(slices.Clone(less.Faults), i, i+1)
		s.try(less)
	}
	s.first(Recorded.clients)
	return s.best, s.err
}

type shrinker struct {
	best  Recorded
	fails func(Recorded) (bool, error)
	err   error
}

// first keeps the fewest that still fail.
func (s *shrinker) first(leave func(Recorded, int) Recorded) {
	tried := 0
	for _, n := range few {
		less := leave(s.best, n)
		if less.size() == tried {
			return // there are no more
		}
		if tried = less.size(); s.try(less) {
			return
		}
	}
}

// try keeps what is less, if that still fails.
func (s *shrinker) try(less Recorded) bool {
	if s.err != nil || less.size() >= s.best.size() || len(less.Operations) == 0 {
		return false
	}
	var holds bool
	if holds, s.err = s.fails(less); holds {
		s.best = less
	}
	return holds
}

func (r Recorded) size() int { return len(r.Operations) + len(r.Faults) }

// last keeps the last n faults that began before the violation, and the operations around them.
func (r Recorded) last(n int) Recorded {
	r.Faults = slices.DeleteFunc(slices.Clone(r.Faults), func(s nemesis.Step) bool { return s.At >= r.Violation.At })
	r.Faults = r.Faults[max(0, len(r.Faults)-n):]
	var from time.Duration
	if len(r.Faults) > 0 {
		from = max(0, r.Faults[0].At-warmUp)
	}
	return r.between(from, min(r.Violation.At+after, time.Duration(r.Test.Time)))
}

// between leaves what clients began between two times, and lets all begin earlier by the first.
func (r Recorded) between(from, to time.Duration) Recorded {
	var operations []simulation.Operation
	for _, op := range r.Operations {
		if op.At >= from && op.At < to {
			op.At -= from
			operations = append(operations, op)
		}
	}
	r.Operations, r.Faults = operations, slices.Clone(r.Faults)
	for i := range r.Faults {
		r.Faults[i].At -= from
	}
	r.Violation.At -= from
	r.Test.Time = harness.Duration(to - from)
	return r
}

// oneKey leaves the operations on the key of the violation.
func (r Recorded) oneKey() Recorded {
	r.Operations = slices.DeleteFunc(slices.Clone(r.Operations), func(op simulation.Operation) bool { return op.Key != r.Violation.Key })
	r.Final = slices.DeleteFunc(slices.Clone(r.Final), func(in history.Input) bool { return in.Key != r.Violation.Key })
	return r
}

// clients keeps the operations of n clients. It prefers the clients that show the violation.
func (r Recorded) clients(n int) Recorded {
	left := slices.Clone(r.Violation.Clients)
	for _, op := range r.Operations {
		if !slices.Contains(left, op.Client) {
			left = append(left, op.Client)
		}
	}
	left = left[:min(n, len(left))]
	r.Operations = slices.DeleteFunc(slices.Clone(r.Operations), func(op simulation.Operation) bool { return !slices.Contains(left, op.Client) })
	return r
}
