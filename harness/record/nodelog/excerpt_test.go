package nodelog

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/history"
)

func TestExcerptEndsAtViolation(t *testing.T) {
	began := time.Date(2026, 12, 24, 10, 0, 0, 0, time.UTC)
	nodes := []history.NodeID{"n1", "n2", "n3", "n4", "n5", "n6"}
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	for node, log := range map[string]string{
		"n1": "{\"ts\":\"2026-12-24T10:00:01.000Z\",\"msg\":\"early\"}\n{\"ts\":\"2026-12-24T10:00:09.500Z\",\"msg\":\"etcd\"}\n{\"ts\":\"2026-12-24T10:00:30.000Z\",\"msg\":\"late\"}\n",
		"n2": "71:M 24 Dec 2026 10:00:09.200 * Redis\n",
		"n3": "2026-12-24 10:00:09.100 UTC [9] LOG:  PostgreSQL\n",
		"n4": "[7] 2026/12/24 10:00:09.300 [INF] NATS\n",
		"n5": "no time at all\n2026-12-24 10:99:00 no time either\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir.NodeLogs(), node+".log"), []byte(log), 0o600))
	}
	require.Equal(t, []string{
		`n1  {"ts":"2026-12-24T10:00:01.000Z","msg":"early"}`,
		`n1  {"ts":"2026-12-24T10:00:09.500Z","msg":"etcd"}`,
		"n2  71:M 24 Dec 2026 10:00:09.200 * Redis",
		"n3  2026-12-24 10:00:09.100 UTC [9] LOG:  PostgreSQL",
		"n4  [7] 2026/12/24 10:00:09.300 [INF] NATS",
	}, Before(dir, nodes, Interval{began, began.Add(time.Minute)}, began.Add(10*time.Second)))
}
