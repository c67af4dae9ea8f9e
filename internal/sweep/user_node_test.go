package sweep

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/signature"
	"senkei/internal/run/tally"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
	"senkei/machine"
	"senkei/workloads"
)

// fakeProgram stands for the processes of a user's node.
type fakeProgram struct{ hung bool }

func (fakeProgram) Try() error   { return nil }
func (p fakeProgram) Hung() bool { return p.hung }
func (fakeProgram) Interrupt()   {}

// panickingNode calls before, if that is set, and then panics.
type panickingNode struct{ before func() }

func (n panickingNode) Step(time.Duration, machine.Event) machine.Answer {
	if n.before != nil {
		n.before()
	}
	panic("out of ideas")
}

// runUserNode runs three seeds on the node.
func runUserNode(
	ctx context.Context, t *testing.T, node panickingNode, p fakeProgram, known signature.Known,
) (*UserNodeSweep, *Totals, *nodesweep.Failure) {
	c := Config{Known: known}
	c.Options.Node = func(machine.Start) machine.Node { return node }
	all := Range{First: 1, Last: 3}
	s := c.NewUserNodeSweep(p, simulation.Profiles()[0].ForOwn(3), workloads.Register(), all, 1)
	require.NoError(t, s.Start(ctx))
	t.Cleanup(s.Close)

	totals := c.NewTotals(all)
	return s, totals, s.Run(ctx, totals)
}

func TestASweepOnAUserNodeEndsAtItsFirstFailure(t *testing.T) {
	_, totals, failed := runUserNode(t.Context(), t, panickingNode{}, fakeProgram{}, nil)
	require.EqualValues(t, 1, failed.Seed)
	require.Equal(t, tally.Counts{Runs: 1, Violated: 1}, totals.Tally.Total())
}

func TestASweepOnAUserNodeGoesOnAfterAKnownFailure(t *testing.T) {
	_, _, first := runUserNode(t.Context(), t, panickingNode{}, fakeProgram{}, nil)
	var known signature.Known
	for _, f := range first.Outcome.Failures() {
		known = append(known, f.Entry())
	}

	_, totals, failed := runUserNode(t.Context(), t, panickingNode{}, fakeProgram{}, known)
	require.Nil(t, failed)
	require.Equal(t, tally.Counts{Runs: 3, Known: 3}, totals.Tally.Total())
}

func TestAUserNodeIsNotBlamedForAnInterrupt(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	_, totals, failed := runUserNode(ctx, t, panickingNode{before: interrupt}, fakeProgram{}, nil)
	require.Nil(t, failed)
	require.Equal(t, checker.Unknown, totals.Tally.Verdict().Status)
}

func TestAFailureOfAHungUserNodeIsNotShrunk(t *testing.T) {
	s, _, failed := runUserNode(t.Context(), t, panickingNode{}, fakeProgram{hung: true}, nil)
	failure := s.Shrink(t.Context(), failed, func(context.Context, *simulation.Options) func() { return func() {} })
	require.Equal(t, simulation.NodeHangs, failure.Shrunk.Stopped)
	require.True(t, failure.CanBeKept)
}
