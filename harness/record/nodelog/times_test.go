package nodelog

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/facts"
	"senkei/harness/record/rundir"
	"senkei/history"
)

func TestMarksDateALogWithASkewedClock(t *testing.T) {
	const skewed, crash = "2026-12-24 10:00:30 \x1b[1mstarted\x1b[0m\n", "panic: no vote\n\tmain.go:7\nstarted again\n"
	began := time.Date(2026, 12, 24, 10, 0, 0, 0, time.UTC)
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.Mkdir(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.NodeLog("n1"), []byte(skewed+crash), 0o644))
	logs := Logs{Dir: dir, Nodes: []history.NodeID{"n1"}, Run: Interval{began, began}, Began: began}
	times := map[string]time.Duration{}
	note := func(l Line) { times[l.Text()] = l.At }
	logs.Each(t.Context(), note)
	require.Equal(t, 30*time.Second, times["panic: no vote"])
	require.Zero(t, logs.Deaths(t.Context(), nil, nil)[0].At, "the panic may have come much later")

	marks := []mark{{"n1", int64(len(skewed)), time.Second}, {"n1", 1000, 2 * time.Second}}
	require.NoError(t, rundir.WriteLines(dir.LogTimes(), marks))
	logs.Each(t.Context(), note)
	require.Equal(t, time.Second, times["2026-12-24 10:00:30 started"])
	require.Equal(t, []facts.Death{{
		Node: "n1", Line: "panic: no vote", Log: "nodes/n1.log", Number: 2, At: 2 * time.Second,
		Trace: []string{"panic: no vote", "\tmain.go:7"}, Previous: "2026-12-24 10:00:30 started",
	}}, logs.Deaths(t.Context(), nil, nil))
}
