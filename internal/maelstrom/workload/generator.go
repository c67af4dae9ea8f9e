package workload

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/history"
	"senkei/workloads"
)

// This file holds the request generators that the workloads share. A run has a main phase of random requests,
// and ends with a few requests to each node.
//
// The requests depend on the timing of real processes, so a seed repeats only a run's faults, and not its
// requests. It is therefore fine to change the order in which this code draws random numbers.

// A source chooses the requests for the main phase of a workload. It is told about each finished operation,
// so later requests can depend on earlier results.
type source interface {
	next(rng *rand.Rand, c workloads.Client) history.Input
	done(op history.Op)
}

// sourceFunc adapts a function to the source interface. It ignores the results of operations.
type sourceFunc func(rng *rand.Rand) history.Input

func (f sourceFunc) next(rng *rand.Rand, _ workloads.Client) history.Input { return f(rng) }
func (sourceFunc) done(history.Op)                                         {}

// The staggered generator gives requests to random free clients. The intervals between requests are random, with a mean
// of 1/rate seconds. The actual rate is lower if all clients are busy waiting for replies.
type staggered struct {
	source source
	rate   float64
	due    time.Duration
}

// catchUpMax limits how much lost time the staggered generator makes up. Sending overdue requests keeps the
// rate up when a timer fires late. But a long stall would end in a burst, so the generator skips requests
// that are overdue by more than catchUpMax.
const catchUpMax = 20 * time.Millisecond

func (s *staggered) Next(v workloads.View) workloads.Next {
	switch {
	case s.rate == 0:
		return workloads.Next{Status: workloads.Exhausted}
	case v.Now < s.due:
		return workloads.Next{Status: workloads.Pending, At: s.due}
	case len(v.Free) == 0:
		return workloads.Next{Status: workloads.Pending}
	}
	s.due = max(s.due, v.Now-catchUpMax) + time.Duration(2*v.Rand.Float64()/s.rate*float64(time.Second))
	c := v.Free[v.Rand.IntN(len(v.Free))]
	return workloads.Next{Status: workloads.Ready, Client: c, Input: s.source.next(v.Rand, c)}
}

func (s *staggered) Done(op history.Op) { s.source.done(op) }

// phases builds the two phases of a workload. The main phase takes its requests from s. The final phase waits
// for o.Settle, so that the replicas can converge, and then runs the given generator once. If that generator
// is nil, each node gets a few more requests from s at once. A node that restarted late would otherwise never be asked.
func (o Options) phases(s source, final workloads.Generator) workloads.Phases {
	switch {
	case final != nil:
		final = &delayed{Generator: final, wait: o.Settle}
	case o.Rate == 0:
		final = workloads.FinalReads(nil)
	default:
		requests := newFinalRequests(s, o.Nodes, finalRequestsPerNode*len(o.Nodes))
		requests.patience = o.Settle
		final = requests
	}

	return workloads.Phases{
		Main: &staggered{source: s, rate: o.Rate},
		Final: func() workloads.Generator {
			g := final
			final = workloads.FinalReads(nil) // run it only once: it asks all nodes, but Final is called for each node
			return g
		},
	}
}

// The delayed generator waits for a fixed time, and then behaves like the generator that it wraps.
type delayed struct {
	workloads.Generator
	wait  time.Duration
	start time.Duration // 0 before the first call of Next
}

func (d *delayed) Next(v workloads.View) workloads.Next {
	if d.start == 0 {
		d.start = v.Now + d.wait
	}
	if v.Now < d.start {
		return workloads.Next{Status: workloads.Pending, At: d.start}
	}
	return d.Generator.Next(v)
}

// clientFor picks a free client to send a request to node. It prefers a client that normally talks to node.
// Otherwise it redirects the first free client.
func clientFor(free []workloads.Client, node history.NodeID) workloads.Client {
	own := slices.IndexFunc(free, func(c workloads.Client) bool { return c.Node == node })
	c := free[max(own, 0)]
	c.Node = node
	return c
}

const (
	// finalAttemptsMax is how many final requests may fail on one node before the run stops trying that node.
	finalAttemptsMax = 3
	// finalRequestsPerNode applies to the workloads that have no final reads.
	finalRequestsPerNode = 3
	// timeoutMin is the shortest timeout of any workload.
	timeoutMin = time.Second
)

// finalRequests generates the requests that end a run, spread evenly over the nodes. One that fails is followed by
// another; see finalAttemptsMax.
type finalRequests struct {
	source   source
	waiting  []history.NodeID
	open     int
	failures map[history.NodeID]int

	// patience is how long a node is asked again if its requests time out. It may be waiting for an election.
	patience time.Duration
	began    time.Duration
}

// newFinalReads returns a generator of max(nodes, clients) reads.
func newFinalReads(nodes []history.NodeID, clients int) *finalRequests {
	read := sourceFunc(func(*rand.Rand) history.Input { return history.Input{F: history.Read} })
	return newFinalRequests(read, nodes, max(len(nodes), clients))
}

func newFinalRequests(s source, nodes []history.NodeID, count int) *finalRequests {
	f := &finalRequests{source: s, failures: map[history.NodeID]int{}}
	for i := range count {
		f.waiting = append(f.waiting, nodes[i%len(nodes)])
	}
	return f
}

func (f *finalRequests) Next(v workloads.View) workloads.Next {
	switch {
	case len(f.waiting) == 0 && f.open == 0:
		return workloads.Next{Status: workloads.Exhausted}
	case len(f.waiting) == 0 || len(v.Free) == 0:
		return workloads.Next{Status: workloads.Pending}
	}
	f.began = cmp.Or(f.began, v.Now)
	c := clientFor(v.Free, f.waiting[0])
	f.waiting = f.waiting[1:]
	f.open++
	return workloads.Next{Status: workloads.Ready, Client: c, Input: f.source.next(v.Rand, c)}
}

func (f *finalRequests) Done(op history.Op) {
	f.source.done(op)
	f.open--
	if op.Outcome == history.OK {
		return
	}
	f.failures[op.Node]++
	hasTimedOut := op.Outcome == history.Unknown && op.End-op.Start >= timeoutMin
	if f.failures[op.Node] < finalAttemptsMax || hasTimedOut && op.End-f.began < f.patience {
		f.waiting = append(f.waiting, op.Node)
	} else {
		f.waiting = slices.DeleteFunc(f.waiting, func(n history.NodeID) bool { return n == op.Node })
	}
}

// keyPool holds the integer keys that a workload currently uses. Each key is written at most writesMax times,
// and is then replaced by a fresh key.
type keyPool struct {
	keys      []pooledKey
	writesMax int
	used      int64 // the number of keys created so far, and so the name of the next key
}

type pooledKey struct {
	name   int64
	writes int
}

func newKeyPool(o Options) *keyPool {
	p := &keyPool{writesMax: o.WritesPerKey, used: int64(o.KeyCount)}
	for name := range p.used {
		p.keys = append(p.keys, pooledKey{name: name})
	}
	return p
}

// draw picks a random key from the pool. The choice is skewed so that requests often conflict: the first key
// is twice as likely as the second, the second twice as likely as the third, and so on.
func (p *keyPool) draw(rng *rand.Rand) *pooledKey {
	i := 0
	for rng.IntN(2) == 0 {
		i++
	}
	return &p.keys[i%len(p.keys)]
}

// drawWrite picks a random key, and returns a value that has not been written to that key before: 1, 2 and so on.
func (p *keyPool) drawWrite(rng *rand.Rand) (key int64, value history.Value) {
	k := p.draw(rng)
	if k.writes == p.writesMax {
		*k = pooledKey{name: p.used}
		p.used++
	}
	k.writes++
	return k.name, history.Int(int64(k.writes))
}

// integerKey converts the number n to a key, in the form that a history uses.
func integerKey(n int64) string { return history.KeyOf(history.Int(n)) }
