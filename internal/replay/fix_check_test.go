package replay

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/runsetup"
	"senkei/nemesis"
)

// This file tests the fix checks of a run on real nodes, with a fake runner. The store is the file "kv" in the working
// directory, and it loses writes unless that file says "fixed".

const kvDescription = `system: kv
promise: {consistency: linearizable}
vars: {timeout: 1s}
ports: {http: 0}
processes: {kv: {binary: ./kv, args: ['{{.Listen "http"}}']}}
ready: [{tcp: http}]
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`

var (
	losesWrites = experimenttest.Fails(signature.Signature{Property: signature.Durability})

	kvTest = harness.Test{
		Name: "kv-register", System: "kv.yaml", Runtime: "local", Workload: "register", Nodes: []history.NodeID{"n1"}, Clients: 2, Keys: 2,
		OpsPerKey: 10, Time: harness.Duration(3 * time.Second), OpTimeout: harness.Duration(time.Second), Verbatim: true,
	}
)

// recordLoss goes to a new checkout of the broken store, with a failed run in the folder "run".
func recordLoss(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("kv.yaml", []byte(kvDescription), 0o644))
	build(t, "broken")

	require.NoError(t, os.Mkdir("run", 0o755))
	require.NoError(t, harness.Dir("run").WriteTest(record.Record{Test: kvTest}))
	result := losesWrites.Result
	result.Verdict = checker.Invalid.String()
	require.NoError(t, rundir.WriteJSON("run/result.json", result))
}

func build(t *testing.T, version string) {
	require.NoError(t, os.WriteFile("kv", []byte(version), 0o755))
}

func openLoss(t *testing.T, set ...string) *recording.Recording {
	r, err := recording.Open("run", runsetup.Options{Test: harness.Test{Set: set}})
	require.NoError(t, err)
	return r
}

// checkFix runs a fix check of the failed run on the present build.
func checkFix(t *testing.T, operations Operations, set ...string) *proof.Result {
	version, err := os.ReadFile("kv")
	require.NoError(t, err)
	store := func(experiment.Spec) experimenttest.Outcome {
		if string(version) == "fixed" {
			return experimenttest.Passes()
		}
		return losesWrites
	}

	r, ignore := openLoss(t, set...), func(string) {}
	s := &Session{Recording: r, Loop: &experiment.Loop{Runner: &experimenttest.Runner{Store: store}}}
	s.options = Options{Options: experiment.Options{Version: "v1", Progress: ignore}, Aside: ignore}
	s.system, err = r.ResolveSystem(t.Context(), ignore)
	require.NoError(t, err)

	kill := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	spec := experiment.Spec{Test: kvTest, Faults: nemesis.Schedule{kill}}
	s.Recorded = &experiment.Run{Spec: r.Adapt(spec, s.system), Result: r.Result()}

	trial, err := s.CheckFix(t.Context(), FixCheckOptions{Operations: operations})
	require.NoError(t, err)
	result, err := trial.Run(t.Context(), proof.Limits{}, func(*proof.Result) {})
	require.NoError(t, err)
	return result
}

// requireSavedRate checks the counts that --save finds.
func requireSavedRate(t *testing.T, found, tries int) {
	t.Helper()
	kept, err := openLoss(t).KeptScenario()
	require.NoError(t, err)
	require.NotNil(t, kept)
	require.Equal(t, []int{found, tries}, []int{kept.Before.Found, kept.Before.Tries})
}

func TestOneMeasurementServesTheProofAndTheSavedFile(t *testing.T) {
	for _, measurement := range []Operations{AnyOperations, NewOperations} { // --seeds and --save
		recordLoss(t)
		require.Equal(t, checker.Invalid, checkFix(t, measurement).Verdict().Status)
		requireSavedRate(t, 10, 10)

		build(t, "fixed")
		require.Equal(t, checker.Valid, checkFix(t, AnyOperations).Verdict().Status)
		requireSavedRate(t, 10, 10)
	}
}

func TestTriesOfOtherBuildsDoNotCountTowardsTheRate(t *testing.T) {
	recordLoss(t)
	build(t, "fixed")
	require.Equal(t, checker.Unknown, checkFix(t, AnyOperations).Verdict().Status)

	build(t, "broken")
	checkFix(t, AnyOperations)
	build(t, "still broken")
	require.Equal(t, checker.Invalid, checkFix(t, AnyOperations).Verdict().Status)
	requireSavedRate(t, 10, 10)
}

func TestTheRateOfTheRecordedOperationsProvesAFixButIsNotSaved(t *testing.T) {
	recordLoss(t)
	checkFix(t, RecordedOperations)

	build(t, "fixed")
	result := checkFix(t, AnyOperations)
	require.Equal(t, checker.Valid, result.Verdict().Status)
	require.True(t, result.IsVerbatim)

	require.Equal(t, checker.Unknown, checkFix(t, NewOperations).Verdict().Status)
	requireSavedRate(t, 0, 20)
}

func TestAPlainReplayDoesNotKeepTheScenarioFromBeingMeasured(t *testing.T) {
	recordLoss(t)
	checkFix(t, RecordedOperations)
	require.False(t, checkFix(t, AnyOperations).IsVerbatim)
	requireSavedRate(t, 10, 10)
}

func TestARateHoldsOnlyWithTheVariablesOfItsMeasurement(t *testing.T) {
	recordLoss(t)
	checkFix(t, AnyOperations, "timeout=1ms")

	_, err := openLoss(t).KeptScenario()
	require.ErrorContains(t, err, "measured with --set timeout=1ms")

	kept, err := openLoss(t, "timeout=1ms").KeptScenario()
	require.NoError(t, err)
	require.Empty(t, kept.ChangedVars)

	kept, err = openLoss(t, "timeout=5s").KeptScenario()
	require.NoError(t, err)
	require.Equal(t, []string{"timeout"}, kept.ChangedVars)
}
