package simulation

import (
	"cmp"

	"senkei/history"
	"senkei/workloads"
)

// planGenerator is a workloads.Generator that issues a fixed list of operations. An operation starts once it
// is due and its client has finished all earlier operations.
type planGenerator struct {
	pending []Operation   // not yet due, sorted by At
	waiting [][]Operation // due operations, by client
	// If `retries` is set, an unsuccessful operation goes to the back of its client's queue, to be tried
	// again.
	retries bool
	// If openEnded is set, the generator never reports that it is exhausted. It waits for more operations instead.
	openEnded bool
	first     history.Process // client i runs the processes first+i, first+i+len(waiting), and so on
	open      int
	tokens    map[int]history.Value // latest lock token acquired, by client
}

// Again returns a generator that replays ops in a run against real nodes. The operations must be sorted by
// At. Each operation is issued once it is due and its client has finished all earlier operations.
func Again(ops []Operation, clients int) workloads.Generator { return newPlanGenerator(ops, clients) }

// AskAll returns a generator that issues the given inputs in a run against real nodes. It distributes the
// inputs round-robin over the clients, and retries each input until it succeeds.
func AskAll(all []history.Input, clients int) workloads.Generator {
	r := finalReads(all, clients)
	r.first = 0
	return r
}

func newPlanGenerator(ops []Operation, clients int) *planGenerator {
	return &planGenerator{pending: ops, waiting: make([][]Operation, clients), tokens: map[int]history.Value{}}
}

// Next implements workloads.Generator. It looks for an idle client that has an operation due, and returns
// that operation.
func (r *planGenerator) Next(v workloads.View) workloads.Next {
	for len(r.pending) > 0 && r.pending[0].At <= v.Now {
		op := r.pending[0]
		r.waiting[op.Client], r.pending = append(r.waiting[op.Client], op), r.pending[1:]
	}
	for _, c := range v.Free {
		if queue := r.waiting[c.Slot]; len(queue) > 0 {
			r.waiting[c.Slot] = queue[1:]
			r.open++
			c.Node = cmp.Or(queue[0].Node, c.Node)
			return workloads.Next{Status: workloads.Ready, Client: c, Input: r.withActualToken(c.Slot, queue[0].Input)}
		}
	}
	switch {
	case len(r.pending) > 0:
		return workloads.Next{Status: workloads.Pending, At: r.pending[0].At}
	case r.open > 0 || r.openEnded:
		return workloads.Next{Status: workloads.Pending}
	default:
		return workloads.Next{Status: workloads.Exhausted}
	}
}

// withActualToken fills in the lock token of a release operation. It returns other inputs unchanged. A plan
// is made before the run, so its tokens are made up (see inMemoryStore). The release must instead carry the
// token that the client really acquired.
//
// If the client has no token, the release is sent without one. It then frees the lock no matter who holds it,
// like a user who breaks a stuck lock.
func (r *planGenerator) withActualToken(client int, in history.Input) history.Input {
	if in.F == history.Release {
		in.Value = r.tokens[client]
		delete(r.tokens, client)
	}
	return in
}

// Done records the completion of an operation.
func (r *planGenerator) Done(op history.Op) {
	r.open--
	if op.In.F == history.Acquire && op.Outcome == history.OK {
		r.tokens[int(op.Process-r.first)%len(r.waiting)] = op.Out.Value
	}
	if r.retries && op.Outcome != history.OK {
		client := int(op.Process-r.first) % len(r.waiting)
		r.waiting[client] = append(r.waiting[client], Operation{Client: client, Input: op.In})
	}
}

// finalReads returns a generator for the reads at the end of a run. It distributes the reads round-robin over
// the clients, and retries each read until it succeeds.
func finalReads(reads []history.Input, clients int) *planGenerator {
	var ops []Operation
	for i, in := range reads {
		ops = append(ops, Operation{Client: i % clients, Input: in})
	}
	r := newPlanGenerator(ops, clients)
	r.retries, r.first = true, history.Readers
	return r
}

// Slot maps a process number in the history to the index of the client that ran the process. The ordinary
// clients have the indexes 0 to p.Clients-1. The reads at the end of a run are made by extra clients, whose
// indexes start at p.Clients.
func (p Plan) Slot(of history.Process) int {
	if of >= history.Readers {
		return p.Clients + int(of-history.Readers)%len(p.Nodes)
	}
	return int(of) % p.Clients
}
