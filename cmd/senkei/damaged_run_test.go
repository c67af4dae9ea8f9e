package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

// fileDamages are the ways in which a copy spoils the file at path, which had the given text.
var fileDamages = map[string]func(path string, text []byte) error{
	"missing": func(path string, _ []byte) error { return os.Remove(path) },
	"cut": func(path string, text []byte) error {
		return os.Truncate(path, int64(bytes.LastIndexByte(text[:len(text)/2], '\n')+1))
	},
	"zeroed": func(path string, text []byte) error { return os.WriteFile(path, make([]byte, len(text)), 0o644) },
}

// withDamages runs test once for each damage to the file at path, and restores the file.
func withDamages(t *testing.T, path string, test func(*testing.T)) {
	text, err := os.ReadFile(path)
	require.NoError(t, err)

	for name, damage := range fileDamages {
		require.NoError(t, damage(path, text))
		t.Run(filepath.Base(path)+" "+name, test)
		require.NoError(t, os.WriteFile(path, text, 0o644))
	}
}

func TestCheckRefusesADamagedRunAsBadInput(t *testing.T) {
	unpackRelease(t, archiveOf("1079166e"))
	t.Chdir("runs")

	for _, name := range []string{"test.json", "history.jsonl", "probe.jsonl", "observations.jsonl", "replicas.jsonl", "schedule.yaml"} {
		withDamages(t, filepath.Join("replicas", name), func(t *testing.T) { requireExit(t, cli.ExitUsage, "check", "replicas") })
	}
	requireExit(t, 0, "check", "replicas")
}

func TestCheckRefusesADamagedRunOfAPlan(t *testing.T) {
	t.Chdir(t.TempDir())
	requireExit(t, 0, "replay", "1", "--profile=calm")
	withDamages(t, "store/latest/history.jsonl", func(t *testing.T) { requireExit(t, cli.ExitUsage, "check", "store/latest") })
}

func TestCheckRefusesAMaelstromRunWithoutItsFiles(t *testing.T) {
	unpackRelease(t, archiveOf("251c4b5a"))
	t.Chdir("maelstrom/lin-kv-mistake")

	for _, name := range []string{"messages.jsonl", "maelstrom.json"} {
		require.NoError(t, os.Remove(name))
		requireExit(t, cli.ExitUsage, "check", ".")
	}
}

func TestNoCommandUsesAPartOfARunsHistory(t *testing.T) {
	unpackRelease(t, archiveOf("1079166e"))
	t.Chdir("runs/replicas")
	requireExit(t, 0, "check", ".", "--certificate=../run.cert")

	withDamages(t, "history.jsonl", func(t *testing.T) {
		for _, command := range []string{"check . --level=serializable", "convert . --to=edn", "verify . ../run.cert", "replay ."} {
			requireExit(t, cli.ExitUsage, strings.Fields(command)...)
		}
	})

	require.NoError(t, os.RemoveAll("nodes"))
	requireExit(t, 0, "convert", ".", "--to=edn")
}
