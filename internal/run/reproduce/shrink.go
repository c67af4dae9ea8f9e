package reproduce

import (
	"slices"
	"time"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// This file shrinks a recorded run. Testing a smaller candidate takes several replays against real nodes, so
// Shrink tries only a few coarse reductions.
//
// A candidate starts as a shallow copy of the best run so far. A reduction must therefore clone a slice
// before changing it, or it would change the best run too.

const (
	// warmUp is how long clients run before the first fault of a shrunk run.
	warmUp = 1500 * time.Millisecond
	// coolDown is how long a replay continues past the time of the original violation, because the violation may come
	// later in a replay.
	coolDown = 1500 * time.Millisecond
)

// keepCounts lists the sizes to which Shrink tries to reduce the number of faults, and later the number of
// clients. It tries the smallest size first.
var keepCounts = []int{1, 2, 3, 5, 8}

// Shrink returns a smaller run that still fails. It tries these reductions in order:
//
//   - keep only the last faults before the violation;
//   - keep only the operations on the key that had the violation;
//   - drop each remaining fault;
//   - keep only a few clients.
//
// Shrink passes each candidate to the fails callback, and accepts the candidate if the result is true. The
// callback should replay the candidate several times. If the callback returns an error, Shrink returns that
// error with the smallest run so far.
func Shrink(r Recorded, fails func(Recorded) (bool, error)) (Recorded, error) {
	r.Test.Expect = nil // a correct store need not meet them under fewer faults
	s := &shrinker{best: r, fails: fails}
	s.trySmallest(Recorded.keepLastFaults)
	s.try(s.best.keepViolatedKey())
	for i := len(s.best.Faults) - 1; i >= 0; i-- {
		candidate := s.best
		candidate.Faults = slices.Delete(slices.Clone(candidate.Faults), i, i+1)
		s.try(candidate)
	}
	s.trySmallest(Recorded.keepClients)
	return s.best, s.err
}

type shrinker struct {
	best  Recorded
	fails func(Recorded) (bool, error)
	err   error
}

// trySmallest tries to cut the best run so far down to a few faults or clients. The reduce callback must
// return a copy of the run that keeps only n of them. trySmallest tries each n in keepCounts, and accepts the
// first candidate that still fails.
func (s *shrinker) trySmallest(reduce func(Recorded, int) Recorded) {
	tried := 0
	for _, n := range keepCounts {
		candidate := reduce(s.best, n)
		if candidate.size() == tried {
			continue
		}
		tried = candidate.size()
		if s.try(candidate) {
			return
		}
	}
}

// try replaces the best run with the candidate if the candidate is smaller and still fails. It reports whether it
// replaced the run.
func (s *shrinker) try(candidate Recorded) bool {
	lostAllOperations := len(candidate.Operations) == 0 && len(s.best.Operations) > 0
	if s.err != nil || candidate.size() >= s.best.size() || lostAllOperations {
		return false
	}
	var stillFails bool
	stillFails, s.err = s.fails(candidate)
	if stillFails {
		s.best = candidate
	}
	return stillFails
}

func (r Recorded) size() int { return len(r.Operations) + len(r.Faults) }

// keepLastFaults keeps the last n faults that began before the violation, and the operations around them. If
// the run's leader was guessed, it keeps whole scenes, because only their first faults name that leader.
func (r Recorded) keepLastFaults(n int) Recorded {
	r.Faults = slices.DeleteFunc(slices.Clone(r.Faults), func(s nemesis.Step) bool { return s.At >= r.Violation.At })
	first := max(0, len(r.Faults)-n)
	hasGuesses := slices.ContainsFunc(r.Faults, func(s nemesis.Step) bool { return s.Guess != "" })
	for hasGuesses && first > 0 && r.Faults[first].Guess == "" {
		first--
	}
	r.Faults = r.Faults[first:]
	var from time.Duration
	if len(r.Faults) > 0 {
		from = max(0, r.Faults[0].At-warmUp)
	}
	return r.keepInterval(from, min(r.Violation.At+coolDown, time.Duration(r.Test.Time)))
}

// keepInterval keeps the operations that began in [from, to). It shifts all times earlier, so that the
// interval starts at time 0.
func (r Recorded) keepInterval(from, to time.Duration) Recorded {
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

// keepViolatedKey keeps only the operations on the violated key.
func (r Recorded) keepViolatedKey() Recorded {
	r.Operations = slices.DeleteFunc(slices.Clone(r.Operations), func(op simulation.Operation) bool {
		return op.Key != r.Violation.Key
	})
	r.Final = slices.DeleteFunc(slices.Clone(r.Final), func(in history.Input) bool { return in.Key != r.Violation.Key })
	return r
}

// keepClients keeps the operations of n clients. It prefers the clients whose operations are in the
// violation's proof.
func (r Recorded) keepClients(n int) Recorded {
	keep := slices.Clone(r.Violation.Clients)
	for _, op := range r.Operations {
		if !slices.Contains(keep, op.Client) {
			keep = append(keep, op.Client)
		}
	}
	keep = keep[:min(n, len(keep))]
	r.Operations = slices.DeleteFunc(slices.Clone(r.Operations), func(op simulation.Operation) bool {
		return !slices.Contains(keep, op.Client)
	})
	return r
}
