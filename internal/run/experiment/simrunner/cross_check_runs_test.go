package simrunner

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
)

var (
	exit      = signature.Signature{Property: signature.Node, Symptom: signature.Exit}
	crash     = signature.Signature{Property: signature.Node, Symptom: signature.Panic}
	lostWrite = signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.Kill}
)

// keepWithCrossCheck keeps a run with one failure, whose cross-check had another.
func keepWithCrossCheck(t *testing.T, own, other signature.Signature) (*Runner, *experiment.Run) {
	failures := map[uint64]signature.Signature{1: own, 2: other} // by seed
	judge := func(_ context.Context, dir harness.Dir) (harness.Result, error) {
		test, err := dir.ReadTest()
		s := failures[test.Seed]
		result := harness.Result{Signature: s, Failures: signature.Failures{{Signature: s}}, Notes: test.Notes}
		if s.IsViolation() {
			result.Checks.Status = checker.Invalid
		}
		return result, err
	}
	s := &Runner{Options: Options{Options: experiment.Options{ResultsDir: t.TempDir(), Check: judge}}}
	play := func(seed uint64) *experiment.Run {
		dir := harness.Dir(t.TempDir())
		r := &experiment.Run{Spec: experiment.Spec{Test: harness.Test{Name: "store", Seed: seed}}, Dir: dir, Temporary: dir}
		require.NoError(t, r.Dir.WriteTest(record.Record{Test: r.Spec.Test}))
		require.NoError(t, s.check(t.Context(), r))
		return r
	}

	r := play(1)
	r.AddCrossCheck(play(2))
	require.NoError(t, s.Keep(t.Context(), r))
	return s, r
}

func TestAViolationInACrossCheckMakesTheRunInvalid(t *testing.T) {
	s, r := keepWithCrossCheck(t, exit, lostWrite)
	require.Equal(t, checker.Invalid, r.Result.Checks.Status)
	require.Equal(t, lostWrite, r.Result.Signature)
	require.True(t, r.Result.Failures.Has(exit))
	require.Contains(t, r.Dir, "store-cross-check-seed-2")

	latest, err := harness.Dir(filepath.Join(s.ResultsDir, "latest")).ReadTest()
	require.NoError(t, err)
	require.EqualValues(t, 2, latest.Seed)
}

func TestAKnownFailureDoesNotHideThatOfItsCrossCheck(t *testing.T) {
	_, r := keepWithCrossCheck(t, crash, lostWrite)
	require.Equal(t, crash, r.Result.Signature)
	require.Equal(t, tally.Violated, tally.Violated.Given(signature.Known{crash.String()}, r.Result.Failures))
	require.Len(t, r.Result.Notes, 1)
	require.Regexp(t, "missing writes.*store-cross-check-seed-2", r.Result.Notes[0])
}

func TestACrossCheckThatFailsAlikeIsNotKept(t *testing.T) {
	acrossPowerCut := lostWrite
	acrossPowerCut.Fault = signature.PowerCut
	s, r := keepWithCrossCheck(t, acrossPowerCut, lostWrite)
	require.Len(t, r.Result.Failures, 1)
	require.NoDirExists(t, filepath.Join(s.ResultsDir, "store-cross-check-seed-2"))
}
