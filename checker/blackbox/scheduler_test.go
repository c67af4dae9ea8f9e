package blackbox

import (
	"context"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// blocking returns a model that puts each operation in a partition of its own. It refuses the input false at
// once. On the input true, it calls blocked and waits until the check is cancelled.
func blocking(blocked func()) Model {
	return Model{Model: porcupine.Model{
		Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
			return slices.Collect(slices.Chunk(ops, 1))
		},
		Init: func() any { return 0 },
		StepContext: func(ctx context.Context, _, input, _ any) (bool, any) {
			if input == true {
				blocked()
				<-ctx.Done()
			}
			return false, nil
		},
	}}
}

func TestAViolationEndsTheOtherPartitions(t *testing.T) {
	ops := []porcupine.Operation{{Input: true}, {Input: false}, {Input: true}}
	got, err := CheckOperations(t.Context(), blocking(func() {}), ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, got.Verdict)
}

func TestAnExplainedViolationEndsTheOtherPartitionsAfterAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ops, began := []porcupine.Operation{{Input: true}, {Input: false}}, time.Now()
		got, err := CheckOperations(t.Context(), blocking(func() {}), ops, Options{Explain: true, AfterViolation: time.Hour})
		require.NoError(t, err)
		require.Equal(t, time.Hour, time.Since(began).Round(time.Second))
		require.Equal(t, porcupine.Illegal, got.Verdict)
		require.Equal(t, porcupine.Unknown, got.Partitions[0].Verdict)
		require.Equal(t, porcupine.Illegal, got.Partitions[1].Verdict)
	})
}

func TestARefusalAfterCancellationProvesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	got, err := CheckOperations(ctx, blocking(cancel), []porcupine.Operation{{Input: true}}, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Unknown, got.Verdict)
}

// Each of the first partitions would take hours to refute.
func TestAHardPartitionDoesNotStarveTheOthers(t *testing.T) {
	const hard, appends = 8, 20
	m := Model{Model: porcupine.Model{
		Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
			return append(slices.Repeat([][]porcupine.Operation{ops}, hard), ops[:7])
		},
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) { return output == nil, state.(string) + input.(string) },
	}}
	ops := []porcupine.Operation{{Input: "", Output: "refused", Call: 2, Return: 3}}
	for i := range appends {
		ops = append(ops, porcupine.Operation{Input: string(rune('a' + i)), Return: 1})
	}
	got, err := CheckOperations(t.Context(), m, ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, got.Verdict)
}

// The calling goroutine waits in the first partition, so another one checks the second.
func TestAPartitionWhoseGoroutineExitsIsUndecided(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, exiting := blocking(nil), make(chan struct{})
		m.StepContext = func(_ context.Context, state, input, _ any) (bool, any) {
			if input == "exit" {
				close(exiting)
				runtime.Goexit()
			}
			<-exiting
			return true, state
		}
		ops := []porcupine.Operation{{Input: "wait"}, {Input: "exit"}}
		got, err := CheckOperations(t.Context(), m, ops, Options{Explain: true})
		require.NoError(t, err)
		require.Equal(t, porcupine.Unknown, got.Verdict)
		require.Equal(t, porcupine.Unknown, got.Partitions[1].Verdict)
		require.Equal(t, ops[1:], got.Partitions[1].Ops)
	})
}

func TestPartitionsThatDoNotBlockShareGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, limit := blocking(nil), runtime.NumGoroutine()+runtime.GOMAXPROCS(0)+100
		m.StepContext = func(_ context.Context, state, _, _ any) (bool, any) {
			return runtime.NumGoroutine() <= limit, state
		}
		require.Equal(t, porcupine.Ok, MustCheck(m, make([]porcupine.Operation, 2000), 0, Options{}).Verdict)
	})
}
