package engine_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/projection"
	"senkei/history"
)

func TestStatesAreNumberedInVisitOrder(t *testing.T) {
	s := engine.Number(projection.Model{})
	store := &history.Op{In: history.Input{F: projection.Stores, Value: projection.It}}
	find := &history.Op{In: history.Input{F: projection.Finds, Expect: projection.Other}}
	next, ok := s.Step(0, find)
	require.True(t, ok, "the first state is 0")
	require.Zero(t, next)
	next, ok = s.Step(0, store)
	require.True(t, ok)
	require.EqualValues(t, 1, next)
	_, ok = s.Step(1, find)
	require.False(t, ok)
	require.EqualValues(t, 0, s.Of(false))
	require.EqualValues(t, 1, s.Of(true))
	require.Equal(t, "true", s.Text(1))
}
