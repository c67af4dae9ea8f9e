package launch

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

func TestTheExpectationsOfAnOldRunStayWithTheirSteps(t *testing.T) {
	dir := harness.Dir(t.TempDir())
	require.NoError(t, os.WriteFile(dir.History(), nil, 0o644))
	require.NoError(t, dir.WriteTest(record.Record{Test: harness.Test{
		Runtime: record.MachineSim, Workload: "register", Nodes: []history.NodeID{"n1", "n2", "n3"},
		Time: harness.Duration(time.Minute), Expect: []nemesis.StepExpectation{{Step: 1, Fault: true}},
		Provenance: record.Provenance{
			Files: map[string]string{"steps.yaml": "- {at: 1s, for: 5s, fault: kill, targets: all, expect: {commits: none}}"},
		},
	}}))

	spec, _, err := ReadRun(dir)
	require.NoError(t, err)
	require.True(t, spec.HasExpectations())
	require.Empty(t, spec.Test.Expect)
}

func TestTheAppliedFaultsStandInForAScheduleThatIsRefused(t *testing.T) {
	dir := harness.Dir(t.TempDir())
	applied := "- {at: 1s, for: 2s, fault: pause, targets: [n1]}\n"
	require.NoError(t, os.WriteFile(filepath.Join(string(dir), "schedule.yaml"), []byte(applied), 0o644))

	s, err := plannedFaults(dir, harness.Test{
		Workload: "register", Nodes: []history.NodeID{"n1", "n2", "n3"}, Time: harness.Duration(time.Minute),
		Provenance: record.Provenance{Files: map[string]string{"steps.yaml": "- {at: 1s, fault: no-such-fault}"}},
	})
	require.NoError(t, err)
	require.Equal(t, []string{"pause"}, s.Kinds())
}
