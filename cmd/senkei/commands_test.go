package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/record"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/systems"
	"senkei/internal/sim/simulation"
	"senkei/nemesis/scenes"
)

func TestProfilesHaveTwoSpellings(t *testing.T) {
	for live, simulated := range map[string]string{
		"partitions": "partition", "disks": "disk", "clocks": "clock", "membership": "member",
	} {
		mix, err := scenes.FindMix(nil, simulated)
		require.NoError(t, err)
		require.Equal(t, live, mix.Name)

		profile, err := simulation.FindProfile(live)
		require.NoError(t, err)
		require.Equal(t, simulated, profile.Name)

		require.Contains(t, matrix.Matrix{}.Args(matrix.Cell{Faults: simulated}), "--nemesis="+simulated)
		require.Contains(t, matrix.Matrix{}.Args(matrix.Cell{Faults: live}), "--profile="+live)
	}
}

func TestNemesisPointsToTheFlagForFilesAndProfiles(t *testing.T) {
	for value, hint := range map[string]string{"mine.yaml": "--schedule mine.yaml", "storm": "--profile storm"} {
		code, _, stderr := senkei("run", "--runtime", "sim", "--nemesis", value)
		require.Equal(t, cli.ExitUsage, code)
		require.Contains(t, stderr, hint)
	}
}

func TestExampleSchedulesPassOnTheReferenceNode(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(repository, "examples/schedules/*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		code, stdout, stderr := senkei("run", "--runtime", "sim", "--schedule", path,
			"--time", "20s", "--clients", "3", "--seed", "1", "--results", t.TempDir())
		require.Zero(t, code, "%s\n%s%s", path, stdout, stderr)
		require.Contains(t, stdout, "Faults: ", path)
		require.NotContains(t, stdout, "skipped", path)
	}
}

func TestABadFlagIsAnErrorInTheJUnitFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "junit.xml")
	for _, bad := range []string{"--time=3", "--bogus"} {
		code, _, _ := senkei("run", bad, "--junit", path)
		require.Equal(t, cli.ExitUsage, code)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(text), `errors="1"`)
		require.NoError(t, os.Remove(path))
	}
}

func TestCompletionOffersOnlySystemsThatExist(t *testing.T) {
	var want string
	for _, s := range systems.All() {
		want += s.Name + "\n"
	}
	for _, command := range []string{"run", "matrix"} {
		_, stdout, _ := senkei("__complete", command, "--system", "")
		require.Equal(t, want+":0\n", stdout, "directive 0 lets the shell complete file names too")
	}
}

func TestFailedRunIsRecordedInItsResults(t *testing.T) {
	dir := t.TempDir()
	senkei("run", "--bogus=1", "--results", dir)
	require.FileExists(t, dir+"/latest"+runcommand.FailureSuffix)
}

func TestTheStoredNameOfASimulationIsNoRuntime(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, command := range []string{"run", "hunt", "replay 1", "system check etcd", "faults try", "matrix"} {
		code, _, stderr := senkei(append(strings.Fields(command), "--runtime", record.GoSim)...)
		require.Equal(t, cli.ExitUsage, code, command)
		require.Contains(t, stderr, "choose one of auto, docker, local, sim", command)
	}
}

func TestSystemArgumentIsTheFlag(t *testing.T) {
	for _, command := range []string{"run", "hunt", "sim", "faults", "faults try"} {
		for _, system := range []string{"gone.yaml", "--system gone.yaml", "gone.yaml --system ./gone.yaml"} {
			code, _, stderr := senkei(strings.Fields(command + " " + system)...)
			require.Equal(t, cli.ExitUsage, code)
			require.Contains(t, stderr, "open gone.yaml", command)
		}
		code, _, _ := senkei(append(strings.Fields(command), "")...)
		require.Equal(t, cli.ExitUsage, code, "an unset shell variable must not select the reference store")
	}
}

func TestMistakesNameTheRightCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("last", 0o755))
	_, description, _ := senkei("system", "show", "etcd")
	for name, text := range map[string]string{
		"system.yaml":    description,
		"schedule.yaml":  "- {at: 1s, for: 1s, fault: kill}\n",
		"compose.yaml":   "services: {}\n",
		"matrix.yaml":    "systems: [node]\n",
		"history.jsonl":  "{}\n",
		"last/test.json": "{}\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	s := newTranscript(t)
	for _, line := range []string{
		"test", "test --time 5s", "test system.yaml", "init", "system init", "system chek", "faults list", "glossary",
		"system.yaml", "check system.yaml", "view system.yaml", "replay system.yaml", "matrix system.yaml",
		"run --schedule system.yaml --runtime sim",
		"run schedule.yaml", "run system.yaml schedule.yaml", "check schedule.yaml", "system check schedule.yaml",
		"hunt compose.yaml", "run matrix.yaml", "run history.jsonl", "run last",
		"faults kill",
		"run --faults kill", "sim --parallel 2", "run etcd nats", "run etcd --system nats", "run --whole-program",
		"run redis-cluster --runtime sim",
	} {
		s.senkei(cli.ExitUsage, strings.Fields(line)...)
	}
	for _, topic := range []string{"hermit", "partition", "init", "scheduls", "xyzzy"} {
		s.senkei(cli.ExitUsage, "help", topic)
	}
}

func TestANewDescriptionIsNotTakenForABuiltInSystem(t *testing.T) {
	t.Chdir(t.TempDir())
	require.Contains(t, requireExit(t, 0, "system", "new", "etcd"), "senkei system check ./etcd")
}

func TestMultiCallIgnoresPlatformSuffix(t *testing.T) {
	other := binaries.Platform{OS: "linux", Arch: "riscv64"}
	require.NotNil(t, multiCallMain([]string{other.FileName("senkei-node"), "--id", "n1"}))
	require.NotNil(t, multiCallMain([]string{other.FileName("senkei-agent")}))
	require.Nil(t, multiCallMain([]string{other.FileName("senkei"), "run"}))
}
