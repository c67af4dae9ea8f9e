package recovery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestAStepIsNotBlamedForTheFailuresOfEarlierOnes(t *testing.T) {
	b := NewBaseline(Clients{Nodes: []history.NodeID{"n1"}, Count: 1})
	s := &script{steps: []step{{kind: kind(history.Read)}, {kind: kind(history.Write)}}}
	p := &Probe{baseline: b, scripts: []*script{s}}
	answer := func(f history.Func, outcome history.Outcome) {
		s.complete(b, history.Op{Node: "n1", In: history.Input{F: f, Key: "k1"}, Outcome: outcome})
	}

	for range FailuresMin {
		answer(history.Read, history.Failed)
	}
	answer(history.Read, history.OK)

	for range FailuresMin {
		require.False(t, p.IsFailing())
		answer(history.Write, history.Failed)
	}
	require.True(t, p.IsFailing())
	require.Equal(t, FailuresMin, s.gap(b, 0).Failures)
}
