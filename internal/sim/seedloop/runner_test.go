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

func TestEachSeedRunsOnce(t *testing.T) {
	for _, c := range []struct {
		first, last, stride uint64
		jobs                int
		want                []uint64
	}{
		{first: 3, last: 5, want: []uint64{3, 4, 5}},
		{first: 1, last: 0},
		{first: 2, last: 9, stride: 3, want: []uint64{2, 5, 8}},
		{first: 1, last: 6, jobs: 4, want: []uint64{1, 2, 3, 4, 5, 6}},
		{first: math.MaxUint64, last: math.MaxUint64, want: []uint64{math.MaxUint64}},
	} {
		var mu sync.Mutex
		var got []uint64
		err := forEachSeed(t.Context(), c.first, c.last, c.stride, c.jobs, func(seed uint64) error {
			mu.Lock()
			defer mu.Unlock()
			got = append(got, seed)
			return nil
		})
		require.NoError(t, err)
		require.ElementsMatch(t, c.want, got)
	}
}

var errNoPlan = errors.New("no plan")

func TestLowestFailingSeedWins(t *testing.T) {
	higherFailed := make(chan struct{})
	err := forEachSeed(t.Context(), 1, 1000, 1, 2, func(seed uint64) error {
		if seed == 1 {
			<-higherFailed
			return errNoPlan
		}
		close(higherFailed) // panics if a third seed starts
		return ErrStop
	})
	require.ErrorIs(t, err, errNoPlan)
}

func TestStopAndCancellationSkipTheRest(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	runs := 0
	stop := func(uint64) error {
		runs++
		return ErrStop
	}
	require.NoError(t, forEachSeed(ctx, 1, 9, 1, 0, stop))
	cancel()
	require.ErrorIs(t, forEachSeed(ctx, 1, 9, 1, 0, stop), context.Canceled)
	require.Equal(t, 1, runs)
}

func TestASeedWithoutAPlanEndsTheLoop(t *testing.T) {
	var asked []uint64
	r := Runner{
		First: 1, Last: 9,
		Source: func(seed uint64) (simulation.Plan, workloads.Workload, error) {
			asked = append(asked, seed)
			return simulation.Plan{}, workloads.Workload{}, errNoPlan
		},
		After: func(*Run) error { return errors.New("a seed ran without a plan") },
	}
	require.ErrorIs(t, r.Run(t.Context()), errNoPlan)
	require.Equal(t, []uint64{1}, asked)
}
