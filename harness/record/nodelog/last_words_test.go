package nodelog

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/rundir"
	"senkei/history"
)

func TestLastWordsStandBesideTheFatalLine(t *testing.T) {
	const fatalLine = "cannot listen, giving up"
	for name, c := range map[string]struct {
		first, second string
		pause         time.Duration
		want          bool
	}{
		"the cause comes first":  {"bind: Address already in use", fatalLine, 0, true},
		"it comes last":          {fatalLine, "    Address already in use (os error 98)", 0, true},
		"it is a field":          {`{"error":"bind: address already in use","port":1}`, fatalLine, 0, true},
		"the node outlived it":   {"bind: Address already in use", fatalLine, 5 * time.Second, false},
		"it is of a later start": {fatalLine, "bind: Address already in use", 5 * time.Second, false},
		"the line only warns":    {"too many open files may slow this node down", fatalLine, 0, false},
		"the line is harmless":   {"probing: Address already in use", fatalLine, 0, false},
		"nothing else is logged": {"starting", fatalLine, 0, false},
	} {
		dir := rundir.Dir(t.TempDir())
		log := strings.Join([]string{c.first, c.second, ""}, "\n")
		require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o700))

		marker := StartMarker(dir, func() time.Duration { return 0 })
		marker.Stop()
		marker.Mark("n1", int64(len(c.first)+1), time.Second)
		marker.Mark("n1", int64(len(log)), time.Second+c.pause)
		marker.Close()
		require.NoError(t, os.WriteFile(dir.NodeLog("n1"), []byte(log), 0o600))

		allowed, err := Compile([]string{"^probing"})
		require.NoError(t, err)
		logs := Logs{Dir: dir, Nodes: []history.NodeID{"n1"}, Began: time.Unix(1, 0)}
		_, got := logs.DiedOf(Shortage, cluster.ExitError{Node: "n1", Text: fatalLine, Line: fatalLine}, allowed)
		require.Equal(t, c.want, got, name)
	}
}
