package why

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/diagnosis"
	"senkei/internal/base/gostack"
	"senkei/internal/gosim/trace"
)

// finish runs a bisection to its end, and returns the number of continuations.
func finish(b *bisection, fails func(step uint64) bool) (runs int) {
	for step, ok := b.next(); ok; step, ok = b.next() {
		s := b.share(step)
		for range b.batchSize(step) {
			runs++
			if fails(step) {
				s.Failed++
			} else {
				s.Passed++
			}
		}
		b.update(s)
	}
	return runs
}

func TestBisectionCrossesAPlateau(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	exact := 0
	for range 500 {
		decisive := 2 + rng.Uint64N(100_000)
		b := newBisection(200_000, []uint64{1})
		finish(b, func(step uint64) bool { return step >= decisive || rng.IntN(2) == 0 })
		require.Less(t, b.avoidable, decisive)
		if b.upperBound(finalFailures) == decisive {
			exact++
		}
	}
	require.GreaterOrEqual(t, exact, 495)
}

func TestBisectionFindsAFaultInFewRuns(t *testing.T) {
	b := newBisection(1e6, []uint64{1, 999, 1000, 49_999, 50_000, 699_999, 700_000})
	require.Less(t, finish(b, func(step uint64) bool { return step >= 50_000 }), 20)
	require.EqualValues(t, 49_999, b.avoidable)
}

func TestBisectionEndsIfAllOrNoContinuationsFail(t *testing.T) {
	for _, fails := range []bool{true, false} {
		b := newBisection(1000, []uint64{1})
		finish(b, func(uint64) bool { return fails })
		in := investigation{before: b.share(b.avoidable), after: b.share(b.upperBound(firstFailures))}
		require.False(t, in.hasMoment())
	}
}

func TestOneOtherFailureDoesNotMoveTheLowerBound(t *testing.T) {
	b := newBisection(1000, nil)
	b.update(diagnosis.Share{Step: 500, Other: 1})
	require.Zero(t, b.avoidable)
	b.update(diagnosis.Share{Step: 500, Other: othersMax})
	require.EqualValues(t, 500, b.avoidable)
}

func TestUndoneCallsFollowRenamesAndStopAtASync(t *testing.T) {
	calls := []trace.Event{
		{Kind: trace.Create, Path: "tmp/a"},
		{Kind: trace.Write, Path: "tmp/a"},
		{Kind: trace.BeginSync, Path: "tmp/a", Goroutine: 1},
		{Kind: trace.Write, Path: "tmp/a", Size: 7}, // the running sync does not cover it
		{Kind: trace.EndSync, Path: "tmp/a", Goroutine: 1},
		{Kind: trace.Write, Path: "tmp/ab"},
		{Kind: trace.Rename, Path: "tmp", NewPath: "new"},
		{Kind: trace.BeginSync, Path: "new/a", Goroutine: 1},
	}
	require.Equal(t, []trace.Event{calls[3], calls[7]}, undoneCalls(diskloss.Loss{Kind: diskloss.Data, Path: "new/a"}, calls))
	require.Equal(t, calls[:1], undoneCalls(diskloss.Loss{Kind: diskloss.Creation, Path: "new/a"}, calls))
	require.Equal(t, calls[6:7], undoneCalls(diskloss.Loss{Kind: diskloss.Rename, Path: "new"}, calls))
}

func TestALargeCallTreeKeepsItsNotes(t *testing.T) {
	var root callNode
	outer := gostack.Frame{Function: "main.serve"}
	for i := range 3 {
		root.add(gostack.Stack{{Function: "main.lock"}, {Function: fmt.Sprint("main.get", i)}, outer}, "")
	}
	root.add(gostack.Stack{{Function: "main.sync"}, {Function: "main.put"}, outer}, "syncs wal")
	calls := newCode(nil).render(&root, 6)
	require.Len(t, calls, 6)
	require.Equal(t, diagnosis.Call{Frame: gostack.Frame{Function: "main.sync"}, Depth: 2, Note: "syncs wal"}, calls[5])
}

func TestAFaultOutweighsTheLastChanceOnlyIfItMadeTheFailureLikely(t *testing.T) {
	for failed, want := range map[int]uint64{1: 51, 4: 10} {
		in := investigation{trace: trace.Trace{Events: []trace.Event{{Kind: trace.FaultDue, Step: 10}}}}
		b := newBisection(100, nil)
		b.update(diagnosis.Share{Step: 9, Passed: 4})
		b.update(diagnosis.Share{Step: 10, Failed: failed, Passed: 4 - failed})
		b.update(diagnosis.Share{Step: 50, Failed: 7, Passed: 1})
		b.update(diagnosis.Share{Step: 51, Failed: finalFailures})
		in.chooseStep(b)
		require.Equal(t, want, in.after.Step)
	}
}
