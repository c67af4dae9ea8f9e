//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

const (
	peerStore        = "testdata/peerstore/peerstore.yaml"
	peerStoreProgram = "testdata/peerstore/program.yaml"
)

// checkSimulated checks a description in a simulation, with the given variables, and returns all the output.
func checkSimulated(t *testing.T, code int, description string, set ...string) string {
	t.Helper()
	testlevel.Slow(t, testlevel.Build)
	args := []string{"system", "check", description, "--runtime=sim"}
	for _, variable := range set {
		args = append(args, "--set", variable)
	}

	got, stdout, stderr := senkei(args...)
	require.Equal(t, code, got, "%s%s", stdout, stderr)
	return stdout + stderr
}

func TestFollowersThatRefusePassASimulatedCheck(t *testing.T) {
	for _, description := range []string{peerStore, peerStoreProgram} {
		out := checkSimulated(t, 0, description)
		require.Contains(t, out, "The killed node, started again")
		require.Contains(t, out, "A partition: took effect")
		require.Contains(t, out, "NOTE: no write succeeded", "this store never replaces its leader")
		require.Equal(t, 1, strings.Count(out, "NOTE"), out)
		require.LessOrEqual(t, strings.Count(out, "\n"), 24, "it fits one screen")
	}
}

func TestAClientLibraryThatWaitsForALeaderPassesTheCheck(t *testing.T) {
	checkSimulated(t, 0, peerStoreProgram, "library=true", "election=15s")
}

func TestASimulatedCheckSuspectsAStoreThatForgets(t *testing.T) {
	require.Regexp(t, `SUSPECT: the store may have a bug.*\n.*is missing`, checkSimulated(t, 1, goStore, "defect=forget"))
}

func TestASimulatedCheckNamesWhatCannotBeSimulated(t *testing.T) {
	out := checkSimulated(t, 254, goStore, "defect=child")
	require.Contains(t, out, "main.startChild")
	require.NotRegexp(t, "WRONG|SUSPECT", out)
}

func TestASimulatedCheckBlamesOnlyTheWrongAddress(t *testing.T) {
	require.Contains(t, checkSimulated(t, 255, peerStore, "listen=127.0.0.1"), `let it listen on {{.Listen "client"}}`)

	for want, set := range map[string][]string{
		"127.0.0.1:7001, where nothing listens": {"peers=localhost"},
		"127.0.0.1:7001, which is itself":       {"peers=localhost", "listen="},
		"looks up the name kv, ":                {"peers=kv"},
	} {
		_, summary, _ := strings.Cut(checkSimulated(t, 1, peerStore, set...), "has 1 mistake")
		require.Contains(t, summary, want)
		require.NotContains(t, summary, "SUSPECT")
	}
}

func TestAStoreThatServesOnlyLocallyIsSentToTheSimulatedCheck(t *testing.T) {
	s := newSimulator(t)
	const command = "senkei system check " + peerStore + " --set peers=127.0.0.1 --runtime sim"
	require.Contains(t, requireExit(t, 0, "system", "check", peerStore, "--runtime=local", "--set=peers=127.0.0.1"), command)

	out := s.run(2, "sim", peerStore, "--set=peers=127.0.0.1", "--seeds=1-100", "--time=5s", "--rate=5", "--nodes=3", "--jobs=1")
	out = strings.Join(strings.Fields(out), " ")
	require.Contains(t, out, "4 runs of the profile")
	require.Contains(t, out, command)
}
