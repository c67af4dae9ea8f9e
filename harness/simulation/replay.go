package simulation

import (
	"cmp"
	"time"

	"senkei/history"
	"senkei/workloads"
)

// replay is a generator that issues planned operations: each when its time has come, its
// client is free and has done with those before.
type replay struct {
	coming  []Operation   // by At
	waiting [][]Operation // of each client: those whose time has come
	// retries makes a client repeat what did not succeed, after what it has still to do.
	retries bool
	// lasting makes it wait for more where nothing is left.
	lasting bool
	first   history.Process // the process of client 0; the next one of a client is clients() higher
	open    int
	tokens  map[int]history.Value // by client: of the lock that it was told last
}

// Again returns a generator that replays ops, sorted by At, in the loop of live runs. It issues
// each operation once it is due and its client has finished the earlier ones.
func Again(ops []Operation, clients int) workloads.Generator { return newReplay(ops, clients) }

// AskAll returns a generator for the loop of live runs whose clients, one after the other, ask for
// every input until it is answered.
func AskAll(all []history.Input, clients int) workloads.Generator {
	r := finalReads(all, clients)
	r.first = 0
	return r
}

func newReplay(ops []Operation, clients int) *replay {
	return &replay{coming: ops, waiting: make([][]Operation, clients), tokens: map[int]history.Value{}}
}

// Next gives the next operation of a client that is free.
func (r *replay) Next(v workloads.View) workloads.Next {
	for len(r.coming) > 0 && r.coming[0].At <= v.Now {
		op := r.coming[0]
		r.waiting[op.Client], r.coming = append(r.waiting[op.Client], op), r.coming[1:]
	}
	for _, c := range v.Free {
		if queue := r.waiting[c.Slot]; len(queue) > 0 {
			r.waiting[c.Slot] = queue[1:]
			r.open++
			c.Node = cmp.Or(queue[0].Node, c.Node)
			return workloads.Next{Status: workloads.Ready, Client: c, Input: r.named(c.Slot, queue[0].Input)}
		}
	}
	switch {
	case len(r.coming) > 0:
		return workloads.Next{Status: workloads.Pending, At: r.coming[0].At}
	case r.open > 0 || r.lasting:
		return workloads.Next{Status: workloads.Pending}
	default:
		return workloads.Next{Status: workloads.Exhausted}
	}
}

// named is a release with the token that the client was told in this run, rather than with that
// of the store which the plan was drawn with. A client without one releases what anybody holds, as
// who finds a lock stuck.
func (r *replay) named(client int, in history.Input) history.Input {
	if in.F == history.Release {
		in.Value = r.tokens[client]
		delete(r.tokens, client)
	}
	return in
}

// Done notes that a client is free again.
func (r *replay) Done(op history.Op) {
	r.open--
	if op.In.F == history.Acquire && op.Outcome == history.OK {
		r.tokens[int(op.Process-r.first)%len(r.waiting)] = op.Out.Value
	}
	if r.retries && op.Outcome != history.OK {
		client := int(op.Process-r.first) % len(r.waiting)
		r.waiting[client] = append(r.waiting[client], Operation{Client: client, Input: op.In})
	}
}

// finalReads asks the clients, one after the other, for every input until it is answered.
func finalReads(reads []history.Input, clients int) *replay {
	var ops []Operation
	for i, in := range reads {
		ops = append(ops, Operation{Client: i % clients, Input: in})
	}
	r := newReplay(ops, clients)
	r.retries, r.first = true, history.Readers
	return r
}

// Slot returns the slot of the client that a process of the plan's run belongs to. The final
// readers' slots come after all others.
func (p Plan) Slot(of history.Process) int {
	if of >= history.Readers {
		return p.Clients + int(of-history.Readers)%len(p.Nodes)
	}
	return int(of) % p.Clients
}

// memory is a recorder that keeps a history at hand.
type memory struct {
	*history.Builder
	givenUp int // faults that could not be had
}

func (m *memory) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	m.Builder.Invoke(p, n, in, now)
	return nil
}

func (m *memory) Complete(p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration) (history.Op, error) {
	return m.Builder.Complete(p, out, outcome, errText, now), nil
}

func (m *memory) Begin(id int, _, _ string, now time.Duration) error {
	m.Builder.Begin(id, now)
	return nil
}

func (m *memory) Inject(id int, kind, text string, _ any, failure error, now time.Duration) error {
	if failure != nil {
		m.givenUp++
		return nil
	}
	m.Builder.Inject(id, kind, text, now)
	return nil
}

func (m *memory) Heal(id int, _, _ string, _ any, failure error, now time.Duration) error {
	if failure == nil {
		m.Builder.Heal(id, now)
	}
	return nil
}

func (m *memory) Leader(n history.NodeID, term uint64, now time.Duration) error {
	m.Builder.Leader(n, term, now)
	return nil
}
