package liveness

import (
	"time"

	"senkei/checker"
	"senkei/harness/record/polling"
	"senkei/history"
)

// This file measures the times in which Senkei itself stood still, as on an overloaded machine or a laptop that slept.

// pollIntervalMax is the longest normal interval between two status polls.
const pollIntervalMax = 600 * time.Millisecond

// Stalls returns the times in which Senkei itself stood still. A stall shows as a status poll that began more than
// pollIntervalMax after the one before. It lasted from the time at which that poll was due.
func Stalls(seen []polling.Observation) (stalls []history.Period) {
	for i := 1; i < len(seen); i++ {
		previous, late := seen[i-1], seen[i].SentAt
		if late-previous.SentAt > pollIntervalMax {
			ended := min(max(previous.ReceivedAt, previous.SentAt), previous.SentAt+polling.Timeout)
			stalls = append(stalls, history.Period{From: ended + polling.Pause, To: late})
		}
	}
	return stalls
}

// afterGrace returns the end of the [gracePeriod] that begins at the given time. Stalls do not count towards it, because
// the nodes may have stood still too.
func (r runData) afterGrace(start time.Duration) time.Duration {
	if r.hasFixedGrace {
		return start + gracePeriod
	}
	return r.after(start, gracePeriod)
}

// unlessMetByGrace returns v, the verdict of check, unless the store met the expectation only because a stall lengthened
// its grace period. Nobody knows whether the nodes stood still too, so that is unknown.
func (r runData) unlessMetByGrace(v checker.Verdict, start time.Duration, check func(runData) checker.Verdict) checker.Verdict {
	stalled := r.afterGrace(start) - start - gracePeriod
	if v.Status != checker.Valid || stalled == 0 {
		return v
	}

	r.hasFixedGrace = true
	if strict := check(r); strict.Status == checker.Invalid {
		return unknown("%s, but Senkei itself had stood still for %s", strict.Reason, formatTime(stalled))
	}
	return v
}

// after returns the time at which Senkei had run for d since start.
func (r runData) after(start, d time.Duration) time.Duration {
	end := start + d
	for _, s := range r.evidence.Stalls {
		if s.From < end && s.To > start {
			end += s.To - max(s.From, start)
		}
	}
	return end
}

// stepSlack is by how much stalls may shorten a step whose expectation has no time limit of its own. No step is timed
// more exactly.
const stepSlack = time.Second

// missedStep returns the failure of a store that had the whole time between from and to to meet a demand once.
func missedStep(demand Demand, from, to time.Duration) Failure {
	return Failure{Demand: demand, From: from, To: to, Limit: max((to-from)/2, to-from-stepSlack)}
}
