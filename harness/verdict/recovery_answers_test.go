package verdict

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/workloads"
)

// probedRun returns a judge for a run that wrote 1 to two keys and read them, and its history. The probe then read 1 from
// the first key, and lastAnswer from the second.
func probedRun(t *testing.T, lastAnswer history.Value) (*runChecker, history.History) {
	dir := record.Dir(t.TempDir())
	one := history.Int(1)
	s := &script{t: t, node: "n1"}
	read := func(key string, answer history.Value) {
		s.do(0, history.Input{F: history.Read, Key: key}, history.Output{Value: answer}, history.OK)
		s.now += time.Millisecond
	}

	var err error
	s.Recorder, err = dir.Files().CreateHistory(false)
	require.NoError(t, err)
	for _, key := range []string{"a", "b"} {
		s.do(0, history.Input{F: history.Write, Key: key, Value: one}, history.Output{}, history.OK)
		s.now += time.Millisecond
		read(key, one)
	}
	require.NoError(t, s.Close())

	s.Recorder, err = dir.Files().CreateProbe()
	require.NoError(t, err)
	read("a", one)
	read("b", lastAnswer)
	require.NoError(t, s.Close())

	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	test := record.Test{Runtime: "local", Nodes: []history.NodeID{"n1"}, Clients: 1}
	return newRunChecker(dir, record.Record{Test: test}, workloads.Register(), Options{}), h
}

func TestTheProbeIsCheckedAfterAHistoryOfAnyLength(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)

	for _, forgets := range []bool{false, true} {
		lastAnswer := history.Int(1)
		if forgets {
			lastAnswer = history.Absent
		}
		j, h := probedRun(t, lastAnswer)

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

		probe, err := j.readProbe()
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
		if !forgets {
			require.Empty(t, verdicts)
		} else {
			require.Equal(t, checker.Invalid, verdicts[0].Status)
		}
	}
}

func TestAProbeThatIsNotCheckedInTimeIsUnknown(t *testing.T) {
	j, h := probedRun(t, history.Int(1))

	ctx, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	verdicts := j.checkProbeAnswers(ctx, parallel.Hold(h), checker.Limits{})
	require.Len(t, verdicts, 1)
	require.Equal(t, checker.Unknown, verdicts[0].Status)
	require.Equal(t, checker.MoreTime, verdicts[0].Remedy)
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
