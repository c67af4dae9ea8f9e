package terminal

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/cluster/live"
	"senkei/harness/runner"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

var oneMinute = harness.Test{Time: harness.Duration(time.Minute)}

func TestProgressPrintsFirstViolationsAndCountsAll(t *testing.T) {
	var out bytes.Buffer
	m := NewRunProgress(&out, oneMinute)
	m.Show(runner.Snapshot{Phase: "driving", Elapsed: time.Second})
	before := out.Len()
	first := runner.Violation{Key: "k3", At: 12400 * time.Millisecond}
	m.Show(runner.Snapshot{
		Phase: "driving", Elapsed: 2 * time.Second, Violations: 1, Noticed: []runner.Violation{first},
	})
	require.Equal(t, "  violation on key k3 at 12.4 s\n", out.String()[before:])

	var more []runner.Violation
	for i := range 2 * noticesMax {
		more = append(more, runner.Violation{Key: fmt.Sprint(i)})
	}
	m.Show(runner.Snapshot{Phase: "driving", Elapsed: 9 * time.Second, Violations: 1 + len(more), Noticed: more})
	require.Equal(t, noticesMax, strings.Count(out.String(), "violation on key"))
	golden.Equal(t, "said/"+t.Name(), out.String())
}

func TestProgressReportsEachWaitOnce(t *testing.T) {
	var out bytes.Buffer
	m := NewRunProgress(&out, oneMinute)
	for range 3 {
		m.Show(runner.Snapshot{Phase: "healing", Awaits: "kill n1 to be healed"})
	}
	m.Show(runner.Snapshot{Phase: "recovering", Awaits: "n1 to serve"})
	golden.Equal(t, "said/"+t.Name(), out.String())
}

func TestALogGetsNoStatusAfterTheClientsHaveStopped(t *testing.T) {
	var out bytes.Buffer
	m := NewRunProgress(&out, oneMinute)
	m.Show(runner.Snapshot{Phase: "driving", Elapsed: 56 * time.Second})
	m.Show(runner.Snapshot{Phase: "healing", Elapsed: 62 * time.Second})
	require.Equal(t, "    56.0 s  driving  0 ok  0 failed  0 unknown  0/s  no fault\n", out.String())
}

func TestANarrowTerminalShowsTheLeaderAndTheFaults(t *testing.T) {
	m := &RunProgress{StatusLine: &StatusLine{Width: 60}, planned: time.Minute}
	s := runner.Snapshot{
		Phase: "driving", Elapsed: 45 * time.Second, Leader: "n2", Term: 12, Faults: []string{"kill n4"},
		Counts: history.Counts{OK: 30144, Failed: 33, Unknown: 1014},
	}
	require.Equal(t, "  15s left  driving  30,144 ok  leader n2  kill n4", m.text(s))
	s.Leader, s.Term, s.Led = "", 0, true
	require.Equal(t, "  15s left  driving  30,144 ok  no leader  kill n4", m.text(s))
	s.Led = false
	require.Equal(t, "  15s left  driving  30,144 ok  1,014 unknown  kill n4", m.text(s), "the store has none")
	s.Leader, s.Term, m.Width = "n2", 12, 200
	require.Equal(t, "  15s left  driving  30,144 ok  33 failed  1,014 unknown  0/s  leader n2  term 12  kill n4",
		m.text(s))
}

func TestARunThatEndsWithItsScenesShowsTheScene(t *testing.T) {
	test := harness.Test{Profile: nemesis.DefaultMix, TimeMin: harness.Duration(time.Minute), Time: harness.Duration(3 * time.Minute)}
	m := NewRunProgress(io.Discard, test)
	s := runner.Snapshot{
		Phase: runner.PhaseDriving, Elapsed: 65 * time.Second, Leader: "n2", Counts: history.Counts{OK: 30144},
		Scenes: loop.SceneProgress{Scene: "kill-all-twice", IsRepeat: true, Reached: 10, Planned: 10},
	}

	m.Width = 80
	require.Equal(t, "      65 s  scene 10 of 10  kill-all-twice again  leader n2  no fault", m.text(s))
	m.Width = 60
	require.Equal(t, "      65 s  scene 10 of 10  leader n2  no fault", m.text(s))

	s.Phase, s.Scenes = "healing", loop.SceneProgress{}
	require.Equal(t, "    ending  healing  30,144 ok  leader n2  no fault", m.text(s))
}

func TestProgressShowsFaultsUnderWayAndNodesThatAreDown(t *testing.T) {
	m := &RunProgress{StatusLine: &StatusLine{Width: 80}, planned: time.Minute}
	s := runner.Snapshot{
		Phase: "driving", Elapsed: 45 * time.Second, Led: true, Counts: history.Counts{OK: 30144},
		Down: []history.NodeID{"n1", "n2"}, Injecting: []string{"restart n1, n2"},
	}
	require.Equal(t, "  15s left  driving  no leader  n1, n2 silent  restart n1, n2 (under way)", m.text(s))
}

func TestEachFaultLeavesALine(t *testing.T) {
	s := runner.Snapshot{Phase: "driving", Injected: []history.FaultInterval{
		{Start: 2 * time.Second, Text: "kill n1"}, {Start: 2100 * time.Millisecond, Text: "pause n2\x1b[2J"},
	}}
	for _, width := range []int{0, 80} {
		var out bytes.Buffer
		m := &RunProgress{StatusLine: &StatusLine{out: &out, Width: width}, planned: time.Minute}
		m.Show(s)
		require.True(t, strings.HasPrefix(out.String(), "     2.0 s  kill n1\n     2.1 s  pause n2"), out.String())
		require.NotContains(t, out.String(), "\x1b[2J")
	}
}

func TestNotesAppearAboveTheProgressLine(t *testing.T) {
	var out bytes.Buffer
	w := &TemporaryLine{Out: &out, StatusLine: &StatusLine{out: &out, Width: 80}}
	w.Redraw("read 1 B")
	fmt.Fprintln(w, "note: something")
	w.Redraw("read 2 B")
	require.Equal(t, EraseSequence+"read 1 B"+EraseSequence+"note: something\n"+EraseSequence+"read 2 B", out.String())
}

func TestCheckProgressText(t *testing.T) {
	for want, p := range map[string]parallel.Progress{
		"read 1.5 MB of 20 MB; 10s of --check-time left":                   {Size: 20e6, Read: 1.5e6},
		"checked 3 of 7 keys; 10s of --check-time left":                    {Size: 20e6, Read: 20e6, Keys: 7, Judged: 3},
		"checked all 7 keys, writing the result; 10s of --check-time left": {Keys: 7, Judged: 7},
		"INVALID; looking for the details; 10s of --check-time left":       {Violated: true},
	} {
		require.Equal(t, want, CheckProgressText(p, 10*time.Second))
	}
}

func TestProgressQuotesThePanicOfANodeThatCannotRestart(t *testing.T) {
	log := "starting\npanic: no snapshot\n" + strings.Repeat("Wraps: (2) attached stack trace\n", 2*live.LogTailLines) + "bye"
	failure := "kill n1 was not healed: exited; " + live.FormatExitTail(func(int) string { return log })

	var out bytes.Buffer
	NewRunProgress(&out, oneMinute).Show(runner.Snapshot{Phase: "healing", HealErrors: []string{failure}})
	require.Contains(t, out.String(), "  kill n1 was not healed: exited; it logged: panic: no snapshot; trying again\n")
}
