package recovery

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/workloads"
)

func TestAFullQueueIsEmptiedBeforeItsEnqueuesAreBlamed(t *testing.T) {
	const capacity, waitingProducers = 10, 30

	for _, isStuck := range []bool{false, true} {
		b := NewBaseline(Clients{Nodes: []history.NodeID{"n1"}, Count: 1, Object: history.OnQueue})
		enqueue, dequeue := history.Input{F: history.Enqueue, Key: "k1", Value: "1"}, history.Input{F: history.Dequeue, Key: "k1"}
		b.Add(history.Op{Node: "n1", Outcome: history.OK, In: enqueue})
		b.Add(history.Op{Node: "n1", Outcome: history.OK, In: dequeue, Out: history.Output{Value: "1"}})

		p, lengths := b.NewProbe(0), map[string]int{"k1": capacity + waitingProducers}
		v := workloads.View{Free: []workloads.Client{{Node: "n1"}}}
		for next := p.Next(v); next.Status != workloads.Exhausted && !p.IsFailing(); next = p.Next(v) {
			v.Now += time.Second
			if next.Status != workloads.Ready {
				continue
			}

			op, key := history.Op{Node: "n1", In: next.Input, Outcome: history.OK, Start: v.Now, End: v.Now}, next.Input.Key
			switch {
			case op.In.F == history.Enqueue && (lengths[key] >= capacity || isStuck && key == "k1"):
				op.Outcome = history.Unknown
			case op.In.F == history.Enqueue:
				lengths[key]++
			case lengths[key] > 0:
				lengths[key]--
				op.Out.Value = "1"
			}
			p.Done(op)
		}
		require.Equal(t, isStuck, p.IsFailing())
	}
}
