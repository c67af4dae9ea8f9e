package probing

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/workloads"
)

// failsProbe reports whether a probe finds a gap in the old queue k1, which has the given length. Each queue holds up to 10
// elements, and any others wait for room. An enqueue on k1 also hangs while hangs is true of the dequeues so far.
func failsProbe(length int, hangs func(dequeues int) bool) bool {
	const capacity = 10

	b := NewBaseline(Clients{Nodes: []history.NodeID{"n1"}, Count: 1, Object: history.OnQueue})
	enqueue, dequeue := history.Input{F: history.Enqueue, Key: "k1", Value: "1"}, history.Input{F: history.Dequeue, Key: "k1"}
	b.Add(history.Op{Node: "n1", Outcome: history.OK, In: enqueue})
	b.Add(history.Op{Node: "n1", Outcome: history.OK, In: dequeue, Out: history.Output{Value: "1"}})

	p, lengths, dequeues := b.NewProbe(0), map[string]int{"k1": length}, map[string]int{}
	v := workloads.View{Free: []workloads.Client{{Node: "n1"}}}
	for next := p.Next(v); next.Status != workloads.Exhausted && !p.IsFailing(); next = p.Next(v) {
		v.Now += time.Second
		if next.Status != workloads.Ready {
			continue
		}

		op, key := history.Op{Node: "n1", In: next.Input, Outcome: history.OK, Start: v.Now, End: v.Now}, next.Input.Key
		switch {
		case op.In.F == history.Dequeue:
			dequeues[key]++
			if lengths[key] > 0 {
				lengths[key]--
				op.Out.Value = "1"
			}
		case lengths[key] >= capacity || key == "k1" && hangs(dequeues[key]):
			op.Outcome = history.Unknown
		default:
			lengths[key]++
		}
		p.Done(op)
	}
	return p.IsFailing()
}

func TestOnlyAFullQueueIsEmptiedBeforeItsEnqueuesAreBlamed(t *testing.T) {
	require.False(t, failsProbe(40, func(int) bool { return false }), "it is full")
	require.True(t, failsProbe(40, func(int) bool { return true }), "it is full, and stuck")
	require.True(t, failsProbe(0, func(dequeues int) bool { return dequeues < 2 }), "it is empty, and waits for dequeues")
}
