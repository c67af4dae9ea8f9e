//go:build unix

package runsetup

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
)

func TestScheduleFromAPipeIsNotSavedAsEmpty(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	require.NoError(t, w.Close())
	o := Options{ScheduleFile: fmt.Sprint("/dev/fd/", r.Fd())}
	quoted, unquoted := o.inputFiles()
	require.Empty(t, quoted)
	require.Empty(t, unquoted)
}

const scriptStore = `
system: kv
promise: {consistency: linearizable}
ports: {client: 0}
processes:
  server: {binary: ./server, args: ['{{.Folder}}/key']}
ready: [{tcp: client}]
program: {run: [./client, token], objects: {register: [read, write]}}
`

func TestARunQuotesTheFileOfAFlagWithoutItsCredentials(t *testing.T) {
	t.Chdir(t.TempDir())
	args := "'--config={{.Folder}}/c.toml', '--password-file={{.Folder}}/pw'"
	for name, text := range map[string]string{
		"kv.yaml": strings.Replace(scriptStore, "'{{.Folder}}/key'", args, 1),
		"c.toml":  `password = "Zq1a9x"`,
		"pw":      "Zq2b9x",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
		require.NoError(t, os.Chmod(name, 0o644))
	}
	o := Options{Test: harness.Test{System: "kv.yaml", Runtime: "local"}}
	sys, err := o.ResolveSystem(t.Context())
	require.NoError(t, err)

	recorded := o.Test
	o.RecordInputs(&recorded, sys)
	require.Contains(t, recorded.Files["c.toml"], `password = "$PASSWORD`)
	require.NotContains(t, fmt.Sprint(recorded.Files), "Zq")
	require.Equal(t, []string{"c.toml", "pw"}, recorded.Masked)
}

func TestARunQuotesScriptsButNoPrivateFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	public, private := []string{"kv.yaml", "./server", "./client"}, []string{"schedule.yaml", "key", "token"}
	for _, name := range slices.Concat(public, private) {
		require.NoError(t, os.WriteFile(name, []byte(scriptStore), 0o600))
	}
	for _, name := range public {
		require.NoError(t, os.Chmod(name, 0o755))
	}

	for _, runtime := range []string{"local", "docker"} {
		o := Options{Test: harness.Test{System: "kv.yaml", Runtime: runtime}, ScheduleFile: "schedule.yaml"}
		sys, err := o.ResolveSystem(t.Context())
		require.NoError(t, err)

		recorded := o.Test
		o.RecordInputs(&recorded, sys)
		require.ElementsMatch(t, public, slices.Collect(maps.Keys(recorded.Files)), runtime)
		require.ElementsMatch(t, private, recorded.Unquoted, runtime)
	}
}
