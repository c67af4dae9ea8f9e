package loop

import (
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// requestResult says how the store took a [nemesis.Maintenance] request.
type requestResult uint8

const (
	inconclusive requestResult = iota // the fault is no request, the request failed, or another fault explains the silence
	answered
	ignored // the request got no answer, and no other fault explains that
)

// noteAnswer records the result of injecting s, if it is a maintenance request. It returns the failure that is left. A
// lost answer is none, because the request may have taken effect.
func (lc *lifecycle) noteAnswer(s *step, failure error) error {
	if _, isRequest := s.attempt.fault.(nemesis.Maintenance); !isRequest {
		return failure
	}

	switch {
	case failure == nil:
		s.attempt.request = answered
	case !errors.Is(failure, cluster.ErrUnanswered):
		return failure
	case !lc.stoppedNodesDuring(s):
		// Scenes aim crashes into requests. Without one, the store is the cause.
		s.attempt.request = ignored
	}
	return nil
}

// Requests returns when each maintenance request of a kind began and ended. Unlike the history's faults, it includes
// those that failed, because they may have taken effect all the same. One that is still open never ends.
func (inj *Injector) Requests(kind string) (periods []history.Period) {
	for _, a := range inj.faults.attempts {
		if a.fault.Kind() == kind {
			periods = append(periods, history.Period{From: a.begun, To: a.injected})
		}
	}
	return periods
}

// stoppedNodesDuring reports whether another fault may have kept a node from answering the request of s. That fault may be
// over by now, because a node that has lost its power resets no connection.
func (lc *lifecycle) stoppedNodesDuring(s *step) bool {
	return lc.othersDamageNodes(s) || slices.ContainsFunc(lc.attempts, func(other *attempt) bool {
		hasEndedSince := other.ended != never && other.ended >= s.attempt.begun
		return hasEndedSince && other.isApplied() && len(other.fault.Damage().Nodes) > 0
	})
}

// Unanswered returns the kinds of maintenance request that the store never answered, although it got one while all its
// nodes were running.
func (inj *Injector) Unanswered() []string {
	kinds := map[requestResult][]string{}
	for _, a := range inj.faults.attempts {
		kinds[a.request] = append(kinds[a.request], a.fault.Kind())
	}

	unanswered := slices.Compact(slices.Sorted(slices.Values(kinds[ignored])))
	return slices.DeleteFunc(unanswered, func(kind string) bool { return slices.Contains(kinds[answered], kind) })
}
