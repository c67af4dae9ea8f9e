package workload

import (
	"context"
	"math/rand/v2"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/history"
	"senkei/internal/maelstrom/protocol"
	"senkei/workloads"
)

// This file defines the workloads broadcast, g-set, g-counter and pn-counter. Maelstrom fixes their message types and
// field names, such as "add", "delta" and "messages". Existing nodes depend on those names, so they must not change.
// The range of a counter's deltas is Maelstrom's too: 0 to 4 for g-counter, and -5 to 4 for pn-counter.

// convergent describes a workload on a single eventually consistent set or counter. Clients add to the object
// and read it.
type convergent struct {
	object   history.Object
	property checker.Property
	// draw returns the argument of the n-th add operation, counted from 0. That is an element for a set, or a
	// delta for a counter.
	draw              func(rng *rand.Rand, n int64) int64
	addType, addField string // the message type of an add, and the field for its argument
	readField         string // the field of the reply that holds a read's result
	readShape         shape
}

func (c convergent) workload(o Options) Workload {
	phases := func(run workloads.Options) workloads.Phases {
		adds := int64(0)
		next := func(rng *rand.Rand) history.Input {
			if rng.IntN(2) == 0 {
				return history.Input{F: history.Read}
			}
			adds++
			return history.Input{F: history.Add, Value: history.Int(c.draw(rng, adds-1))}
		}
		return o.phases(sourceFunc(next), newFinalReads(o.Nodes, run.Clients))
	}
	return Workload{
		Workload: workloads.Workload{
			Object: c.object, Functions: []history.Func{history.Add, history.Read},
			Property: c.property, Phases: phases,
		},
		Requests: map[history.Func]string{history.Add: c.addType},
		Perform:  c.perform,
	}
}

func (c convergent) perform(ctx context.Context, s *Session, in history.Input) (history.Output, error) {
	if in.F == history.Add {
		return s.command(ctx, protocol.Fields{"type": c.addType, c.addField: in.Value})
	}
	return s.query(ctx, protocol.Fields{"type": "read"}, c.readField, c.readShape)
}

func newSet(o Options, addType, addField, readField string) Workload {
	checking := o.convergence()
	checking.AddName = history.Func(addType)
	return convergent{
		object: history.OnSet, property: converge.Set(checking),
		draw:    func(_ *rand.Rand, n int64) int64 { return n },
		addType: addType, addField: addField, readField: readField, readShape: list,
	}.workload(o)
}

func newGSet(o Options) Workload { return newSet(o, "add", "element", "value") }

func newBroadcast(o Options) Workload {
	w := newSet(o, "broadcast", "message", "messages")
	w.Setup = protocol.Fields{"type": "topology", "topology": neighbours(o.Topology, o.Nodes)}
	return w
}

// deltaMax is the largest number added to a counter.
const deltaMax = 4

func newCounter(o Options, deltaMin int64) Workload {
	return convergent{
		object: history.OnCounter, property: converge.Counter(o.convergence()),
		draw:    func(rng *rand.Rand, _ int64) int64 { return deltaMin + rng.Int64N(deltaMax-deltaMin+1) },
		addType: "add", addField: "delta", readField: "value", readShape: integer,
	}.workload(o)
}

func newGCounter(o Options) Workload  { return newCounter(o, 0) }
func newPNCounter(o Options) Workload { return newCounter(o, -5) }
