package launch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/nemesis"
)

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
