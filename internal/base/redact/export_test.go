package redact

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// forgetExports empties the variables that the tests export, as a new process finds them.
func forgetExports(t *testing.T) {
	for _, name := range []string{"PASSWORD", "TOKEN", "TOKEN_2", "DSN", "URL", "DB_PW", "ARGUMENT", "U"} {
		t.Setenv(ExportPrefix+name, "")
	}
}

func TestReferencesReplaceTheCredentialsInArguments(t *testing.T) {
	for given, want := range map[string]string{
		"--password=1 --nodes=1 1":         "--password=env:SENKEI_SET_PASSWORD --nodes=1 1",
		"--password=$ecret":                "--password=env:SENKEI_SET_PASSWORD",
		"--token c2VzYW1lNDI= --fast":      "--token env:SENKEI_SET_TOKEN --fast",
		"--token=sesame41 --token sesame2": "--token=env:SENKEI_SET_TOKEN --token env:SENKEI_SET_TOKEN_2",
		"--dsn=db://me:sesame@host":        "--dsn=env:SENKEI_SET_DSN",
		"--url http://host/?token=sesame":  "--url env:SENKEI_SET_URL",
		"serve db://me:sesame@host":        "serve env:SENKEI_SET_ARGUMENT",
		"env DB_PW=sesame node":            "env DB_PW=env:SENKEI_SET_DB_PW node",
		"-u me:sesame":                     "-u env:SENKEI_SET_U",
	} {
		forgetExports(t)
		args := strings.Fields(given)
		for range 2 { // a replay exports the stored arguments again
			require.NoError(t, ExportArgs(args))
			require.Equal(t, want, strings.Join(args, " "))
		}

		expanded, err := ExpandArgs(args)
		require.NoError(t, err)
		require.Equal(t, given, strings.Join(expanded, " "))
		require.NotEqual(t, given, FromArgs(expanded).Text(given))

		forgetExports(t)
		require.ErrorContains(t, ExportArgs(args), "set the environment variable SENKEI_SET_")
	}
}

func TestOtherArgumentsStayReadable(t *testing.T) {
	key := filepath.Join(t.TempDir(), "n1")
	require.NoError(t, os.WriteFile(key, nil, 0o600))
	given := []string{
		"--client-token-file=/x/y", "--peer-key=" + key, "--client-key", "n1.key", "--token-ttl=5s", "--use-token=false",
		"--token", "--fast", "--from=env:HOME", "http://host:80/kv?key=a", "lin-kv",
	}

	args := slices.Clone(given)
	require.NoError(t, ExportArgs(args))
	require.Equal(t, given, args)
	require.Nil(t, FromArgs(args))
}
