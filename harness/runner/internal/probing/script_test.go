package probing

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// baselineWithRefusal has seen a write, and a compare-and-set that was refused because it found the given value.
func baselineWithRefusal(found history.Value) *Baseline {
	b := NewBaseline(Clients{Nodes: []history.NodeID{"n1"}, Count: 1, Object: history.OnRegister})
	cas := history.Input{F: history.CAS, Key: "k1", Expect: "2", Value: "3"}
	b.Add(history.Op{Node: "n1", Outcome: history.OK, In: history.Input{F: history.Write, Key: "k1", Value: "1"}})
	b.Add(history.Op{Node: "n1", Outcome: history.OK, In: cas, Out: history.Output{Value: found}})
	return b
}

func TestARefusalOnAnEmptyKeyPromisesNoOther(t *testing.T) {
	require.Empty(t, baselineWithRefusal(history.Absent).variantSteps())
}

func TestAMismatchIsDemandedOnlyOfAKeyWithAValue(t *testing.T) {
	for _, refusesValues := range []bool{true, false} {
		b := baselineWithRefusal("1")
		s, values := &script{steps: b.variantSteps()}, map[string]history.Value{}
		for i := 0; i < 10 && !s.isDone(); i++ {
			op := history.Op{Node: "n1", In: s.request(b), End: 1}
			if op.In.F == history.Write {
				op.Outcome, values[op.In.Key] = history.OK, op.In.Value
			} else if value, hasValue := values[op.In.Key]; hasValue && refusesValues {
				op.Outcome, op.Out.Value = history.OK, value
			}
			s.complete(b, op)
		}
		require.Equal(t, refusesValues, s.isDone())
	}
}
