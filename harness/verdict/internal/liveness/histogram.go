package liveness

import (
	"iter"
	"time"
)

// This file lets the availability check count events over time, without keeping the operations in memory. An
// event is the start or the end of a client operation. serviceStats keeps one histogram for each of these:
//
//   - the starts of writes;
//   - the acknowledgements of writes;
//   - the starts of all operations;
//   - the ends of all operations;
//   - the moments at which an operation showed that the store did not serve.
//
// An empty bucket does not always mean that the store was unavailable: Senkei itself may have been stalled
// (see Stalls), or have held back the writes. Such a bucket is marked as unobserved, and does not count as a
// gap in service.

// bucketWidth is the bucket width of a timeHistogram.
const bucketWidth = 10 * time.Millisecond

// timeHistogram counts events in buckets of bucketWidth. The first bucket starts at "from". The histogram's
// size does not depend on the number of events.
type timeHistogram struct {
	from   time.Duration
	counts []int32 // the number of events in each bucket, or unobserved
}

// unobserved replaces the count of 0 in a histogram bucket if Senkei itself was stalled at the time. An empty
// bucket normally suggests that the store was unavailable, but in this case the store is not to blame.
const unobserved = -1

func newTimeHistogram(from, to time.Duration) timeHistogram {
	return timeHistogram{from, make([]int32, max(0, to-from)/bucketWidth+1)}
}

func (t timeHistogram) add(at time.Duration) {
	if i := int((at - t.from) / bucketWidth); at >= t.from && i < len(t.counts) {
		t.counts[i]++
	}
}

// markUnobserved records that Senkei itself was stalled between the two times. It gives the special count
// unobserved to each empty bucket in that interval. No events may be added to t afterwards.
func (t timeHistogram) markUnobserved(from, to time.Duration) {
	for at := max(from, t.from); at < to; at += bucketWidth {
		if i := int((at - t.from) / bucketWidth); i < len(t.counts) && t.counts[i] == 0 {
			t.counts[i] = unobserved
		}
	}
}

// eventGap is an interval without events.
type eventGap struct {
	from, to time.Duration
	length   time.Duration // excludes any time in which Senkei itself was stalled (see markUnobserved)
}

// gaps yields the parts of [from, to] between one event and the next, in order.
func (t timeHistogram) gaps(from, to time.Duration) iter.Seq[eventGap] {
	return func(yield func(eventGap) bool) {
		last, blind := from, time.Duration(0)
		for i := int((from - t.from) / bucketWidth); i <= len(t.counts); i++ { // one more, to close the last gap
			at := min(t.from+time.Duration(i)*bucketWidth, to)
			if i < len(t.counts) && t.counts[i] <= 0 && at < to {
				if t.counts[i] == unobserved {
					blind += bucketWidth
				}
				continue
			}
			if !yield(eventGap{last, at, at - last - blind}) || at == to {
				return
			}
			last, blind = at, 0
		}
	}
}

// gap returns the length and start of the longest of the gaps in [from, to].
func (t timeHistogram) gap(from, to time.Duration) (longest, since time.Duration) {
	for g := range t.gaps(from, to) {
		if g.length > longest {
			longest, since = g.length, g.from
		}
	}
	return longest, since
}

// cumulative returns a function that counts the events before a given time.
func (t timeHistogram) cumulative() func(at time.Duration) int {
	sums := make([]int, len(t.counts)+1)
	for i, n := range t.counts {
		sums[i+1] = sums[i] + int(n)
	}
	return func(at time.Duration) int { return sums[min(max(0, int((at-t.from)/bucketWidth)), len(t.counts))] }
}
