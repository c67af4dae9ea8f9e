package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireExit runs a command line that must end with the given code, and returns its standard output.
func requireExit(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, stdout, stderr := senkei(args...)
	require.Equal(t, want, code, "%v: %s%s", args, stdout, stderr)
	return stdout
}

// NAME.cert and NAME.LEVEL.cert are about the history that is called NAME in the same folder.
func TestCertificatesOfRelease097ec62bAreVerified(t *testing.T) {
	unpackRelease(t, archiveOf("097ec62b"))
	certificates, err := filepath.Glob("*/*.cert")
	require.NoError(t, err)
	require.Len(t, certificates, 35)
	for _, certificate := range certificates {
		name, _, _ := strings.Cut(certificate, ".")
		candidates := []string{name + ".jsonl", name + ".edn", name + ".txt", name}
		found := slices.IndexFunc(candidates, func(path string) bool {
			_, err := os.Stat(path)
			return err == nil
		})
		require.GreaterOrEqual(t, found, 0, certificate)
		requireExit(t, 0, "verify", candidates[found], certificate)
	}

	// They still prove nothing about other histories.
	requireExit(t, 1, "verify", "certificates/register.jsonl", "certificates/stale-read.cert")
	requireExit(t, 1, "verify", "transactions/stale-read.edn", "transactions/write-skew.cert")
}
