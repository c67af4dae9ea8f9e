package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestStartedNodesAreToldWhereToReportAssertions(t *testing.T) {
	for file, want := range map[string]string{"sdk.jsonl": "/data/sdk.jsonl", "/tmp/{{.ID}}": "/tmp/n2"} {
		d := read(t, "like: etcd\nlogs: {antithesis: '"+file+"'}")
		sys := New(d, Options{})
		require.Contains(t, sys.Launch(d.sampleEndpoint()).Processes[0].Env, "ANTITHESIS_SDK_LOCAL_OUTPUT="+want)
		got, err := sys.(cluster.LogSource).AssertionFile("n2")
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func TestMistakesInLogsAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		runningDescription + "logs: {fail: [panic]}": "add read",
		"like: etcd\nlogs: {read: [cat]}":            "read is for endpoints",
		"like: etcd\nlogs: {allow: ['a|']}":          "matches every line",
		"like: etcd\nlogs: {fail: ['(']}":            "not a regular expression",
		"like: etcd\nlogs: {antithesis: '{{.Key}}'}": "cannot be filled in",
	} {
		_, err := Read([]byte(text), "live.yaml", "/", nil)
		require.ErrorContains(t, err, want)
	}
}
