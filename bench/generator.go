package main

import (
	"math/rand/v2"

	"senkei/history"
)

// A simulatedObject is a correct, in-memory implementation of a data type, such as a register or a queue. The
// benchmark generates valid histories by running random requests against it, one at a time.
type simulatedObject interface {
	// request returns the nth request of a history, without executing it. `lost` is true if the client will
	// get no response to this request.
	request(r *rand.Rand, n int, lost bool) history.Input
	// apply executes a request atomically and returns its result. The generator calls apply at the moment when the
	// request takes effect. For a lost request, that may be much later or never.
	apply(r *rand.Rand, in history.Input) history.Output
}

// phase is the progress of a client's current operation.
type phase uint8

const (
	idle        phase = iota
	invoked           // the request is in flight
	invokedLost       // the request is in flight, and will get no response
	answered          // the request took effect, and the response is in flight
)

// generator generates a linearizable history by simulating concurrent clients of an in-memory object, such as a
// register. The same parameters and random seed always give the same history.
//
// Each operation goes through three steps: it is invoked, it takes effect, and it completes. The generator
// repeatedly picks a random client and performs that client's next step. A client invokes its next operation as
// soon as the previous one completes, so every client normally has an operation open.
//
// Some operations are lost: they get no response, so their outcome is unknown. A lost operation takes effect
// later or never, and its client continues under a new process ID.
type generator struct {
	row
	kind
	r         *rand.Rand
	object    simulatedObject
	ops       []history.Op
	clients   []simulatedClient
	lost      []int // unanswered operations that may still take effect
	open      int   // the number of clients that are not idle
	position  int   // position of the next event
	processes int   // the number of process IDs used so far
}

type simulatedClient struct {
	phase
	process history.Process
	op      int
}

func newGenerator(w row, k kind, r *rand.Rand) *generator {
	e := &generator{
		row: w, kind: k, r: r, object: k.newObject(w),
		ops: make([]history.Op, 0, w.Operations), processes: w.Clients,
	}
	for i := range w.Clients {
		e.clients = append(e.clients, simulatedClient{process: history.Process(i)})
	}
	return e
}

// run returns the operations, sorted by Invoke.
func (e *generator) run() []history.Op {
	for len(e.ops) < e.Operations || e.open > 0 {
		if at := e.r.IntN(len(e.clients) + len(e.lost)); at < len(e.clients) {
			e.step(&e.clients[at])
		} else {
			e.resolveLost(at - len(e.clients))
		}
	}
	return e.ops
}

// step moves client c's current operation to its next phase: invoked, applied to the object, or completed.
// The generated history is linearizable because each request is applied after its invocation and before its
// completion.
func (e *generator) step(c *simulatedClient) {
	switch c.phase {
	case idle:
		mayBegin := e.open == 0 || !e.mustRunAlone(len(e.ops))
		if len(e.ops) < e.Operations && mayBegin {
			e.invoke(c)
		}
	case invoked:
		op := &e.ops[c.op]
		op.Out = e.object.apply(e.r, op.In)
		c.phase = answered
	case invokedLost:
		e.lost = append(e.lost, c.op)
		c.process = history.Process(e.processes)
		e.processes++
		e.next(c)
	case answered:
		op := &e.ops[c.op]
		op.Outcome, op.Complete = history.OK, e.nextPosition()
		e.next(c)
	}
}

// The `next` method ends the client's current operation and invokes a new one.
//
// It leaves the client idle in two cases: if enough operations have been generated, or if the new operation
// has to wait until no other operation is open (see mustRunAlone).
func (e *generator) next(c *simulatedClient) {
	c.phase = idle
	e.open--
	if n := len(e.ops); n < e.Operations && !e.mustRunAlone(n) {
		e.invoke(c)
	}
}

func (e *generator) invoke(c *simulatedClient) {
	n := len(e.ops)
	c.phase, c.op = invoked, n
	if !e.isFixed(n) && e.r.IntN(100) < e.Unknown {
		c.phase = invokedLost
	}
	e.ops = append(e.ops, history.Op{
		ID: n, Process: c.process, In: e.object.request(e.r, n, c.phase == invokedLost), Invoke: e.nextPosition(),
		Complete: history.Never,
	})
	e.open++
}

// isFixed reports whether operation n is scripted instead of random.
//
// To make a history invalid, the benchmark corrupts one result. But if the same few values are written again and
// again, a corrupted read might still be legal. So such a history gets two scripted operations: a write of 1 and
// then a read, with no write of 0 able to come between them. Making that read return 0 is then always a violation.
func (e *generator) isFixed(n int) bool {
	first := violationIndex(e.Operations)
	return e.needsFixedPair && (n == first || n == first+1)
}

// mustRunAlone reports whether operation n may begin only when no other operation is open.
//
// Some histories contain a scripted write and read, so that the benchmark can later make the history invalid by
// changing the read's result (see isFixed). That works only if nothing overlaps the pair. So the write and the
// read each wait for earlier operations to end. The next operation waits too, or it could overlap the read.
func (e *generator) mustRunAlone(n int) bool { return e.isFixed(n) || e.isFixed(n-1) }

// resolveLost decides the fate of e.lost[at], an operation that got no response, and removes it from e.lost.
// With equal probability, the operation takes effect at this point or never takes effect.
func (e *generator) resolveLost(at int) {
	if e.r.IntN(2) == 0 {
		e.object.apply(e.r, e.ops[e.lost[at]].In)
	}
	last := len(e.lost) - 1
	e.lost[at] = e.lost[last]
	e.lost = e.lost[:last]
}

// nextPosition allocates the position of the next invocation or completion.
func (e *generator) nextPosition() int {
	e.position++
	return e.position - 1
}
