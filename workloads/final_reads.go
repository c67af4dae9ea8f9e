package workloads

import (
	"slices"

	"senkei/history"
)

// readAttemptsMax limits the attempts at each final read.
const readAttemptsMax = 5

// finalReads generates the final phase of a run, which reads the data back after the faults are healed. It
// sends a fixed list of requests, usually one per key. A request that does not end OK goes to the back of the
// list, to be retried.
//
// Each request goes to a random free client. The requests thus spread over the nodes, and a node that does
// not answer holds up only its own clients.
type finalReads struct {
	waiting []attempt
	open    map[history.Process]attempt
	// dequeuesMax bounds the elements taken from one queue, since a broken queue may never become empty.
	dequeuesMax int
}

// attempt is one try at a request. Attempts are numbered from 1.
type attempt struct {
	input  history.Input
	number int
	taken  int // the elements that earlier dequeues of the key have returned
}

// FinalReads returns a generator that reads each key once, for use as a workload's final phase. A read that does not
// succeed is retried, up to five attempts in all.
func FinalReads(keys []string) Generator {
	return finalRequests(keys, history.Input{F: history.Read}, 0)
}

// finalRequests is like FinalReads, but sends the given request for each key instead of a read. If that is a
// dequeue, it is repeated until the queue is empty or has returned dequeuesMax elements.
func finalRequests(keys []string, in history.Input, dequeuesMax int) Generator {
	all := make([]history.Input, len(keys))
	for i, key := range keys {
		all[i] = in
		all[i].Key = key
	}
	return newFinalReads(all, dequeuesMax)
}

// finalInputs returns a final-phase generator that sends each of the given requests.
func finalInputs(all []history.Input) Generator { return newFinalReads(all, 0) }

func newFinalReads(all []history.Input, dequeuesMax int) Generator {
	f := &finalReads{open: map[history.Process]attempt{}, dequeuesMax: dequeuesMax}
	for _, in := range all {
		f.waiting = append(f.waiting, attempt{input: in, number: 1})
	}
	return withBackoff(f, failureBackoff)
}

// Next gives the next waiting request to a random free client.
func (f *finalReads) Next(v View) Next {
	switch {
	case len(f.waiting) == 0 && len(f.open) == 0:
		return Next{Status: Exhausted}
	case len(f.waiting) == 0 || len(v.Free) == 0:
		return Next{Status: Pending}
	}
	c, a := pick(v.Rand, v.Free), f.waiting[0]
	f.waiting = f.waiting[1:]
	f.open[c.Process] = a
	return Next{Status: Ready, Client: c, Input: a.input}
}

// Done is called when one of the final requests completes. If the request did not succeed, it is queued again,
// up to readAttemptsMax attempts in all.
func (f *finalReads) Done(op history.Op) {
	a, ours := f.open[op.Process]
	delete(f.open, op.Process)
	switch {
	case !ours:
	case op.Outcome != history.OK && a.number < readAttemptsMax:
		f.waiting = append(f.waiting, attempt{input: a.input, number: a.number + 1, taken: a.taken})
	case op.Outcome == history.OK && op.In.F == history.Dequeue && op.Out.Value != history.Absent:
		// The store is a queue, and may hold more elements. Keep dequeuing until it is empty.
		if a.taken+1 < f.dequeuesMax {
			f.waiting = append(f.waiting, attempt{input: a.input, number: 1, taken: a.taken + 1})
		}
	}
}

// keysOf returns the keys that the requests touch, sorted.
func keysOf(requests []history.Input) []string {
	var keys []string
	for _, in := range requests {
		if in.F.SpansKeys() { // its key is only a prefix
			continue
		}
		if in.F != history.Txn {
			keys = append(keys, in.Key)
			continue
		}
		for m := range in.Value.Micros() {
			keys = append(keys, m.Key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
