package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster/docker"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/testlevel"
)

func TestAKilledRunOfRelease251c4b5aIsUnknown(t *testing.T) {
	unpackRelease(t, archiveOf("251c4b5a"))
	requireExit(t, 2, "check", "runs/killed")
	require.Positive(t, readJSON[harness.Result](t, "runs/killed/result.json").Counts.OK)
}

// The certificate FOLDER.RUN.cert is about the run FOLDER/RUN.
func TestCertificatesOfRelease251c4b5aAreVerified(t *testing.T) {
	unpackRelease(t, archiveOf("251c4b5a"))
	certificates, err := filepath.Glob("certificates/*.cert")
	require.NoError(t, err)
	require.Len(t, certificates, 4)
	for _, certificate := range certificates {
		name := strings.Split(filepath.Base(certificate), ".")
		requireExit(t, 0, "verify", filepath.Join(name[0], name[1]), certificate)
	}
	requireExit(t, 1, "verify", "compose/valid", "certificates/compose.lost.cert")
}

func TestACampaignOfRelease251c4b5aIsMergedAndKeepsItsDigest(t *testing.T) {
	unpackRelease(t, archiveOf("251c4b5a"))
	const digest = "d23804176825d4ab"
	require.Contains(t, requireExit(t, 0, "campaign", "show", "campaign/out/result.json"), digest)
	require.Contains(t, requireExit(t, 0, "campaign", "merge", "campaign/out/shards", "-o", "merged.json"), digest)
}

// The run was killed while its own fault, the file flag-n1, was in force.
func TestHealUndoesWhatAKilledRunOfRelease251c4b5aLeft(t *testing.T) {
	for _, program := range []string{"/usr/bin/rm", "/usr/bin/test"} {
		if _, err := os.Stat(program); err != nil {
			t.Skipf("the recorded commands need %s", program)
		}
	}
	unpackRelease(t, archiveOf("251c4b5a"))
	here, err := filepath.Abs("heal")
	require.NoError(t, err)
	t.Setenv("XDG_STATE_HOME", filepath.Join(here, "state"))
	t.Setenv("TMPDIR", filepath.Join(here, "tmp"))
	t.Setenv(testscope.Variable, "") // a release has no scope, so heal only by name

	// The record names the folder in which its commands run. Everything else stays as the release wrote it.
	const run = "20261226-153256-3c36"
	record := filepath.Join(here, "state/senkei/faults", run+"-2821931362.json")
	text, err := os.ReadFile(record)
	require.NoError(t, err)
	moved := strings.Replace(string(text), "/srv/example/heal", here, 1)
	require.NoError(t, os.WriteFile(record, []byte(moved), 0o600))
	runDir := filepath.Join(here, "tmp", "senkei-"+run+"-3995385612")
	require.DirExists(t, runDir)
	require.FileExists(t, "heal/flag-n1")

	requireExit(t, 0, "heal", run)
	require.NoFileExists(t, "heal/flag-n1")
	require.NoFileExists(t, record)
	require.NoDirExists(t, runDir)
}

func TestHealRemovesAVolumeWithTheLabelsOfRelease251c4b5a(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil {
		t.Skip(err)
	}
	if _, err := exec.LookPath("docker"); err != nil {
		t.Skip(err)
	}
	unpackRelease(t, archiveOf("251c4b5a"))
	labels := readJSON[map[string]string](t, "heal/labels.json")
	labels["senkei.run"] += "-" + testscope.Current()
	t.Setenv(testscope.Variable, "") // a release has no scope, so heal only by name
	create := []string{"volume", "create"}
	for name, value := range labels {
		create = append(create, "--label", name+"="+value)
	}
	created, err := exec.Command("docker", create...).Output()
	require.NoError(t, err)
	volume := strings.TrimSpace(string(created))
	t.Cleanup(func() { _ = exec.Command("docker", "volume", "rm", "--force", volume).Run() })

	require.Contains(t, requireExit(t, 0, "heal", labels["senkei.run"]), volume)
	require.Error(t, exec.Command("docker", "volume", "inspect", volume).Run())
}
