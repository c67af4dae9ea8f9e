package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

func TestALinkNamedMaelstromIsTheCommand(t *testing.T) {
	require.Equal(t, []string{"maelstrom", "test", "-w"}, commandArgs([]string{"./maelstrom", "test", "-w"}))
	require.Equal(t, []string{"run"}, commandArgs([]string{"maelstrom/senkei", "run"}))
}

func TestMaelstromRefusesBadFlags(t *testing.T) {
	program, err := os.Executable()
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	for want, flags := range map[string][]string{
		"--bin is missing":     {"--bin", ""},
		"no such file":         {"--bin", "absent"},
		"unknown workload":     {"-w", "register"},
		"unknown topology":     {"--topology", "star"},
		"--nemesis \"disk\"":   {"--nemesis", "partition,disk"},
		"--concurrency \"n2\"": {"--concurrency", "n2"},
		"--availability 2":     {"--availability", "2"},
		"--rate NaN":           {"--rate", "NaN"},
		"--latency-dist":       {"--latency-dist", "normal"},
		"--node-count":         {"--node-count", "-1"},
		"belong to clients":    {"--nodes", "n1,c1"},
		"it is a service":      {"--nodes", "lin-kv"},
		"named twice":          {"--nodes", "n1", "-n", "n1"},
		"cannot name a node":   {"--nodes", "../n1"},
		"--nodes-file":         {"--nodes-file", "absent"},
		"--consistency-models": {"-w", "txn-list-append", "--consistency-models", "strong"},
	} {
		code, _, stderr := senkei(append([]string{"maelstrom", "test", "--bin", program}, flags...)...)
		require.Equal(t, cli.ExitUsage, code, flags)
		require.Contains(t, stderr, want)
	}
	require.NoDirExists(t, "store")
}

// sameIDNode answers every generate with its first argument.
const sameIDNode = `#!/bin/sh
while read -r line; do
	client=${line#*'"src":"'}; id=${line#*'"msg_id":'}
	case $line in *'"init"'*) reply='"init_ok"' ;; *) reply='"generate_ok","id":'$1 ;; esac
	echo '{"src":"n0","dest":"'"${client%%\"*}"'","body":{"in_reply_to":'"${id%%,*}"',"type":'"$reply}}"
done
`

func TestAMaelstromRunCanBeCheckedAndViewed(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the node is a shell script")
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("node", []byte(sameIDNode), 0o755))
	for _, args := range [][]string{
		strings.Fields("maelstrom test -w unique-ids --bin node --node-count 1 --time-limit 1 --rate 100 " +
			"--seed 1 -- 42"),
		{"check", filepath.Join("store", "latest")},
		{"view"},
	} {
		code, stdout, stderr := senkei(args...)
		if args[0] != "view" {
			require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		}
		require.Contains(t, stdout, "42 was given twice", stderr)
		require.Contains(t, stdout, "Messages per operation: 0.00")
		require.Contains(t, stdout, "--workload unique-ids --seed 1 -- 42")
	}
	code, _, stderr := senkei("replay", filepath.Join("store", "latest"))
	require.Equal(t, cli.ExitUsage, code)
	require.Contains(t, stderr, "senkei maelstrom test")
}
