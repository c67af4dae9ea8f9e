package loop

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// playSlowly plays a handwritten step for ten seconds, on a cluster whose nodes take 1.5 s to shut down and start again.
func playSlowly(t *testing.T, step string) *Injector {
	c := &watchedCluster{down: map[history.NodeID]bool{}}
	p := nemesis.Profile{Kinds: nemesis.Kinds(), Nodes: c.Nodes(), Duration: 10 * time.Second}
	steps, err := schedulefile.Read(p, strings.NewReader("- {fault: terminate, "+step+"}"), nil)
	require.NoError(t, err)

	inj := NewInjector(c, silentRecorder{}, steps, 1, func() history.NodeID { return "" })
	inj.Watch(time.Hour, func(look Look) error { return look.Err })
	require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), p.Duration, func() bool { return false }))
	inj.Stop()
	return inj
}

func TestNoRepetitionBeginsAfterUntil(t *testing.T) {
	for _, variant := range []string{"for: 500ms", "for: 400ms-500ms", "for: 500ms, order: rolling, stagger: 600ms"} {
		inj := playSlowly(t, "at: 1s, every: 1s, until: 4500ms, targets: [n1], "+variant)
		require.Len(t, inj.Attempted(), 2, variant)
		require.Contains(t, inj.Missed()[0], "`until`", variant)
	}
}

func TestMissedRepetitionsAreReported(t *testing.T) {
	for timing, want := range map[string]string{
		"at: 1s, every: 1s, until: 4500ms": "2 of 4 repetitions of step 1 at 1s, terminate n1: `until` came first",
		"at: 5s, every: 1s, times: 5":      "2 of 5 repetitions of step 1 at 5s, terminate n1: the run ended first",
		"at: 1s, every: 1s":                "4 of 9 repetitions of step 1 at 1s",
		"after: [4500ms], times: 3":        "2 of 3 repetitions of step 1, terminate n1: the run ended first",
	} {
		missed := playSlowly(t, timing+", for: 500ms, targets: n1").Missed()
		require.Len(t, missed, 1, timing)
		require.Contains(t, missed[0], want)
	}
}

func TestPunctualRepetitionsAreNotReported(t *testing.T) {
	for _, timing := range []string{"every: 2500ms", "every: 3s, times: 3", "every: 3s, until: 7s", "after: [1s], times: 2"} {
		require.Empty(t, playSlowly(t, timing+", for: 500ms, targets: n1").Missed(), timing)
	}
}

func TestAMissedTurnNamesOnlyTheWrittenStep(t *testing.T) {
	missed := playSlowly(t, "at: 7s, for: 500ms, targets: all, order: rolling, stagger: 1s").Missed()
	require.Len(t, missed, 1)
	require.NotContains(t, missed[0], "step 2")
}

func TestAMissedLogLineMayHaveComeTooEarly(t *testing.T) {
	missed := playSlowly(t, "after: [9950ms, {log: a}], for: 1s, targets: n1").Missed()
	require.Contains(t, missed[0], "earlier lines")
}
