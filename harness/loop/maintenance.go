package loop

import (
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// maintenanceAnswers records which kinds of maintenance request the store has answered.
type maintenanceAnswers struct {
	answered []string
	ignored  []string // a request got no answer, and no other fault explains that
}

// noteAnswer records the result of injecting s, if it is a maintenance request. It returns the failure that is left. A
// lost answer is none, because the request may have taken effect.
func (inj *Injector) noteAnswer(s *step, failure error) error {
	if _, isRequest := s.fault.(nemesis.Maintenance); !isRequest {
		return failure
	}

	switch {
	case failure == nil:
		inj.answers.answered = append(inj.answers.answered, s.fault.Kind())
	case !errors.Is(failure, cluster.ErrUnanswered):
		return failure
	case !inj.anyStep(func(other *step) bool { return other != s && other.stopsNodes() }):
		// Scenes aim crashes into requests. Without one, the store is the cause.
		inj.answers.ignored = append(inj.answers.ignored, s.fault.Kind())
		s.unanswered = true
	}
	return nil
}

// stopsNodes reports whether the step's fault may be keeping a node from answering.
func (s *step) stopsNodes() bool { return s.fault != nil && len(s.fault.Damage().Nodes) > 0 }

// Unanswered returns the kinds of maintenance request that the store never answered, although it got one while all its
// nodes were running.
func (inj *Injector) Unanswered() []string {
	kinds := slices.Compact(slices.Sorted(slices.Values(inj.answers.ignored)))
	return slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(inj.answers.answered, kind) })
}
