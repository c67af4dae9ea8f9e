package nemesis

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestARuntimeRefusesTheEventsThatItCannotSee(t *testing.T) {
	offers := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanWatchLogs)
	kill := Kill{Targets{Spec: Trigger}}
	require.NoError(t, Schedule{{After: Events{Logged("a")}, Fault: kill}}.Offered(offers))
	require.ErrorIs(t, Schedule{{After: Events{InFunction("a", 1)}, Fault: kill}}.Offered(offers), errors.ErrUnsupported)
}

func TestAnyPatternSurvivesAScheduleFile(t *testing.T) {
	pieces := rapid.SliceOfN(rapid.SampledFrom(strings.Split(`a|1| |"|'|\\|\d|: |, | #|{|}|[x]|(y)|\*|&|<|!|%|@|-|é|null`, "|")), 1, 8)
	rapid.Check(t, func(t *rapid.T) {
		pattern := strings.Join(pieces.Draw(t, "pieces"), "")
		after := Events{Logged(pattern), InFunction("kv.(*store[...]).put", 7)}[:rapid.IntRange(1, 2).Draw(t, "events")]
		if after.Check() != nil {
			t.Skip("not a regular expression")
		}
		want := Schedule{{After: after, For: time.Second, Triggered: pattern, Fault: Stall{Targets: Targets{Spec: Trigger}, Function: "(*a).b"}}}

		var text strings.Builder
		require.NoError(t, WriteSchedule(&text, want))
		got, err := ReadSchedule(strings.NewReader(text.String()), Kinds())
		require.NoError(t, err, text.String())
		require.Equal(t, want, got, text.String())
	})
}

func TestANodeHasOneStallInEachFunction(t *testing.T) {
	n1 := Targets{Names: []history.NodeID{"n1"}}
	stalls := []Stall{{Targets: n1, OneIn: 2}, {Targets: n1, Function: "a"}, {Targets: n1, Function: "b"}}
	for i, first := range stalls {
		for j, second := range stalls {
			_, err := second.Bind(View{Nodes: n1.Names, Held: []Damage{first.Damage()}})
			require.Equal(t, i == j, err != nil, "%s, then %s", first, second)
		}
	}
}
