package runcommand

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
)

func TestTheAdviceOnKeptNodesRemovesOnlyTheirRun(t *testing.T) {
	dir := harness.Dir(t.TempDir())
	require.NoError(t, dir.WriteTest(record.Record{Outcome: record.Outcome{Kept: map[history.NodeID]string{"n1": "127.0.0.1:8080"}}}))

	var out strings.Builder
	printRunningNodes(&out, dir)
	require.Contains(t, out.String(), "senkei heal "+string(dir))
}
