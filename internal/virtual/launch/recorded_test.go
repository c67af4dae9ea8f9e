package launch

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/expect"
	"senkei/history"
	"senkei/nemesis"
)

func TestTheExpectationsOfAnOldRunStayWithTheirSteps(t *testing.T) {
	dir := harness.Dir(t.TempDir())
	require.NoError(t, os.WriteFile(dir.History(), nil, 0o644))
	require.NoError(t, dir.WriteTest(harness.Test{
		Runtime: harness.Simulated, Workload: "register", Nodes: []history.NodeID{"n1", "n2", "n3"},
		Time: harness.Duration(time.Minute), Expect: []expect.Expectation{{Step: 1, Fault: true}},
		Files: map[string]string{"steps.yaml": "- {at: 1s, for: 5s, fault: kill, targets: all, expect: {commits: none}}"},
	}))

	spec, _, err := ReadRun(dir)
	require.NoError(t, err)
	require.True(t, spec.HasExpectations())
	require.Empty(t, spec.Test.Expect)
}

func TestAStoredScheduleIsReadInTheDialectOfItsRun(t *testing.T) {
	for dialect, want := range map[int]string{0: "kill", nemesis.LatestDialect: "restart"} {
		s, err := plannedFaults("", harness.Test{
			Workload: "register", Nodes: []history.NodeID{"n1", "n2", "n3"}, Time: harness.Duration(time.Minute),
			Dialect: dialect, Files: map[string]string{"steps.yaml": "- {at: 1s, action: pod-kill}"},
		})
		require.NoError(t, err)
		require.Equal(t, []string{want}, s.Kinds())
	}
}
