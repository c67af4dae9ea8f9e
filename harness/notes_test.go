package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/harness/recovery"
	"senkei/nemesis"
)

func TestANoteAppearsOnce(t *testing.T) {
	r := Result{
		Checks: checker.Verdict{Status: checker.Invalid, Reason: "It stopped. The nodes did not agree."},
		Notes:  []string{"n1 is slow", "the nodes did not agree", "n1 is slow", "n2 is slow"},
	}
	r.sortNotes(Test{})
	require.Equal(t, []string{"n1 is slow", "n2 is slow"}, r.Warnings())
}

func TestSymptomsAreWarningsUnlessTheVerdictExplainsThem(t *testing.T) {
	const stopped, exit, other = "n1 was stopped by 4s", "n1 server exited on its own", "the run was interrupted"
	test := Test{Nodes: []history.NodeID{"n1"}, Symptoms: []string{stopped}}
	warnings := func(kind checker.Kind) []string {
		r := Result{Notes: []string{stopped, exit, other}}
		r.Checks = checker.Merge("run", checker.Verdict{Status: checker.Invalid, Kind: kind})
		r.sortNotes(test)
		require.Len(t, r.Notes, 3)
		return r.Warnings()
	}
	require.Equal(t, []string{other}, warnings(recovery.Crashed))
	require.Equal(t, []string{stopped, exit, other}, warnings(checker.LostForGood))
}

func TestAStoreThatNeverRecoversGetsNoWarningsAboutThat(t *testing.T) {
	f := newFake()
	f.dies = true
	r, _ := simulate(t, t.Context(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "invalid", r.Verdict)
	require.Empty(t, r.Warnings())
}
