package history

import (
	"fmt"
	"time"
)

// A Builder collects a History in memory, event by event. It gives the same History as recording the events with a
// Recorder and reading the file back. Use a Builder for runs that are checked immediately.
type Builder struct {
	history       History
	next          int // position of the next event
	open          map[Process]int
	pendingFaults map[int]FaultInterval // faults being injected, by fault number
	aim           aim                   // of the next injection
}

// NewBuilder returns an empty Builder.
func NewBuilder() *Builder {
	return &Builder{open: map[Process]int{}, pendingFaults: map[int]FaultInterval{}}
}

// Invoke records that client p sends a request to node n. It panics if p has an open operation.
func (b *Builder) Invoke(p Process, n NodeID, in Input, now time.Duration) {
	if _, busy := b.open[p]; busy || p < 0 {
		panic(fmt.Sprintf("history: process %s cannot invoke", p))
	}
	op := Op{
		ID: len(b.history.Ops), Process: p, Node: n, In: in, Invoke: b.nextPosition(), Complete: Never, Start: now,
		End: now,
	}
	b.open[p] = op.ID
	b.history.Ops = append(b.history.Ops, op)
}

// Complete records the outcome of p's open operation, and returns the finished operation. It panics if p has no open
// operation.
func (b *Builder) Complete(p Process, out Output, outcome Outcome, errText string, now time.Duration) Op {
	id, busy := b.open[p]
	if !busy {
		panic(fmt.Sprintf("history: process %s has no open operation", p))
	}
	delete(b.open, p)
	op := &b.history.Ops[id]
	errText = truncateErrorText(errText)
	op.ErrKind = kindToStore(op.ErrKind, errText)
	finishOp(op, out, outcome, errText, b.nextPosition(), now)
	return *op
}

// Classify notes the kind of the error with which the open operation of p is about to complete.
func (b *Builder) Classify(p Process, kind ErrorKind) {
	if id, busy := b.open[p]; busy {
		b.history.Ops[id].ErrKind = kind
	}
}

// Aim notes the targets and the links of the fault that the next call of Inject records. See [FaultInterval].
func (b *Builder) Aim(targets []NodeID, links [][2]NodeID) { b.aim = newAim(targets, links) }

// Begin records that the injection of fault id has started. Call Inject once the fault is in force.
func (b *Builder) Begin(id int, now time.Duration) {
	b.pendingFaults[id] = FaultInterval{From: b.nextPosition(), To: Never, Start: now}
}

// Inject records that fault id is in force.
func (b *Builder) Inject(id int, kind, text string, now time.Duration) {
	s := FaultInterval{ID: id, Kind: kind, Text: text, From: b.nextPosition(), To: Never, Start: now, End: now}
	s.Targets, s.Links, b.aim = b.aim.targets, b.aim.links, aim{}
	b.history.Faults = append(b.history.Faults, s.extendBackTo(b.pendingFaults[id]))
	delete(b.pendingFaults, id)
}

// Heal records that the healing of fault id has started, so the fault may no longer be in force.
// It panics if the fault is not in force.
func (b *Builder) Heal(id int, now time.Duration) {
	for i := range b.history.Faults {
		if s := &b.history.Faults[i]; s.ID == id && s.To == Never {
			s.To, s.End = b.nextPosition(), now
			return
		}
	}
	panic(fmt.Sprintf("history: fault %d is not in force", id))
}

// Leader records that n was observed as the leader of term.
func (b *Builder) Leader(n NodeID, term uint64, now time.Duration) {
	b.history.Leaders = append(b.history.Leaders, LeaderChange{
		Position: b.nextPosition(), Time: now, Node: n, Term: term,
	})
}

// History returns the collected history. The Builder must not be used afterwards.
//
// A fault that was never healed gets "now" as its end time (FaultInterval.End). That time is used only for display.
func (b *Builder) History(now time.Duration) History {
	b.history.sortFaults()
	for i := range b.history.Faults {
		if s := &b.history.Faults[i]; s.To == Never {
			s.End = now
		}
	}
	return b.history
}

func (b *Builder) nextPosition() int {
	b.next++
	return b.next - 1
}
