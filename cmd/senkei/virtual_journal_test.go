//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/check/signature"
)

func TestOnlyAFailureThatNeedsABrokenOrderIsMarked(t *testing.T) {
	s := newSimulator(t)

	// run returns the output and the fault of the first seed that fails. A cut may also spare everything.
	run := func(mode string) (string, signature.Fault) {
		for seed := 1; ; seed++ {
			code, stdout, stderr := senkei("run", "testdata/orderstore/orderstore.yaml", "--runtime=sim",
				"--set=mode="+mode, "--schedule=testdata/orderstore/cut.yaml", "--time=3s", "--rate=30", "--reads=0.8",
				fmt.Sprint("--seed=", seed), "--results", s.store, "--verbose")
			if code == cli.ExitInvalid {
				result, err := harness.Dir(s.latest()).ReadResult()
				require.NoError(t, err)
				return stdout, result.Signature.Fault
			}
			require.Less(t, seed, 10, "%s%s", stdout, stderr)
		}
	}

	// The cut also takes data that a journal does not protect, so only an experiment can tell.
	out, fault := run("commits")
	require.Equal(t, signature.UnorderedPowerCut, fault)
	require.Contains(t, out, "Only POSIX allows this, not ext4 or XFS. They would have saved the rename to `state`")
	require.Contains(t, out, "--disk journal")
	require.Contains(t, s.read(s.latest(), "bug-report.md"), "Only POSIX allows this")

	s.run(0, "replay", s.latest(), "--disk=journal")
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")

	// In the mode "forgets", the cut takes only what a journal would have saved, but that is not the cause.
	for _, mode := range []string{"idle", "forgets"} {
		out, fault = run(mode)
		require.Equal(t, signature.PowerCut, fault, mode)
		require.NotContains(t, out, "Only POSIX")
	}
}
