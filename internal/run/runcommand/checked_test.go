package runcommand

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/record/signature"
)

func TestOnlyARunWhoseFailuresAreAllKnownExitsWithZero(t *testing.T) {
	loss := signature.Failure{Signature: signature.Signature{Property: "loss"}}
	stale := signature.Failure{Signature: signature.Signature{Property: "stale"}}
	setAside := func(failures ...signature.Failure) Checked {
		c := Checked{Result: harness.Result{ExitCode: 1, Checks: checker.Verdict{Status: checker.Invalid}, Failures: failures}}
		c.SetAsideKnown(signature.Known{"loss"}, 1, "")
		return c
	}

	known := setAside(loss)
	require.True(t, known.Known)
	require.Zero(t, known.ExitCode)
	require.Equal(t, checker.Invalid, known.Checks.Status)

	for _, c := range []Checked{setAside(stale), setAside(loss, stale), setAside(stale, loss)} {
		require.False(t, c.Known)
		require.Equal(t, 1, c.ExitCode)
	}
}

func TestTheJSONOfLevelsKeepsTheVerdictAndNotesOfTheResult(t *testing.T) {
	c := Checked{
		Result: harness.Result{Verdict: "unknown", Notes: []string{"ours"}},
		Levels: &isolation.Report{Level: isolation.Serializable, Verdict: checker.Valid, Notes: []string{"theirs"}},
	}
	var text bytes.Buffer
	require.NoError(t, c.WriteJSON(&text))

	var fields map[string]any
	require.NoError(t, json.Unmarshal(text.Bytes(), &fields))
	require.Equal(t, "unknown", fields["verdict"])
	require.Equal(t, []any{"ours"}, fields["notes"])
	require.EqualValues(t, isolation.Serializable, fields["level"])
}

func TestALaterResultSupersedesAFailedAttempt(t *testing.T) {
	store := t.TempDir()
	latest := filepath.Join(store, "latest")
	RecordFailure(store, "no image")
	require.Equal(t, "no image", FailureAfter(latest))

	result, later := filepath.Join(latest, "result.json"), time.Now().Add(time.Hour)
	require.NoError(t, os.Mkdir(latest, 0o755))
	require.NoError(t, os.WriteFile(result, nil, 0o644))
	require.NoError(t, os.Chtimes(result, later, later))
	require.Empty(t, FailureAfter(latest))
}

func TestACaveatIsAWarningOnlyIfTheRunShowsNoFailure(t *testing.T) {
	a := &checker.Availability{Sentences: []string{"a figure", "a caveat"}, Caveats: []string{"a caveat"}}
	statements := func(status checker.Status) []Statement {
		parts := []checker.Verdict{{Status: checker.Valid, Evidence: a}, {Status: status}}
		return AvailabilityOf(harness.Result{Checks: checker.Merge("run", parts...)})
	}

	require.Equal(t, []Statement{{"a figure", Detail}, {"a caveat", Warning}}, statements(checker.Valid))
	require.Equal(t, []Statement{{"a figure", Detail}, {"a caveat", Detail}}, statements(checker.Invalid))
}
