package nemesis

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// hitBy binds f to five nodes, of which n2 leads, and returns the nodes that a later step would get from [SameAs].
func hitBy(t *testing.T, f Fault) []history.NodeID {
	bound, err := f.Bind(view(5, 1))
	require.NoError(t, err)
	return HitBy(bound)
}

func TestEveryKindRemembersItsTargets(t *testing.T) {
	for _, k := range Kinds() {
		steps, err := k.Steps()
		require.NoError(t, err)

		for _, s := range steps {
			if TargetsOf(s.Fault).IsZero() {
				require.Empty(t, hitBy(t, s.Fault), "%s", s.Fault)
				continue
			}
			require.Equal(t, []history.NodeID{"n2"}, hitBy(t, WithTargets(s.Fault, leader)), "%s", s.Fault)
		}
	}
}

func TestEveryShapeRemembersItsTargets(t *testing.T) {
	names := []history.NodeID{"n2", "n4"}
	for _, shape := range Shapes {
		f := Partition{Shape: shape, Targets: Targets{Names: names}}
		switch shape {
		case Halves, Ring:
			require.ErrorContains(t, f.Check(), "takes no targets")
			continue
		case OneWay:
			f.Direction = Out
		}
		require.Equal(t, names, hitBy(t, f), shape)
	}
}

func TestAPartOfARouteRemembersItsTargets(t *testing.T) {
	for _, part := range Parts {
		require.Equal(t, []history.NodeID{"n2"}, hitBy(t, Reset{Route{Targets: leader, Part: part}}), part)
	}
}
