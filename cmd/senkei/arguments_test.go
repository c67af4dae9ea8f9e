package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/runcommand"
)

func TestEveryAliasIsTheFlagItself(t *testing.T) {
	root := newRoot()
	for _, alias := range cmdline.Aliases {
		for _, name := range alias.Commands {
			cmd, _, err := root.Find(strings.Fields(name))
			require.NoError(t, err)
			require.NotNil(t, cmd.Flag(alias.Name), "%s --%s", name, alias.Name)
			require.Same(t, cmd.Flag(alias.Name), cmd.Flag(alias.Old))
		}
	}
}

func TestFailedRunIsRecordedUnderEitherFlagName(t *testing.T) {
	for _, flag := range []string{"--results", "--store"} {
		dir := t.TempDir()
		senkei("run", "--bogus=1", flag, dir)
		require.FileExists(t, dir+"/latest"+runcommand.FailureSuffix)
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
		s.senkei(0, "help", topic)
	}
}

func TestANewDescriptionIsNotTakenForABuiltInSystem(t *testing.T) {
	t.Chdir(t.TempDir())
	require.Contains(t, requireExit(t, 0, "system", "new", "etcd"), "senkei system check ./etcd")
}
