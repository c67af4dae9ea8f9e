package harness

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/workloads"
)

// forgetsLate is for a [damagedStore] that answers only the probe wrongly.
func forgetsLate(since time.Duration) bool { return since > 4*time.Second }

// judgeOf returns a judge for the run in dir, and its history.
func judgeOf(t *testing.T, dir Dir) (*runJudge, history.History) {
	test, err := dir.ReadTest()
	require.NoError(t, err)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	return newRunJudge(dir, test, workloads.Register(), JudgeOptions{}), h
}

func TestTheProbeIsCheckedAfterAHistoryOfAnyLength(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)

	for _, store := range []damagedStore{{}, {forgets: forgetsLate}} {
		dir, _ := store.run(t, "local")
		j, h := judgeOf(t, dir)

		// The first key alone fills a batch.
		key := slices.MinFunc(h.Ops, func(a, b history.Op) int { return strings.Compare(a.In.Key, b.In.Key) }).In.Key
		var read history.Op
		for _, op := range h.Ops {
			if op.In.Key == key && op.In.F == history.Read && op.Outcome == history.OK {
				read = op
			}
		}
		next := positionAfter(h.Ops, h.Faults)
		for range probeBatchOpsMax {
			read.ID, read.Invoke, read.Complete = len(h.Ops), next, next+1
			h.Ops, next = append(h.Ops, read), next+2
		}

		long, err := parallel.Spill(func(put func(*history.Op) error) (history.History, error) {
			for i := range h.Ops {
				require.NoError(t, put(&h.Ops[i]))
			}
			return h, nil
		})
		require.NoError(t, err)
		defer long.Close()

		probe, err := history.ReadFile(dir.files().Probe())
		require.NoError(t, err)
		batches, answers := 0, 0
		for extended, err := range j.extendWithProbe(long, probe) {
			require.NoError(t, err)
			batches++
			for _, op := range extended.Ops {
				if op.Start >= probe.Ops[0].Start {
					answers++
				}
			}
		}
		require.Equal(t, 2, batches)
		require.Len(t, probe.Ops, answers)

		verdicts := j.checkProbeAnswers(t.Context(), long, checker.Limits{})
		if store.forgets == nil {
			require.Empty(t, verdicts)
		} else {
			require.Equal(t, checker.Invalid, verdicts[0].Status)
		}
	}
}

func TestAProbeThatIsNotCheckedInTimeIsUnknown(t *testing.T) {
	dir, _ := (&damagedStore{}).run(t, "local")
	j, h := judgeOf(t, dir)

	ctx, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	verdicts := j.checkProbeAnswers(ctx, parallel.Hold(h), checker.Limits{})
	require.Len(t, verdicts, 1)
	require.Equal(t, checker.Unknown, verdicts[0].Status)
	require.Equal(t, checker.MoreTime, verdicts[0].Remedy)
}

func TestTheProbeIsHeldToAWeakModel(t *testing.T) {
	for want, store := range map[string]damagedStore{"valid": {}, "invalid": {forgets: forgetsLate}} {
		dir, _ := store.run(t, "local")
		r := judgeAsOfAnEarlierRelease(t, dir, func(test *Test) { test.Promised = "sequential" })
		require.Equal(t, want, r.Verdict, r.Reason)
	}
}

func TestASessionDoesNotFollowTheProbeToAnotherNode(t *testing.T) {
	h := withOneNodePerSession(history.History{Ops: []history.Op{
		{Process: 0, Node: "n1"}, {Process: 1, Node: "n2"}, {Process: 0, Node: "n2"}, {Process: 0, Node: "n1"}, {Process: 0, Node: "n2"},
	}})

	var processes []history.Process
	for _, op := range h.Ops {
		processes = append(processes, op.Process)
	}
	require.Equal(t, []history.Process{0, 1, 2, 0, 2}, processes)
}
