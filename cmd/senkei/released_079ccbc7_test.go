package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/replay/recording"
	"senkei/internal/run/runsetup"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// releasesWithScenarios have stored a scenario and a list of known failures.
var releasesWithScenarios = []string{"079ccbc7", "ac84d271", "1079166e", "2f1d6f80", "fe179104"}

func TestAReleasedScenarioMeansTheSame(t *testing.T) {
	for _, release := range releasesWithScenarios {
		t.Run(release, func(t *testing.T) { requireSameScenario(t, release) })
	}
}

func requireSameScenario(t *testing.T, release string) {
	unpackRelease(t, archiveOf(release))
	r, err := recording.Open("scenario.yaml", runsetup.Options{}) // this verifies its checksum
	require.NoError(t, err)

	s := r.Scenario
	require.Equal(t, "durability: missing writes, across a power cut", s.Failure)
	// The earlier releases did not count the firings.
	fired := map[string]string{"1079166e": "1.1=10", "2f1d6f80": "1.1=10", "fe179104": "1.1=10"}
	require.Equal(t, record.Replays{Tries: 10, Found: 10, Fired: fired[release]}, s.Before)
	require.Equal(t, "5s with power", s.String())
	require.Equal(t, []string{"defect=unsynced"}, s.Test.Set)
	require.FileExists(t, s.Test.System)
}

func TestAReleasedDiagnosisReachesTheReport(t *testing.T) {
	unpackRelease(t, archiveOf("079ccbc7"))
	dir := harness.Dir("runs/explained")
	path := filepath.Join(string(dir), "why.json")
	stored, err := os.ReadFile(path)
	require.NoError(t, err)

	// Every field is still read.
	why := readJSON[diagnosis.Diagnosis](t, path)
	again, err := json.Marshal(why)
	require.NoError(t, err)
	require.JSONEq(t, string(stored), string(again))
	require.Equal(t, diagnosis.Fault, why.Found)

	require.NoError(t, os.Remove(dir.BugReport()))
	requireExit(t, cli.ExitInvalid, "check", string(dir))
	for _, report := range []string{dir.Report(), dir.BugReport()} {
		text, err := os.ReadFile(report)
		require.NoError(t, err)
		require.Contains(t, string(text), "0 of 8 random continuations fail", report)
	}
}

func TestReleasedKnownFailuresCoverTheSameRuns(t *testing.T) {
	for i, release := range releasesWithScenarios {
		t.Run(release, func(t *testing.T) {
			if i > 0 {
				testlevel.Slow(t, testlevel.Campaign)
			}
			requireSameCoverage(t, release)
		})
	}
}

// requireSameCoverage checks the list of known failures of one release, its author.
func requireSameCoverage(t *testing.T, author string) {
	archives, err := filepath.Abs(archiveOf("."))
	require.NoError(t, err)
	archives = filepath.Dir(archives)
	unpackRelease(t, archiveOf(author))

	// The comment of each entry names a release and its run.
	entries := map[string]string{}
	for _, line := range lines(t, "known.txt")[1:] {
		_, run, _ := strings.Cut(line, "# ")
		entries[run] += line + "\n"
	}
	for name, text := range entries {
		t.Run(name, func(t *testing.T) {
			known, err := signature.ReadKnown(strings.NewReader(text))
			require.NoError(t, err)
			release, run, _ := strings.Cut(name, " ")
			folder := strings.TrimPrefix(release, "0ade458") // the first release has no folder of its own
			unpackRelease(t, filepath.Join(archives, folder, "stored.tar.gz"))

			requireExit(t, cli.ExitInvalid, "check", run)
			result, err := harness.Dir(run).ReadResult()
			require.NoError(t, err)
			violations := slices.DeleteFunc(result.Failures, func(f signature.Failure) bool { return !f.Signature.IsViolation() })
			require.Empty(t, known.New(violations))
			for _, entry := range known {
				require.True(t, slices.ContainsFunc(violations, func(f signature.Failure) bool { return f.IsCoveredBy(entry) }), entry)
			}
		})
	}
}

func TestAReleasedLooseScheduleMeansTheSame(t *testing.T) {
	unpackRelease(t, archiveOf("079ccbc7"))
	run := nemesis.Profile{
		Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}, Kinds: nemesis.Kinds(), Duration: 70 * time.Second, Seed: 1,
	}
	want, err := os.ReadFile("loose-as-read.yaml")
	require.NoError(t, err)

	for _, name := range []string{"loose.yaml", "loose-as-read.yaml"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		s, err := schedulefile.Read(run, strings.NewReader(string(text)), nil)
		require.NoError(t, err, name)

		var read strings.Builder
		require.NoError(t, nemesis.WriteSchedule(&read, s))
		require.Equal(t, string(want), read.String(), name)
	}
}
