package loop

import (
	"errors"
	"fmt"
	"time"
)

// This file reports the repetitions that a step does not reach. A repetition begins only when the previous one has been
// healed, so a step falls behind if its fault takes longer than its period.

var (
	errPastDeadline = errors.New("`until` came first; injecting and healing take time too, so try a longer `every`")
	errRunEnded     = errors.New("the run ended first")
)

// isPastDeadline reports whether it is too late for the step to begin a repetition.
func (s *step) isPastDeadline(now time.Duration) bool {
	return s.BeginBefore > 0 && now >= s.BeginBefore
}

// skipRemainingRepetitions finishes a waiting step that is past its deadline.
func (inj *Injector) skipRemainingRepetitions(s *step) {
	if s.repetition == 0 {
		inj.recordMiss(s, errPastDeadline)
	} else {
		inj.recordMissedRepetitions(s, s.repetition, s.repetitionsDue(s.BeginBefore), errPastDeadline)
	}
	s.reset(finished)
	s.at = never
}

// recordUnreached notes the repetitions of the step that have not begun by the end of the run.
func (inj *Injector) recordUnreached(s *step) {
	if s.Scene != "" || s.stage == finished {
		return
	}

	begun := s.repetition
	if s.stage != waiting {
		begun++
	}
	if begun == 0 {
		inj.recordMiss(s, s.reasonNotBegun())
		return
	}
	inj.recordMissedRepetitions(s, begun, s.repetitionsDue(inj.cluster.Now()), errRunEnded)
}

// repetitionsDue returns the number of repetitions that should have begun before the given time.
func (s *step) repetitionsDue(end time.Duration) int {
	if s.Every == 0 {
		return s.Times
	}
	if s.Times == 0 {
		// An endless step is always cut short somewhere, so only whole periods count.
		return int((end - s.At) / s.Every)
	}
	return min(s.Times, int((end-s.At-1)/s.Every)+1)
}

func (inj *Injector) recordMissedRepetitions(s *step, begun, due int, why error) {
	isBackground := s.isRoutine() && s.Times == 0 // other faults often get in its way
	if begun >= due || isBackground {
		return
	}
	inj.missed = append(inj.missed, fmt.Sprintf("%d of %d repetitions of %s, %s: %v", due-begun, due, s.label(), s.Fault, why))
}
