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
	// If retries is set, an unsuccessful operation goes to the back of its client's queue, to be tried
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
func (g *planGenerator) Next(v workloads.View) workloads.Next {
	for len(g.pending) > 0 && g.pending[0].At <= v.Now {
		op := g.pending[0]
		g.waiting[op.Client], g.pending = append(g.waiting[op.Client], op), g.pending[1:]
	}
	for _, c := range v.Free {
		if queue := g.waiting[c.Slot]; len(queue) > 0 {
			g.waiting[c.Slot] = queue[1:]
			g.open++
			c.Node = cmp.Or(queue[0].Node, c.Node)
			return workloads.Next{
				Status: workloads.Ready, Client: c, Input: g.withActualToken(c.Slot, queue[0].Input), Fallback: queue[0].Fallback,
			}
		}
	}
	switch {
	case len(g.pending) > 0:
		return workloads.Next{Status: workloads.Pending, At: g.pending[0].At}
	case g.open > 0 || g.openEnded:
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
func (g *planGenerator) withActualToken(client int, in history.Input) history.Input {
	if in.F == history.Release {
		in.Value = g.tokens[client]
		delete(g.tokens, client)
	}
	return in
}

// Done records the completion of an operation.
func (g *planGenerator) Done(op history.Op) {
	g.open--
	if op.In.F == history.Acquire && op.Outcome == history.OK {
		g.tokens[int(op.Process-g.first)%len(g.waiting)] = op.Out.Value
	}
	if g.retries && op.Outcome != history.OK {
		client := int(op.Process-g.first) % len(g.waiting)
		g.waiting[client] = append(g.waiting[client], Operation{Client: client, Input: op.In})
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
