package parallel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file measures how much service a history shows. Operations may be added in any order, because a stream
// yields them in another order than a history in memory.

// The store hardly served if it answered less than a tenth of the requests, and few in all. A small share alone
// is normal: a client can fail on a dead node much faster than it can succeed on a live one.
const (
	thinRequestsMin = 100
	thinPercent     = 10
	thinAnswersMax  = 500
)

// A silence, in which requests were sent and none succeeded, counts if it covers more than half of the history.
// It must also include enough time without any fault for a store to have recovered.
const (
	silenceRequestsMin = 20
	silenceHealthyMin  = 5 * time.Second
)

// Unclear replies to one function count from this number and share of its replies on. A few are accidents.
const (
	unclearMin     = 5
	unclearPercent = 5
)

// tally counts the requests that succeeded, and those that did not.
type tally struct{ served, unserved int }

func (t *tally) add(served bool) {
	if served {
		t.served++
	} else {
		t.unserved++
	}
}

func (t tally) plus(u *tally) tally { return tally{t.served + u.served, t.unserved + u.unserved} }

func (t tally) total() int { return t.served + t.unserved }

// tallies holds a tally for each key. It remembers the last one, because neighbouring operations often share it.
type tallies[K comparable] struct {
	all     map[K]*tally
	lastKey K
	last    *tally
}

func (t *tallies[K]) of(key K) *tally {
	if t.last != nil && t.lastKey == key {
		return t.last
	}
	if t.all == nil {
		t.all = map[K]*tally{}
	}
	t.lastKey, t.last = key, t.all[key]
	if t.last == nil {
		t.last = &tally{}
		t.all[key] = t.last
	}
	return t.last
}

// service records where and when requests succeeded.
type service struct {
	updates  tally
	bySecond tallies[time.Duration]      // by the second in which the request ended
	replies  tallies[funcSecond]         // here, unserved counts only the unclear replies
	unclear  map[history.Func]history.Op // the last unclear reply to each function
}

// funcSecond selects the requests of one function that ended in one second.
type funcSecond struct {
	f      history.Func
	second time.Duration
}

func (s *service) add(op *history.Op) {
	served, second := op.Outcome == history.OK, op.End.Truncate(time.Second)
	if served || op.EndedWith(history.ReplyUnclear) {
		s.replies.of(funcSecond{op.In.F, second}).add(served)
	}
	if op.EndedWith(history.ReplyUnclear) && op.Invoke >= s.unclear[op.In.F].Invoke {
		if s.unclear == nil {
			s.unclear = map[history.Func]history.Op{}
		}
		s.unclear[op.In.F] = *op
	}
	if mayBeRefusal(op) {
		return
	}
	if !op.In.F.IsRead() {
		s.updates.add(served)
	}
	s.bySecond.of(second).add(served)
}

// requestsSince counts the requests that ended in the second "start" or later.
func (s *service) requestsSince(start time.Duration) (sum tally) {
	for second, t := range s.bySecond.all {
		if second >= start {
			sum = sum.plus(t)
		}
	}
	return sum
}

// mayBeRefusal reports whether op failed in a way that is normal for a healthy store, as when a lock is taken,
// a queue is empty or a revision lies in the future. Such a failure shows neither service nor a lack of it.
func mayBeRefusal(op *history.Op) bool {
	switch op.In.F {
	case history.CAS, history.Acquire, history.Release, history.Dequeue, history.Pop, history.Transfer, history.Range:
		return op.Outcome == history.Failed
	default:
		return false
	}
}

// describeUnclear says for which function too many replies were not understood, or returns "".
func (s *service) describeUnclear(start time.Duration) string {
	byFunc := map[history.Func]tally{}
	for key, t := range s.replies.all {
		if key.second >= start {
			byFunc[key.f] = byFunc[key.f].plus(t)
		}
	}
	for _, f := range slices.Sorted(maps.Keys(byFunc)) {
		if t := byFunc[f]; isOftenUnclear(t) {
			fate := "were not understood"
			if s.unclear[f].EndedWith(history.ClientFailed) {
				fate = "were lost by the client program"
			}
			text := fmt.Sprintf("%s of %s answers to %s %s, and may hide a violation",
				textfmt.Number(t.unserved), textfmt.Number(t.total()), f, fate)
			if op := s.unclear[f]; op.Err != "" {
				text += "; " + checker.Cause(op)
			}
			return text
		}
	}
	return ""
}

func isOftenUnclear(replies tally) bool {
	return replies.unserved >= unclearMin && 100*replies.unserved >= unclearPercent*replies.total()
}

// describeThin says how the store hardly served, or returns "" if it served enough. Nodes that are starting
// cannot be expected to serve.
func (s *service) describeThin(start time.Duration, faults, restarts, bursts []history.FaultInterval) string {
	all := s.requestsSince(start)
	if all.served >= thinRequestsMin { // enough to judge the time between the restarts
		all.unserved -= s.unservedDuring(slices.Concat(restarts, bursts))
	}
	faults = slices.Concat(faults, restarts)
	slices.SortStableFunc(faults, func(a, b history.FaultInterval) int { return cmp.Compare(a.Start, b.Start) })
	if all.total() >= thinRequestsMin && all.served < thinAnswersMax && 100*all.served < thinPercent*all.total() {
		return fmt.Sprintf("the store hardly served: only %s of %s operations succeeded",
			textfmt.Number(all.served), textfmt.Number(all.total()))
	}
	if s.updates.served == 0 && s.updates.unserved >= silenceRequestsMin {
		return fmt.Sprintf("the store hardly served: none of %s updates succeeded", textfmt.Number(s.updates.unserved))
	}
	from, to, requests := s.dominantSilence(start)
	if requests >= silenceRequestsMin && timeWithout(faults, from, to) >= silenceHealthyMin {
		return fmt.Sprintf("the store hardly served: none of %s operations succeeded from %s to %s",
			textfmt.Number(requests), textfmt.Duration(from), textfmt.Duration(to))
	}
	return ""
}

// unservedDuring counts the requests that did not succeed in the seconds that begin within one of the spans.
func (s *service) unservedDuring(spans []history.FaultInterval) (count int) {
	for second, t := range s.bySecond.all {
		if slices.ContainsFunc(spans, func(span history.FaultInterval) bool { return span.Start <= second && second < span.End }) {
			count += t.unserved
		}
	}
	return count
}

// dominantSilence returns the stretch without a success that covers more than half of the history, and the
// number of requests in it. That number is 0 if there is no such stretch.
func (s *service) dominantSilence(since time.Duration) (from, to time.Duration, requests int) {
	seconds := slices.Sorted(maps.Keys(s.bySecond.all))
	first, _ := slices.BinarySearch(seconds, since)
	seconds = seconds[first:]
	var start time.Duration
	unserved := 0
	for _, second := range seconds {
		t := s.bySecond.all[second]
		if t.served > 0 {
			unserved = 0
			continue
		}
		if unserved == 0 {
			start = second
		}
		unserved += t.unserved
		if second-start > (seconds[len(seconds)-1]-seconds[0])/2 {
			from, to, requests = start, second, unserved
		}
	}
	return from, to, requests
}

// timeWithout returns for how long between from and to none of the faults was in force. The faults must be in
// order of their start.
func timeWithout(faults []history.FaultInterval, from, to time.Duration) (free time.Duration) {
	for _, f := range faults {
		free += max(0, min(f.Start, to)-from)
		from = max(from, f.End)
	}
	return free + max(0, to-from)
}
