package runner

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

func TestOnlyTheExitsForWantOfARoleAreExcused(t *testing.T) {
	exit, other := cluster.ExitError{Node: "n1", Text: "n1 exited"}, cluster.ExitError{Node: "n2", Text: "n2 exited"}
	exempt := func(closeErr error) error {
		r := &run{test: record.Record{Test: record.Test{Nodes: []history.NodeID{"n1", "n2"}}}}
		r.outcome.HeldStarts = []cluster.HeldStart{{Node: "n1", Exits: 1}, {Node: "n2"}}
		return r.exemptExits(closeErr)
	}
	require.NoError(t, exempt(errors.Join(errors.Join(exit))))
	require.EqualError(t, exempt(errors.Join(exit, other)), "n2 exited")
	require.ErrorIs(t, exempt(errors.Join(exit, exit)), exit)
}

func TestANodeThatIsHeldBackCanCompleteAnOutage(t *testing.T) {
	kill := func(n history.NodeID, at time.Duration) nemesis.Step {
		return nemesis.Step{Begun: at, At: at, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}}
	}
	applied := nemesis.Schedule{kill("n1", 0), kill("n2", 3*time.Second)}
	roles := cluster.Roles{{Nodes: []history.NodeID{"n1", "n2"}}}
	require.Empty(t, findOutages(applied, roles))

	held := []cluster.HeldStart{{Node: "n1", From: time.Second, To: 5 * time.Second}}
	require.Equal(t, []record.Outage{{From: record.Duration(3 * time.Second), To: record.Duration(4 * time.Second)}},
		findOutages(withHeldStarts(applied, held), roles))
}
