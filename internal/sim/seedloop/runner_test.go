package seedloop

import (
	"context"
	"errors"
	"math"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

var errNoPlan = errors.New("no plan")

func noPlan(uint64) (simulation.Plan, workloads.Workload, error) {
	return simulation.Plan{}, workloads.Workload{}, errNoPlan
}

func TestEachSeedRunsOnce(t *testing.T) {
	for _, c := range []struct {
		runner Runner
		want   []uint64
	}{
		{Runner{First: 3, Last: 5}, []uint64{3, 4, 5}},
		{Runner{First: 1, Last: 0}, nil},
		{Runner{First: 2, Last: 9, Stride: 3}, []uint64{2, 5, 8}},
		{Runner{First: 1, Last: 6, Jobs: 4}, []uint64{1, 2, 3, 4, 5, 6}},
		{Runner{First: math.MaxUint64, Last: math.MaxUint64}, []uint64{math.MaxUint64}},
	} {
		var mu sync.Mutex
		var got []uint64
		c.runner.Source = noPlan
		c.runner.After = func(run *Run) error {
			mu.Lock()
			defer mu.Unlock()
			got = append(got, run.Seed)
			return nil
		}
		require.NoError(t, c.runner.Run(t.Context()))
		require.ElementsMatch(t, c.want, got)
	}
}

func TestLowestFailingSeedWins(t *testing.T) {
	higherFailed := make(chan struct{})
	r := Runner{First: 1, Last: 1000, Jobs: 2, Source: noPlan, After: func(run *Run) error {
		if run.Seed == 1 {
			<-higherFailed
			return run.Err
		}
		close(higherFailed) // panics if a third seed starts
		return ErrStop
	}}
	require.ErrorIs(t, r.Run(t.Context()), errNoPlan)
}

func TestStopAndCancellationSkipTheRest(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	runs := 0
	r := Runner{First: 1, Last: 9, Source: noPlan, After: func(*Run) error {
		runs++
		return ErrStop
	}}
	require.NoError(t, r.Run(ctx))
	cancel()
	require.ErrorIs(t, r.Run(ctx), context.Canceled)
	require.Equal(t, 1, runs)
}
