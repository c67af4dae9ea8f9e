package workloads

import (
	"math"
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
	more    continuation // nil if one request reads a whole key
}

// continuation returns the request that reads on after a successful one, or false if the key has been read to its end.
// parts counts the key's successful requests, including op.
type continuation func(op history.Op, parts int) (history.Input, bool)

// attempt is one try at a request. Attempts are numbered from 1.
type attempt struct {
	input  history.Input
	number int
	parts  int // the earlier requests that this one continues
}

// FinalReads returns a generator that reads each key once, for use as a workload's final phase. A read that does not
// succeed is retried, up to five attempts in all.
func FinalReads(keys []string) Generator {
	return finalRequests(keys, history.Input{F: history.Read}, nil)
}

// finalRequests is like FinalReads, but sends the given request for each key instead of a read.
func finalRequests(keys []string, in history.Input, more continuation) Generator {
	all := make([]history.Input, len(keys))
	for i, key := range keys {
		all[i] = in
		all[i].Key = key
	}
	return newFinalReads(all, more)
}

// finalInputs returns a final-phase generator that sends each of the given requests.
func finalInputs(all []history.Input) Generator { return newFinalReads(all, nil) }

func newFinalReads(all []history.Input, more continuation) Generator {
	f := &finalReads{open: map[history.Process]attempt{}, more: more}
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
		f.waiting = append(f.waiting, attempt{input: a.input, number: a.number + 1, parts: a.parts})
	case op.Outcome == history.OK && f.more != nil:
		if in, ok := f.more(op, a.parts+1); ok {
			f.waiting = append(f.waiting, attempt{input: in, number: 1, parts: a.parts + 1})
		}
	}
}

// partsMax bounds the final requests on a key that has had the given number of requests, since a broken queue or log
// may never end. Each request has added at most one element. The margin is for a store that delivers some of them twice.
func partsMax(requests int) int { return 2*min(requests, math.MaxInt/4) + 10 }

// untilEmpty repeats a dequeue until it finds nothing. It repeats no other request.
func untilEmpty(requests int) continuation {
	return func(op history.Op, parts int) (history.Input, bool) {
		tookElement := op.In.F == history.Dequeue && op.Out.Value != history.Absent
		return op.In, tookElement && parts < partsMax(requests)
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
