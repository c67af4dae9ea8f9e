package parallel

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestStuckStagesShareOneMargin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan bool)
		defer close(stuck)
		began := time.Now() // on the bubble's fake clock
		ctx, cancel := WithTimeLimit(t.Context(), time.Second)
		defer cancel()
		for range 5 {
			_, done := Await(ctx, func() bool { return <-stuck })
			require.False(t, done)
		}
		require.InDelta(t, time.Second, time.Since(began), float64(time.Second/10))
	})
}

func TestAStuckStageLeavesTheRestOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan bool)
		defer close(stuck)
		ctx, cancel := WithTimeLimit(t.Context(), time.Second)
		defer cancel()
		stage, stop := WithTimeShare(ctx, 80)
		defer stop()
		for range 5 {
			Await(stage, func() bool { return <-stuck })
		}
		require.NoError(t, ctx.Err())
	})
}

func TestATaskThatNeverBeganIsNotCalledStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := make(chan checker.Verdict)
		defer close(stuck)
		ctx, cancel := WithTimeLimit(t.Context(), time.Second)
		defer cancel()
		task := Task{
			Check: func(context.Context, checker.Limits) checker.Verdict { return <-stuck },
			Stuck: stuckVerdict("p", ""),
		}
		verdicts := make([]checker.Verdict, 2)
		require.False(t, runPending(ctx, checker.Limits{}, 1, []Task{task, task}, []int{0, 1}, verdicts))
		require.Equal(t, stuckVerdict("p", "").Reason, verdicts[0].Reason)
		require.Equal(t, OutOfBudget(ctx, "p", ""), verdicts[1])
	})
}

func TestMemoryThatAStageKeepsIsLostToTheNext(t *testing.T) {
	ctx, end := MemoryBudget{Bytes: 1 << 20}.Begin(t.Context())
	defer end()
	kept := make([]byte, 256<<20)
	runtime.GC()
	next, release := GuardMemory(ctx, checker.Limits{})
	defer release()
	<-next.Done()
	require.ErrorIs(t, context.Cause(next), checker.ErrMemory)
	runtime.KeepAlive(kept)
}
