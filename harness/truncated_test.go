package harness

import (
	"os"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/workloads"
)

func TestARunWhoseCompressedHistoryLacksItsEndIsUnknown(t *testing.T) {
	f, w := newFake(), workloads.Register()
	test := Test{Name: "cut", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50, Time: Duration(3 * time.Second)}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w}, dir))

	// The recorded sizes say nothing about a history that was compressed after its run.
	path := dir.History()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.Remove(path))
	encoder, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	packed := encoder.EncodeAll(text, nil)

	for lost, want := range []string{"valid", "unknown"} {
		require.NoError(t, os.WriteFile(path+".zst", packed[:len(packed)-lost], 0o600))
		r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
		require.NoError(t, err)
		require.Equal(t, want, r.Verdict, r.Reason)
	}
}
