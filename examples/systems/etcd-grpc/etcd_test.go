// Package etcdgrpc tests the description of etcd over gRPC as a user would run it.
package etcdgrpc

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

func TestDescriptionIsShort(t *testing.T) {
	text, err := os.ReadFile("etcd.yaml")
	require.NoError(t, err)
	require.LessOrEqual(t, bytes.Count(text, []byte("\n")), 35)
	d, err := declared.ReadFile("etcd.yaml")
	require.NoError(t, err)
	require.Nil(t, d.Program)
}

func TestOnlySerializableReadsAreStale(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if _, err := exec.LookPath("etcd"); err != nil {
		t.Skip("etcd is not installed")
	}
	senkei := testprogram.Build(t, "senkei/cmd/senkei")

	t.Run("check", func(t *testing.T) {
		t.Parallel()
		output, err := exec.Command(senkei, "system", "check", "etcd.yaml", "--runtime=local").CombinedOutput()
		require.NoError(t, err, "%s", output)
	})
	for serializable, verdict := range map[string]string{"false": "VALID", "true": "INVALID"} {
		t.Run(verdict, func(t *testing.T) {
			t.Parallel()
			output, _ := exec.Command(senkei, "run", "--system=etcd.yaml", "--set=serializable="+serializable,
				"--runtime=local", "--schedule=leader.yaml", "--time=13s", "--rate=60", "--verbose", "--results="+t.TempDir(),
			).CombinedOutput() // the exit code repeats the verdict
			require.Contains(t, string(output), "\n"+verdict+": ")
			require.Regexp(t, "Faults that hit the leader: .*1 partition", string(output))
		})
	}
}
