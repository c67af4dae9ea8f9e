package simrunner

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
)

func TestARunThatOverstayedDoesNotBecomeTheLatest(t *testing.T) {
	judge := func(context.Context, harness.Dir) (harness.Result, error) { return harness.Result{}, nil }
	s := &Runner{Options: Options{Options: experiment.Options{ResultsDir: t.TempDir(), Check: judge}}}

	for seed, overstays := range []bool{false, true} {
		dir := harness.Dir(t.TempDir())
		r := &experiment.Run{Spec: experiment.Spec{Test: harness.Test{Name: "store", Seed: uint64(seed)}}, Dir: dir, Temporary: dir}
		require.NoError(t, dir.WriteTest(record.Record{Test: r.Spec.Test}))
		if overstays {
			r.MarkOverstayed("n1")
		}
		require.NoError(t, s.Keep(t.Context(), r))
		require.True(t, r.IsKept())
	}

	latest, err := harness.Dir(filepath.Join(s.ResultsDir, "latest")).ReadTest()
	require.NoError(t, err)
	require.Zero(t, latest.Seed)
}

func TestAnInterruptedRunCountsOnlyWithAViolation(t *testing.T) {
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()

	var status checker.Status
	judge := func(ctx context.Context, _ harness.Dir) (harness.Result, error) {
		return harness.Result{Checks: checker.Verdict{Status: status}}, ctx.Err()
	}
	s := &Runner{Options: Options{Options: experiment.Options{ResultsDir: t.TempDir(), Check: judge}, ChecksInterruptedRuns: true}}
	dir := harness.Dir(t.TempDir())
	r := &experiment.Run{Spec: experiment.Spec{Test: harness.Test{Name: "store"}}, Dir: dir, Temporary: dir}
	require.NoError(t, dir.WriteTest(record.Record{Test: r.Spec.Test}))
	require.False(t, s.checkInterrupted(interrupted, r))

	status = checker.Invalid
	require.True(t, s.checkInterrupted(interrupted, r))
	require.NoError(t, s.Keep(interrupted, r))
	require.True(t, r.IsKept())
}
