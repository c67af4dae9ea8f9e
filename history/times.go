package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"senkei/history/instant"
)

// How the times of events become nanoseconds since the run began. Most files have whole numbers
// of these, and cost nothing here. Any other time stays as its file tells it until the others are
// known, because they tell its unit.

// stamp is a time that is no whole number, or cannot be read.
type stamp struct {
	time instant.Time
	err  error
}

// stampZero is the time 0, as opposed to none.
var stampZero = stamp{}

// Stamp sets the time of the event as its file tells it: a whole number, or anything that
// instant.Parse reads. What it cannot read is an error only where the order of events rests on
// times, and else a note.
func (e *Event) Stamp(text string) {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		e.Time, e.stamp = 0, &stamp{}
		e.stamp.time, e.stamp.err = instant.Parse(text)
	case n == 0:
		e.Time, e.stamp = 0, &stampZero
	default:
		e.Time, e.stamp = n, nil
	}
}

// told returns the time as the file tells it.
func (e *Event) told() (instant.Time, error) {
	if e.stamp != nil {
		return e.stamp.time, e.stamp.err
	}
	return instant.Int(e.Time), nil
}

// isTimed reports whether the event has a time, be it 0.
func (e *Event) isTimed() bool { return e.Time != 0 || e.stamp != nil }

// times converts a file's times to nanoseconds.
type times struct {
	scale  instant.Scale
	dates  bool  // they are no nanoseconds since the run began
	origin int64 // when it began: the first of them
	wrong  int   // how many could not be read
	first  error // what was wrong with the first of these
}

func newTimes(o Options) times { return times{scale: instant.Scale{Unit: o.Unit}} }

// sentences returns what a person should know of the times.
func (t *times) sentences() []string {
	if t.wrong == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Times that could not be read, and are left out: %d. The first, on %v.", t.wrong, t.first)}
}

// see takes note of the time of an event, so that the first few hundred settle what the times of the
// file count.
func (t *times) see(e *Event) {
	if told, err := e.told(); err == nil {
		t.scale.See(told)
	}
	t.dates = !t.scale.Plain()
}

// since sets the time of an event to what it is since the run began, and returns it as it is
// since whatever the file counts from. Where it cannot be read, both are 0.
func (t *times) since(e *Event, line int) int64 {
	if e.stamp == nil && !t.dates || !e.isTimed() {
		e.Time = max(e.Time, 0)
		return e.Time
	}
	told, err := e.told()
	var at int64
	if err == nil {
		at, err = t.scale.At(told)
	}
	if err != nil {
		if t.wrong++; t.wrong == 1 {
			t.first = Wrong(line, "%v", err)
		}
		e.Time = 0
		return 0
	}
	if t.origin == 0 && t.scale.Dated() {
		t.origin = at
	}
	e.Time = max(at-t.origin, 0)
	return at
}

// byTime sorts events by their times, which all have to be readable and comparable.
func (a *Assembler) byTime() error {
	a.times = newTimes(a.options)
	timed := false
	for i := range a.kept {
		a.times.see(&a.kept[i].Event)
		timed = timed || a.kept[i].isTimed()
	}
	if !timed && len(a.kept) > 0 {
		return Wrong(0, `no event has a time, by which all are to be ordered; write it into the field "time", or leave out --order time`)
	}
	for i := range a.kept {
		e := &a.kept[i]
		e.Index = nil
		at, err := a.placed(e)
		switch {
		case err == nil:
			e.at = at
		case e.Type != typeInfo:
			return Wrong(e.line, "%v", err)
		default: // nothing is judged by when it happened
			e.at = a.before(i)
		}
	}
	slices.SortStableFunc(a.kept, func(x, y kept) int { return cmp.Compare(x.at, y.at) })
	if ties := a.ties(); ties > 0 {
		a.Note("%d of %d events have the same time as an event of another client. Nothing says which came first, so they count as concurrent; finer times might show more.", ties, len(a.kept))
	}
	a.overlap()
	return nil
}

// ties counts the events that have the same time as others, and could stand in several orders that
// differ in what overlaps.
func (a *Assembler) ties() (events int) {
	for from := 0; from < len(a.kept); {
		to := from + 1
		for to < len(a.kept) && a.kept[to].at == a.kept[from].at {
			to++
		}
		if isTie(a.kept[from:to]) {
			events += to - from
		}
		from = to
	}
	return events
}

// before returns when the last event before this one happened of the same process.
func (a *Assembler) before(i int) int64 {
	for j := i - 1; j >= 0; j-- {
		if processName(&a.kept[j].Event) == processName(&a.kept[i].Event) {
			return a.kept[j].at
		}
	}
	return 0
}

// isTie reports whether events of one time could stand in several orders that differ in what
// overlaps: one client's operation ends there, and another one's begins.
func isTie(events []kept) bool {
	var begins, ends, several bool
	first := ""
	for _, e := range events {
		if e.Type == typeInfo {
			continue
		}
		begins, ends = begins || e.Type == typeInvoke, ends || e.Type != typeInvoke
		p := processName(&e.Event)
		several = several || first != "" && p != first
		first = p
	}
	return begins && ends && several
}

// halves are the events at which an operation begins and ends, by their place in kept; -1 is none.
type halves struct{ begin, end int }

// overlap puts events of one time into an order in which operations overlap as much as they can, so
// that no order is invented, see instant.Order. Where a client begins something before its last
// operation has ended, what it begins is of a process of its own.
func (a *Assembler) overlap() {
	edges, pairs := a.edges()
	instant.NewOrder().Sort(edges)
	sorted := make([]kept, 0, len(a.kept))
	open := map[int]instant.Edge{} // by client
	for _, edge := range edges {
		at := pairs[edge.Op].begin
		if edge.Ends {
			at = pairs[edge.Op].end
		}
		last, busy := open[edge.Client]
		switch {
		case edge.Alone:
		case edge.Ends && last.Op == edge.Op:
			delete(open, edge.Client)
		case !edge.Ends && busy && last.To == edge.From:
			own := a.unnumbered()
			for _, i := range []int{pairs[edge.Op].begin, pairs[edge.Op].end} {
				if i >= 0 {
					a.kept[i].Process, a.kept[i].Client = &own, processName(&a.kept[i].Event)
				}
			}
		case !edge.Ends:
			open[edge.Client] = edge
		}
		sorted = append(sorted, a.kept[at])
	}
	a.kept = sorted
}

// edges returns where operations begin and end, of events that are sorted by time.
func (a *Assembler) edges() (edges []instant.Edge, pairs []halves) {
	numbers := map[string]int{}
	number := func(of string) int {
		if _, known := numbers[of]; !known {
			numbers[of] = len(numbers)
		}
		return numbers[of]
	}
	open := map[int]int{} // by client: the edge that began its operation
	for i := range a.kept {
		e := &a.kept[i]
		edge := instant.Edge{From: e.at, To: instant.Never, Client: number(processName(&e.Event)), Key: -1 - i, Op: len(pairs)}
		begin, begun := open[edge.Client]
		switch {
		case e.Process != nil && *e.Process < 0, e.Type != typeInvoke && !begun: // it waits for nothing
			edge.Alone = true
			pairs = append(pairs, halves{i, -1})
		case e.Type == typeInvoke:
			edge.Key = number("key " + e.Key)
			open[edge.Client] = len(edges)
			pairs = append(pairs, halves{i, -1})
		default:
			delete(open, edge.Client)
			first := &edges[begin]
			first.To = e.at
			if edge.From, edge.To, edge.Op, edge.Ends = first.From, e.at, first.Op, true; e.Type != typeInfo { // when a client gave up says nothing
				edge.Key = first.Key
			}
			pairs[edge.Op].end = i
		}
		edges = append(edges, edge)
	}
	return edges, pairs
}

// placed returns when an event happened.
func (a *Assembler) placed(e *kept) (int64, error) {
	if !e.isTimed() {
		return 0, errors.New("the event has no time, by which the others are ordered; add it")
	}
	told, err := e.told()
	if err != nil {
		return 0, err
	}
	return a.times.scale.At(told)
}
