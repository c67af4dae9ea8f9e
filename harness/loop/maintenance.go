package loop

import (
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// maintenanceAnswers records which kinds of maintenance request the store has answered.
type maintenanceAnswers struct {
	answered []string
	ignored  []string // a request got no answer, and no other fault explains that

	ended []endedRequest // whatever their results
}

type endedRequest struct {
	kind string
	history.Period
}

// noteAnswer records the result of injecting s, if it is a maintenance request. It returns the failure that is left. A
// lost answer is none, because the request may have taken effect.
func (inj *Injector) noteAnswer(s *step, failure error) error {
	if _, isRequest := s.fault.(nemesis.Maintenance); !isRequest {
		return failure
	}

	period := history.Period{From: s.Begun, To: inj.cluster.Now()}
	inj.answers.ended = append(inj.answers.ended, endedRequest{s.fault.Kind(), period})

	switch {
	case failure == nil:
		inj.answers.answered = append(inj.answers.answered, s.fault.Kind())
	case !errors.Is(failure, cluster.ErrUnanswered):
		return failure
	case !inj.stoppedNodesDuring(s):
		// Scenes aim crashes into requests. Without one, the store is the cause.
		inj.answers.ignored = append(inj.answers.ignored, s.fault.Kind())
		s.unanswered = true
	}
	return nil
}

// Requests returns when each maintenance request of a kind began and ended. Unlike the history's faults, it includes
// those that failed, because they may have taken effect all the same. One that is still open never ends.
func (inj *Injector) Requests(kind string) (periods []history.Period) {
	ended := slices.Clone(inj.answers.ended)
	for _, s := range inj.attempted {
		if s.Fault.Kind() != kind {
			continue
		}
		period := history.Period{From: s.At, To: never}
		if i := slices.IndexFunc(ended, func(r endedRequest) bool { return r.kind == kind && r.From == s.At }); i >= 0 {
			period = ended[i].Period
			ended = slices.Delete(ended, i, i+1)
		}
		periods = append(periods, period)
	}
	return periods
}

// stoppedNodesDuring reports whether another fault may have kept a node from answering the request of s. That fault may be
// over by now, because a node that has lost its power resets no connection.
func (inj *Injector) stoppedNodesDuring(s *step) bool {
	stopsNodes := func(f nemesis.Fault) bool { return f != nil && len(f.Damage().Nodes) > 0 }

	isUnderWay := inj.anyStep(func(other *step) bool { return other != s && stopsNodes(other.fault) })
	return isUnderWay || slices.ContainsFunc(inj.applied, func(ended nemesis.Step) bool {
		return stopsNodes(ended.Fault) && ended.At+ended.For >= s.Begun
	})
}

// Unanswered returns the kinds of maintenance request that the store never answered, although it got one while all its
// nodes were running.
func (inj *Injector) Unanswered() []string {
	kinds := slices.Compact(slices.Sorted(slices.Values(inj.answers.ignored)))
	return slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(inj.answers.answered, kind) })
}
