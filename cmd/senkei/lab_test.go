package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/dev/testlevel"
)

func TestLabSolvePrintsAWorkingPatch(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}

	dir := filepath.Join(t.TempDir(), "mine")
	code, _, text := senkei("lab", "start", "replication", dir)
	require.Zero(t, code, text)
	code, difference, text := senkei("lab", "solve", dir)
	require.Zero(t, code, text)
	require.NotEmpty(t, difference)

	patch := exec.CommandContext(t.Context(), "git", "apply", "-p1", "-")
	patch.Dir, patch.Stdin = dir, strings.NewReader(difference)
	said, err := patch.CombinedOutput()
	require.NoError(t, err, "%s", said)
	code, difference, text = senkei("lab", "solve", dir)
	require.Zero(t, code, text)
	require.Empty(t, difference)
}

func TestLabDifferenceIsJudgedByClusters(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	dir := filepath.Join(t.TempDir(), "mine")
	code, _, text := senkei("lab", "start", "replication", dir)
	require.Zero(t, code, text)
	solve := func(old, new string) {
		for _, name := range []string{"quorum.go", "log.go", "progress.go", "replication.go"} {
			source, err := os.ReadFile(filepath.Join("../../node/raft", name))
			require.NoError(t, err)
			if name == "replication.go" {
				require.Contains(t, string(source), old)
				source = []byte(strings.Replace(string(source), old, new, 1))
			}
			require.NoError(t, os.WriteFile(filepath.Join(dir, "node/raft", name), source, 0o600))
		}
	}

	solve("r.log.commitTo(index)", "r.log.commitTo(index)\nr.lead.heartbeatDue = true") // announces each commit
	code, output, text := senkei("lab", "check", dir, "--seeds", "")
	require.Equal(t, cli.ExitUnknown, code, output+text)
	code, output, text = senkei("lab", "check", dir, "--seeds", "1-5")
	require.Zero(t, code, output+text)
	require.Contains(t, output, "note: your code acts unlike the real code")
	require.Contains(t, output, "\nVALID: ")

	solve("Commit: r.log.commit", "Commit: 0") // followers never commit
	code, output, text = senkei("lab", "check", dir, "--seeds", "1-5")
	require.Equal(t, cli.ExitInvalid, code, output+text)
	require.Contains(t, output, "The first difference is at this rule. An entry is appended everywhere and committed")

	// A difference may be harmless, so the output must end with the rule that a cluster has broken.
	_, ending, _ := strings.Cut(output, "The first failure, shrunk:")
	require.Contains(t, ending, "\nINVALID: ")
	require.NotContains(t, ending, "real code")
}
