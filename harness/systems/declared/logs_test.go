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
		e := endpointOf(sys, "n2", false)
		e.DataDir = "/data"
		require.Contains(t, sys.Launch(e).Processes[0].Env, "ANTITHESIS_SDK_LOCAL_OUTPUT="+want)
		got, err := sys.(cluster.LogSource).AssertionFile("n2")
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
