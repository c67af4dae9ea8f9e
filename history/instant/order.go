package instant

import (
	"cmp"
	"math"
	"slices"
)

// Times say when each operation began and ended, but a history is one order of all these moments.
// Nothing says what came first at one instant, so operations that touch there
// overlap: one begins before the other ends. A client still does one thing after the other, as
// far as that invents no order between clients: where two of them each end one operation of a key
// and begin the next at the same instant, one has to give way.
//
//	client 0:  write 1 at 10–20, read at 20–30
//	client 1:  write 2 at 15–20
//
// At 20 write 1 ends, then the read begins, and then write 2 ends.

// Edge is where an operation begins or ends.
type Edge struct {
	From, To    int64 // when the operation began and ended; Never if nobody knows by when it took effect
	Ends        bool
	Alone       bool // nobody knows whose operation it is
	Client, Key int  // numbers for whose it is, and of what
	Op          int  // a number for the operation
}

// Never is the end of an operation of which nobody knows by when it took effect.
const Never = math.MaxInt64

// At returns when that is.
func (e *Edge) At() int64 {
	if e.Ends {
		return e.To
	}
	return e.From
}

// Order puts the edges of operations in order. It may do so piece by piece. Start at NewOrder.
type Order struct {
	until    map[int]int64 // by client: when its last operation ended
	parallel map[int]bool  // clients that do several things at a time, as a pool of connections does

	// What happens at one instant:
	clients []int          // in the order of their first edge
	queues  map[int][]Edge // what each of them does
	waiting map[int]int    // by key: operations that are still to begin
	own     map[[2]int]int // by client and key: the same
	placed  []Edge
}

// NewOrder returns an Order that has seen nothing.
func NewOrder() *Order {
	return &Order{until: map[int]int64{}, parallel: map[int]bool{}, queues: map[int][]Edge{}, waiting: map[int]int{}, own: map[[2]int]int{}}
}

// Parallel is how many clients are known to do several things at a time.
func (o *Order) Parallel() int { return len(o.parallel) }

// Sort sorts edges, and returns how many ends had to wait for the beginning of another operation at
// the same instant. The edges of one client that are equal have to stand in its own order.
func (o *Order) Sort(edges []Edge) (touching int) {
	slices.SortStableFunc(edges, func(a, b Edge) int { return cmp.Or(cmp.Compare(a.At(), b.At()), cmp.Compare(a.To, b.To)) })
	for i := range edges {
		if e := &edges[i]; !e.Ends && !e.Alone {
			if last, before := o.until[e.Client]; before && e.From < last {
				o.parallel[e.Client] = true
			}
			if e.To != Never {
				o.until[e.Client] = max(o.until[e.Client], e.To)
			}
		}
	}
	for from := 0; from < len(edges); {
		to := from + 1
		for to < len(edges) && edges[to].At() == edges[from].At() {
			to++
		}
		if to > from+1 {
			touching += o.arrange(edges[from:to])
		}
		from = to
	}
	return touching
}

// line returns the sequence that an edge belongs to: its client's, or one of its own if the client has no order.
func (o *Order) line(e *Edge) int {
	if !e.Alone && !o.parallel[e.Client] {
		return e.Client
	}
	return -1 - e.Op
}

// arrange puts edges of one instant in order, and returns how many ends had to wait.
func (o *Order) arrange(edges []Edge) (waited int) {
	if !slices.ContainsFunc(edges, func(e Edge) bool { return e.Ends != edges[0].Ends }) {
		return 0 // no order between them means anything
	}
	o.fill(edges)
	for o.placed = o.placed[:0]; len(o.placed) < len(edges); {
		before := len(o.placed)
		for _, c := range o.clients {
			queue := o.queues[c]
			for len(queue) > 0 && o.place(c, queue[0]) {
				queue = queue[1:]
			}
			o.queues[c] = queue
			if len(queue) > 0 && before == 0 {
				waited++
			}
		}
		if len(o.placed) == before {
			o.yield()
		}
	}
	copy(edges, o.placed)
	return waited
}

// fill sorts edges by whose they are: first what ends, then what begins, and perhaps ends, there.
func (o *Order) fill(edges []Edge) {
	o.clients = o.clients[:0]
	clear(o.queues)
	clear(o.waiting)
	clear(o.own)
	for _, older := range []bool{true, false} {
		for _, e := range edges {
			if older != (e.Ends && e.From < e.To) {
				continue
			}
			c := o.line(&e)
			if _, known := o.queues[c]; !known {
				o.clients = append(o.clients, c)
			}
			o.queues[c] = append(o.queues[c], e)
			if !e.Ends {
				o.waiting[e.Key]++
				o.own[[2]int{c, e.Key}]++
			}
		}
	}
}

// place puts an edge next if it may be: an operation ends when no other client is still to begin
// one of the same key.
func (o *Order) place(c int, e Edge) bool {
	key := e.Key
	switch {
	case !e.Ends:
		o.waiting[key]--
		o.own[[2]int{c, key}]--
	case o.waiting[key] > o.own[[2]int{c, key}]:
		return false
	}
	o.placed = append(o.placed, e)
	return true
}

// yield lets the first client that can begin its operations before the others have ended.
func (o *Order) yield() {
	for _, c := range o.clients {
		begins := func(e Edge) bool { return !e.Ends }
		if queue := o.queues[c]; slices.ContainsFunc(queue, begins) {
			slices.SortStableFunc(queue, func(a, b Edge) int {
				switch {
				case begins(a) == begins(b):
					return 0
				case begins(a):
					return -1
				}
				return 1
			})
			return
		}
	}
}
