package consistency_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// Ambiguity makes a verdict Unknown, but does not hide a violation that is certain.
func TestAmbiguityIsUnknownButHidesNoViolation(t *testing.T) {
	var said golden.Sentences
	for _, c := range []struct{ name, history, want string }{
		{"a value written twice and read", `
			1 w x 1
			2 w x 1
			3 r x 1
			3 r x -
			1 w y 1
			3 r y 1
			3 r y -`, "iiiiuuuu"},
		{"a value written twice that nobody read", `
			1 w x 1
			2 w x 1
			3 w x 2
			1 r x -
			1 r x 2
			3 r x 2`, "iiivvivv"},
		{"a read of what failed", `
			1 w x 1
			! 1 w x 2
			3 r x 2
			2 r x 1`, "iiiuuuui"},
		{"a write of unknown outcome that was read has happened", `
			? 1 w x 1
			2 r x 1
			2 r x -
			2 r x 1
			3 r x 1`, "iiiivvvv"},
		{"a write of unknown outcome that nobody read has not", `
			2 w x 1
			? 1 w x 2
			2 r x 1
			3 r x -
			3 r x 1`, "ivvvvvvv"},
		{"replicas that differ while a write is still open", `
			? 1 w x 1
			2 r x 1
			3 r x -`, "ivvvvvvu"},
		{"a refusal of what was expected", `
			1 w x 1
			2 no x 1 2 1
			1 r x 1`, "iiivvvvv"},
		{"two compare-and-sets that replaced the same", `
			1 cas x - 1
			2 cas x - 2
			1 r x 2
			2 r x 2`, "iivvvvvv"},
		{"reads of the future", `
			1 r x 1
			1 w y 1
			2 r y 1
			2 w x 1
			1 r x 1
			2 r x 1
			1 r y 1
			2 r y 1`, "iiiuuuiv"},
	} {
		l := judge(parse(t, c.history))
		require.Equal(t, c.want, statuses(l), "%s: %+v", c.name, l.Verdicts)
		for _, r := range l.Verdicts {
			if r.Status != checker.Valid {
				said.Add(fmt.Sprint(c.name, ": ", r.Model), r.Reason)
			}
		}
	}
	said.Equal(t, "doubt")
}

func TestOtherObjectsAreNotJudged(t *testing.T) {
	for _, op := range []history.Op{
		{In: history.Input{F: history.Dequeue}, Outcome: history.OK},
		{In: history.Input{F: history.Read}, Out: history.Output{Value: "[1]"}, Outcome: history.OK},
	} {
		h := history.History{Ops: []history.Op{op}}
		require.False(t, consistency.Applies(h))
		require.Equal(t, "uuuuuuuu", statuses(consistency.Check(context.Background(), h, history.Initial{},
			checker.Verdict{}, checker.Limits{})))
	}
}

func TestExceededLimitIsUnknown(t *testing.T) {
	h := parse(t, examples[3].history+"\n3 w z 1\n4 w z 2\n3 r z 2\n4 r z 2")
	v := checker.Verdict{Status: checker.Invalid, Reason: "It is not linearizable."}
	ended, cancel := context.WithCancel(context.Background())
	l := consistency.Check(ended, h, history.Initial{}, v, checker.Limits{MemoryBytes: 1})
	require.Equal(t, "iuuuuuuv", statuses(l), "%+v", l.Verdicts)
	golden.Says(t, l.Verdicts[2].Reason)
	golden.Says(t, l.Verdicts[1].Reason)
	swapped := consistency.Check(ended, parse(t, "1 cas x 2 1\n2 cas x 1 2"), history.Initial{}, v,
		checker.Limits{MemoryBytes: 1})
	require.Equal(t, "iuuuuuuu", statuses(swapped), "%+v", swapped.Verdicts)
	cancel()
	for range 12 { // long enough for the clock computation to check the context
		h.Ops = append(h.Ops, h.Ops...)
	}
	l = consistency.Check(ended, h, history.Initial{}, v, checker.Limits{})
	require.NotEqual(t, checker.Valid, l.Verdicts[1].Status)
	golden.Says(t, l.Verdicts[2].Reason)
}

// Each process deletes one key and then reads the other key's initial value. No single order explains both reads.
func TestSequentialConsistencyTellsADeleteFromTheInitialValue(t *testing.T) {
	h := parse(t, "1 w x -\n1 r y 5\n2 w y -\n2 r x 5")
	notLinearizable := checker.Verdict{Status: checker.Invalid}
	j := consistency.Check(t.Context(), h, history.Initial{Every: "5"}, notLinearizable, checker.Limits{})
	require.Equal(t, checker.Valid, j.Of(consistency.Causal).Status)
	require.Equal(t, checker.Invalid, j.Of(consistency.Sequential).Status)
}

func TestSessionsAdmitDeletes(t *testing.T) {
	for found, want := range map[history.Value]checker.Status{history.Absent: checker.Valid, "1": checker.Invalid} {
		b := history.NewBuilder()
		for _, op := range []history.Op{
			{In: history.Input{F: history.Write, Value: "1"}},
			{In: history.Input{F: history.Delete}},
			{In: history.Input{F: history.Read}, Out: history.Output{Value: found}},
		} {
			b.Invoke(1, "n1", op.In, 0)
			b.Complete(1, op.Out, history.OK, "", 0)
		}
		require.Equal(t, want, consistency.Sessions().Check(t.Context(), b.History(0), checker.Limits{}).Status)
	}
}
