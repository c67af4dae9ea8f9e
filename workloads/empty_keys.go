package workloads

import (
	"time"

	"senkei/history"
)

// This file adds requests on empty keys to the workload [Register]: deletes, and compare-and-sets that expect a value.
//
// They go to keys of their own, one at a time. On a busy key, a delete could hide the loss of a write. It would also make
// Porcupine's search much longer, because a read of an empty key does not identify its delete.

// The indexes of the two keys of a round.
const (
	olderKey = iota
	newerKey
)

// emptyKeyRound lists the steps of one round. The older key ends deleted, so later reads show whether it comes back. The
// newer key is the older one of the next round. One of them nearly always has a value, so a node that is away for a
// round misses the delete of a key that it knows.
var emptyKeyRound = []struct {
	f   history.Func
	key int
}{
	{history.Read, olderKey},
	{history.Write, olderKey},
	{history.CAS, newerKey}, // it has never had a value
	{history.Write, newerKey},
	{history.Delete, olderKey},
	{history.CAS, olderKey}, // expects the deleted value
	{history.Read, olderKey},
	{history.Delete, newerKey},
}

const (
	// emptyKeyInterval is the least time between two steps. It bounds the number of keys that a fast store gets.
	emptyKeyInterval = 200 * time.Millisecond
	// updatesPerStep is how many updates a node must acknowledge before it gets a step. So no step is wasted on a
	// follower that refuses, and a store that has stopped serving gets ordinary writes.
	updatesPerStep = 2
	// unclearCASMax is the number of unclear replies after which empty keys get no further compare-and-set. A description
	// may have no rule for that answer, and a few more would make its run unknown.
	unclearCASMax = 3
)

// emptyKeyPhase replaces a few updates of a register workload with the steps of emptyKeyRound.
type emptyKeyPhase struct {
	*register
	roundKeys [2]string        // "" until the first request
	written   [2]history.Value // the latest write to each of them; at first, a value that nobody writes

	step    int // index into emptyKeyRound
	isOpen  bool
	dueAt   time.Duration
	updates map[history.NodeID]int // acknowledged since the latest step
	// readsEmptyKeys is set once an empty key has been read. Some descriptions take that for an error, and a deleted key
	// would then seem unreadable.
	readsEmptyKeys bool
	// refusesEmptyKeys is set once a compare-and-set has found no value. From then on, unclearCAS does not matter.
	refusesEmptyKeys bool
	unclearCAS       int
}

// Next implements [Generator].
func (e *emptyKeyPhase) Next(v View) Next {
	next := e.register.Next(v)
	isUpdate := next.Status == Ready && next.Input.F != history.Read
	isDue := !e.isOpen && v.Now >= e.dueAt && e.updates[next.Client.Node] >= updatesPerStep
	if !isUpdate || !isDue {
		return next
	}
	e.dueAt = v.Now + emptyKeyInterval
	clear(e.updates)

	step := emptyKeyRound[e.step]
	if !e.canSend(step.f) {
		e.advance()
		return next
	}
	if e.roundKeys[step.key] == "" {
		e.roundKeys[step.key], e.written[step.key] = e.newKey(), e.newValue()
	}

	in := history.Input{F: step.f, Key: e.roundKeys[step.key]}
	switch step.f {
	case history.Write:
		in.Value, e.written[step.key] = next.Input.Value, next.Input.Value
	case history.CAS:
		in.Value, in.Expect = next.Input.Value, e.written[step.key]
	}
	next.Input, e.isOpen = in, true
	return next
}

func (e *emptyKeyPhase) canSend(f history.Func) bool {
	switch f {
	case history.CAS:
		return e.options.has(f) && (e.refusesEmptyKeys || e.unclearCAS < unclearCASMax)
	case history.Delete:
		return e.options.has(f) && e.readsEmptyKeys
	default:
		return true
	}
}

// Done implements [Generator].
func (e *emptyKeyPhase) Done(op history.Op) {
	if op.Outcome == history.OK && op.In.F == history.Read && op.Out.Value == history.Absent {
		e.readsEmptyKeys = true
	}
	if !e.isRoundKey(op.In.Key) {
		if op.Outcome == history.OK && op.In.F != history.Read {
			e.updates[op.Node]++
		}
		e.register.Done(op)
		return
	}

	switch {
	case op.In.F != history.CAS:
	case op.EndedWith(history.ReplyUnclear):
		e.unclearCAS++
	case op.Outcome == history.OK && !op.Out.Swapped && op.Out.Value == history.Absent:
		e.refusesEmptyKeys = true
	}

	// Around a fault, the run may have sent a read in place of the step.
	e.isOpen = false
	if op.In.F == emptyKeyRound[e.step].f {
		e.advance()
	}
}

func (e *emptyKeyPhase) advance() {
	e.step = (e.step + 1) % len(emptyKeyRound)
	if e.step == 0 {
		e.roundKeys = [2]string{olderKey: e.roundKeys[newerKey]}
	}
}

func (e *emptyKeyPhase) isRoundKey(key string) bool {
	return key == e.roundKeys[olderKey] || key == e.roundKeys[newerKey]
}

func (e *emptyKeyPhase) isRetired(key string) bool {
	return !e.isRoundKey(key) && e.register.isRetired(key)
}
