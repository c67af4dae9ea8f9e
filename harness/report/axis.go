package report

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// eventAxis is the non-linear time axis of the violation drawing (see violationView). A violation's
// operations are often a millisecond long and seconds apart, so a linear scale would show neither the
// operations nor their overlaps.
//
// Instead, every event gets its own x coordinate, in history order, and every operation's bar is at least as
// wide as its label. The remaining width is divided among the gaps between events, in proportion to the
// square root of each gap's duration.
type eventAxis struct {
	events []event
	x      []float64
}

// event is the start or end of an operation, a fault or a leadership. It has a position in the history, and a
// time in microseconds.
type event struct {
	position int
	us       int64
}

// noPosition is the position of an event that the history does not record, such as a status poll.
const noPosition = -1

// eventAt returns an event that has only a time.
func eventAt(us int64) event { return event{noPosition, us} }

// minDistance requires two events, given by their history positions, to be at least width pixels apart.
type minDistance struct {
	from, to int
	width    float64
}

// minGap is the minimum distance between adjacent events, in pixels.
const minGap = 14

// newEventAxis assigns each event an x coordinate between "left" and "left+width".
//
// Some pairs of events must be a minimum distance apart, and the needs argument lists them. If those
// distances do not fit in the given width, the axis extends further to the right.
func newEventAxis(events []event, needs []minDistance, left, width float64) eventAxis {
	events = slices.Clone(events)
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.position, b.position) })
	events = slices.CompactFunc(events, func(a, b event) bool { return a.position == b.position })
	s := eventAxis{events: events, x: make([]float64, len(events))}
	if len(events) == 0 {
		return s
	}
	s.x[0] = left
	var weight float64
	for i := 1; i < len(events); i++ {
		s.x[i] = s.x[i-1] + minGap
		for _, n := range needs {
			if n.to == events[i].position {
				s.x[i] = max(s.x[i], math.Ceil(s.at(n.from)+n.width))
			}
		}
		weight += s.weight(i)
	}
	spare := left + width - s.x[len(s.x)-1]
	if spare <= 0 || weight == 0 {
		return s
	}
	var moved float64
	for i := 1; i < len(s.x); i++ {
		moved += spare * s.weight(i) / weight
		s.x[i] += math.Floor(moved)
	}
	return s
}

// weight determines how wide the gap between events i-1 and i is drawn. Each gap first gets its minimum width,
// and any pixels left over are then shared out in proportion to the weights. A gap's weight is the square root
// of its duration.
func (a eventAxis) weight(i int) float64 {
	return math.Sqrt(math.Max(float64(a.events[i].us-a.events[i-1].us), 1))
}

// at returns the x coordinate of the event with the given position in the history. It panics if that event is
// not on the axis.
func (a eventAxis) at(position int) float64 {
	i, ok := slices.BinarySearchFunc(a.events, position, func(e event, p int) int { return cmp.Compare(e.position, p) })
	if !ok {
		panic("report: position without a place on the violation view")
	}
	return a.x[i]
}

// place returns the x coordinate of any event, by interpolating its time between the surrounding events of the axis. It
// returns "left" for an event before the first, and "right" for one after the last.
func (a eventAxis) place(e event, left, right float64) float64 {
	// Times may tie, so the position decides the order if there is one.
	next := sort.Search(len(a.events), func(i int) bool {
		if e.position == noPosition {
			return a.events[i].us >= e.us
		}
		return a.events[i].position >= e.position
	})
	switch {
	case next == len(a.events):
		return right
	case a.events[next].position == e.position:
		return a.x[next]
	case next == 0:
		return left
	}

	before, after := a.events[next-1].us, a.events[next].us
	share := min(max(float64(e.us-before)/float64(max(after-before, 1)), 0), 1)
	return math.Round(a.x[next-1] + (a.x[next]-a.x[next-1])*share)
}

// last returns the x coordinate of the last event.
func (a eventAxis) last() float64 { return a.x[len(a.x)-1] }
