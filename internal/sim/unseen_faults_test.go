package sim_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

func TestAFaultThatNobodySawIsNotTested(t *testing.T) {
	// play runs a delay on the target's links, while n3 is isolated.
	play := func(target string, isWritten bool) harness.Result {
		test := newSceneTest("", 3, 8*time.Second)
		test.WrittenSchedule, test.Rate = isWritten, 50
		profile := nemesis.Profile{Nodes: test.Nodes, Kinds: nemesis.Kinds(), Duration: time.Duration(test.Time)}
		schedule, err := schedulefile.Read(profile, strings.NewReader("- {at: 1s, for: 4s, fault: partition, targets: n3}\n"+
			"- {at: 2s, for: 1s, fault: delay, delay: 20ms, targets: "+target+"}"), nil)
		require.NoError(t, err)

		result, _ := playSchedule(t, test, schedule, 250*time.Millisecond)
		return result
	}
	omitsDelays := func(r harness.Result) bool {
		return slices.ContainsFunc(r.NotTested, func(o record.Omission) bool { return o.Name == "delays" })
	}

	hidden := play("n3", true)
	require.Equal(t, "unknown", hidden.Verdict)
	require.Equal(t, checker.MoreSpacing, hidden.Checks.Remedy)
	require.Equal(t, map[string]int{"partition": 1}, hidden.Faults)

	visible := play("n2", true)
	require.Equal(t, "valid", visible.Verdict, visible.Reason)
	require.Equal(t, map[string]int{"partition": 1, "delay": 1}, visible.Faults)
	require.False(t, omitsDelays(visible))

	// Faults that nobody has written overlap by chance.
	drawn := play("n3", false)
	require.Equal(t, "valid", drawn.Verdict, drawn.Reason)
	require.Equal(t, map[string]int{"partition": 1}, drawn.Faults)
	require.True(t, omitsDelays(drawn))
}
