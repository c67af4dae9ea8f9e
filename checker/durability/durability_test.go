package durability_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestGoneAfterHealIsViolation(t *testing.T) {
	write := history.Op{
		In: history.Input{F: history.Write, Key: "x", Value: "1"}, Outcome: history.OK, Node: "n1", Invoke: 0,
		Complete: 1,
	}
	kill := history.FaultInterval{Kind: "kill", Text: "kill n1, n2, n3", From: 2, To: 5, Start: time.Second}
	gone := func(invoke int) history.Op {
		return history.Op{
			Process: 3, Node: "n2", In: history.Input{F: history.Read, Key: "x"}, Outcome: history.Failed,
			Err: "stream not found: " + history.Gone, Invoke: invoke, Complete: invoke + 1, Start: 2 * time.Second,
			End: 2 * time.Second,
		}
	}
	served := history.Op{
		In: history.Input{F: history.Read, Key: "x"}, Out: history.Output{Value: "1"}, Outcome: history.OK,
		Node: "n2", Invoke: 8, Complete: 9,
	}
	refused := gone(6)
	refused.Err = "no leader"
	doubtful := write
	doubtful.Outcome, doubtful.Complete = history.Unknown, history.Never
	for _, test := range []struct {
		says string
		ops  []history.Op
		want checker.Status
	}{
		{"gone after the kill was healed", []history.Op{write, gone(6)}, checker.Invalid},
		{"gone while the kill is in force", []history.Op{write, gone(3)}, checker.Valid},
		{"gone for a moment", []history.Op{write, gone(6), served}, checker.Valid},
		{"refused for another reason", []history.Op{write, refused}, checker.Valid},
		{"nothing was acknowledged", []history.Op{doubtful, gone(6)}, checker.Valid},
	} {
		h := history.History{Ops: test.ops, Faults: []history.FaultInterval{kill}}
		v := durability.Replicas{}.Check(t.Context(), nil, "x", h, checker.Limits{})
		require.Equal(t, test.want, v.Status, test.says)
		if v.Status == checker.Invalid {
			golden.Says(t, v.Reason)
			core := checker.CoreOf(v.Evidence)
			require.Equal(t, test.ops, core.Ops)
			require.Equal(t, h.Faults, core.Faults)
		}
	}
}

// parseHistory parses a history of one key, with one event per line:
//
//	+MS PROCESS F VALUE        an invocation, MS milliseconds after the previous event
//	+MS PROCESS = VALUE        its acknowledgement
//	+MS PROCESS failed         its failure
//	+MS leads NODE | cut TEXT | healed
func parseHistory(t *testing.T, text string) history.History {
	b := history.NewBuilder()
	now := time.Duration(0)
	process := func(s string) history.Process { return history.Process(s[1] - '0') }
	asked := map[history.Process]history.Func{}
	for chain := range strings.Lines(strings.TrimSpace(text)) {
		word := strings.Fields(chain)
		lapse, err := time.ParseDuration(word[0][1:] + "ms")
		require.NoError(t, err)
		now += lapse
		switch word[1] {
		case "leads":
			b.Leader(history.NodeID(word[2]), 1, now)
			continue
		case "cut":
			b.Inject(0, "partition", "partition "+word[2], now)
			continue
		case "healed":
			b.Heal(0, now)
			continue
		}
		p := process(word[1])
		if word[2] == "failed" {
			b.Complete(p, history.Output{}, history.Failed, "refused", now)
			continue
		}
		if word[2] != "=" {
			in := history.Input{F: history.Func(word[2]), Key: "x"}
			if len(word) > 3 {
				in.Value = history.Value(word[3])
			}
			if len(word) > 4 {
				in.Expect = history.Value(word[4])
			}
			asked[p] = in.F
			b.Invoke(p, "n1", in, now)
			continue
		}
		out := history.Output{Swapped: asked[p] == history.CAS}
		if len(word) > 3 && word[3] != "null" {
			out.Value = history.Value(word[3])
		}
		b.Complete(p, out, history.OK, "", now)
	}
	return b.History(now)
}

func TestLossIsExplainedWithFaults(t *testing.T) {
	h := parseHistory(t, `
+0 leads n1
+10 p0 write 1
+10 p0 =
+90 cut n1
+100 p0 write 2
+10 p0 =
+300 leads n2
+10 p1 cas 3 2
+10 p1 =
+500 healed
+2000 p1 read
+10 p1 = 1`)
	v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status, v.Reason)
	golden.Says(t, v.Because())
	core := checker.CoreOf(v.Evidence)
	require.Equal(t, "1", string(core.Culprit.Out.Value))
}

func TestALossNamesTheFailoverThatIsNearest(t *testing.T) {
	const write, look = "+1 p0 write 1\n+1 p0 =\n", "+2000 p1 read\n+1 p1 = null"
	for text, want := range map[string][]string{
		write + look:                            {},
		"+0 cut n1\n+1 healed\n" + write + look: {"No fault was in force between."},
		"+0 leads n1\n" + write + look:          {"The only leader seen was n1."},
		write + "+1 leads n1\n+1 leads n2\n" + look: {"The leader was not " +
			"known; n1 took over at 0.003 s."},
		"+0 leads n1\n+1 leads n2\n" + write + look: {"The leader was n2, which " +
			"had taken over from n1 at 0.001 s."},
		"+0 cut n1\n+1 healed\n+0 leads n1\n" + write + "+1 leads n2\n" + look: {"The leader was n1; n2 " +
			"took over at 0.004 s.", "No fault was in force between."},
	} {
		v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", parseHistory(t, text),
			checker.Limits{})

		require.Equal(t, want, v.Because()[1:], text)
	}
}

func TestPermanentLossDetection(t *testing.T) {
	for _, test := range []struct {
		says, text string
		property   checker.Keyed
		want       checker.Status
	}{
		{"a change that builds on a dirty read, as the newest change is there", "+0 p0 write 1\n+1 p0 " +
			"=\n+1 p0 write 2\n+1 p0 failed\n+1 p1 cas 3 2\n+1 p1 =\n+1 p0 write 4\n+1 p0 =\n+2000 p1 " +
			"read\n+1 p1 = 4", linearizable.Of(models.Register{}), checker.Valid},
		{"a change that builds on a dirty read and is missing", "+0 p0 write 1\n+1 p0 =\n+1 p0 write 2\n+1 " +
			"p0 failed\n+1 p1 cas 3 2\n+1 p1 =\n+2000 p1 read\n+1 p1 = 1", linearizable.Of(models.Register{}),
			checker.Invalid},
		{"one of two changes of the same value", "+0 p0 write 1\n+1 p0 =\n+1 p0 cas 2 1\n+1 p0 =\n+1 p1 " +
			"cas 3 1\n+1 p1 =\n+2000 p1 read\n+1 p1 = 3", linearizable.Of(models.Register{}), checker.Invalid},
		{"a write that nothing newer overwrote", "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = null",
			linearizable.Of(models.Register{}), checker.Invalid},
		{"a read that is only early", "+0 p0 write 1\n+1 p0 =\n+900 p1 read\n+1 p1 = null",
			linearizable.Of(models.Register{}), checker.Valid},
		{"a stale read, as another shows", "+0 p0 write 1\n+1 p0 =\n+2000 p0 read\n+1 p0 = 1\n+1 p1 " +
			"read\n+1 p1 = null", linearizable.Of(models.Register{}), checker.Valid},
		{"a fault that is never healed", "+0 p0 write 1\n+1 p0 =\n+1 cut n1\n+2000 p1 read\n+1 p1 = null",
			linearizable.Of(models.Register{}), checker.Valid},
		{"a value that nobody wrote", "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = 7",
			linearizable.Of(models.Register{}), checker.Valid},
		{"a stale read before the last", "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = null\n+1 p1 read\n+1 p1 = 1",
			linearizable.Of(models.Register{}), checker.Valid},
		{"an element of a set", "+0 p0 add 1\n+1 p0 =\n+0 p0 add 2\n+1 p0 =\n+2000 p1 read\n+1 p1 = [2]",
			linearizable.Of(models.Set{}), checker.Invalid},
		{"an addition", "+0 p0 add 1\n+1 p0 =\n+0 p0 add 2\n+1 p0 =\n+2000 p1 read\n+1 p1 = 2",
			linearizable.Of(models.Counter{}), checker.Invalid},
		{"an entry of a log whose offset is given again", "+0 p0 append 5\n+1 p0 = 0\n+1 p0 append 6\n+1 " +
			"p0 = 0\n+2000 p1 poll 0\n+1 p1 = [6]", linearizable.Of(models.Log{}), checker.Invalid},
		{"an element of a queue", "+0 p0 enqueue 1\n+1 p0 =\n+0 p0 enqueue 2\n+1 p0 =\n+1 p0 dequeue\n+1 " +
			"p0 = 1\n+2000 p1 drain\n+1 p1 = []", linearizable.Of(models.UnorderedQueue{}), checker.Invalid},
		{"an element that is there", "+0 p0 enqueue 1\n+1 p0 =\n+0 p0 enqueue 2\n+1 p0 =\n+1 p0 " +
			"dequeue\n+1 p0 = 1\n+2000 p1 drain\n+1 p1 = [2]", linearizable.Of(models.UnorderedQueue{}), checker.Valid},
		{"an element that is given twice", "+0 p0 enqueue 1\n+1 p0 =\n+1 p0 dequeue\n+1 p0 = 1\n+2000 p1 " +
			"drain\n+1 p1 = [1]", linearizable.Of(models.UnorderedQueue{}), checker.Valid},
		{"a write after which there is the first value again", "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = 7",
			linearizable.Beginning(models.Register{}, history.Initial{Every: "7"}), checker.Invalid},
		{"an element of a set that was there from the beginning", "+0 p0 add 1\n+1 p0 =\n+2000 p1 read\n+1 " +
			"p1 = [1,7]", linearizable.Beginning(models.Set{}, history.Initial{Every: "[7]"}), checker.Valid},
		{"a transfer", `+0 p0 transfer {"amount":1,"from":0,"to":1}` + "\n+1 p0 =\n+2000 p1 read\n" + `+1 p1 = {"0":5}`, linearizable.Beginning(models.Bank{}, history.Initial{Every: `{"0":5}`}), checker.Invalid},
	} {
		v := durability.Replicas{}.Check(t.Context(), test.property, "x", parseHistory(t, test.text), checker.Limits{})
		require.Equal(t, test.want, v.Status, "%s: %s", test.says, v.Reason)
	}
}

func TestPermanentLossNeedsEveryNodeQueried(t *testing.T) {
	const write, look = "+0 p0 write 1\n+1 p0 =\n", "+2000 p1 read\n+1 p1 = null\n"
	judge := func(text string, n2 ...int) []string {
		h := parseHistory(t, text)
		for _, i := range n2 {
			h.Ops[i].Node = "n2"
		}
		v := durability.Replicas{Nodes: []history.NodeID{"n1", "n2"}}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h,
			checker.Limits{})

		require.Equal(t, checker.Invalid, v.Status)
		return append([]string{string(v.Kind)}, v.Because()...)
	}
	alone := judge(write + look)
	require.EqualValues(t, checker.MissingAtEnd, alone[0])
	golden.Says(t, alone[1])
	golden.Says(t, alone[2])
	require.EqualValues(t, checker.MissingAtEnd, judge(write+"+1 p2 read\n+1 p2 = null\n"+look, 1)[0],
		"n2 was asked at once")
	golden.Says(t, judge(write+look+look, 1)[1])
}

func TestGoneAgainAfterASuccessIsViolation(t *testing.T) {
	read := history.Input{F: history.Read, Key: "x"}
	ops := []history.Op{
		{ID: 0, In: history.Input{F: history.Write, Key: "x", Value: "1"}, Outcome: history.OK, Invoke: 0, Complete: 1},
		{ID: 1, In: read, Outcome: history.Failed, Err: history.Gone, Invoke: 2, Complete: 3},
		{ID: 2, In: read, Out: history.Output{Value: "1"}, Outcome: history.OK, Invoke: 4, Complete: 5},
		{ID: 3, In: read, Outcome: history.Failed, Err: history.Gone, Invoke: 6, Complete: 7},
	}
	v := durability.Replicas{}.Check(t.Context(), nil, "x", history.History{Ops: ops}, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	require.Equal(t, ops[3], checker.CoreOf(v.Evidence).Culprit)
}
