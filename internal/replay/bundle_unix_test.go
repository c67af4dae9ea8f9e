//go:build unix

package replay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/run/reproduce"
	"senkei/internal/run/systems"
)

func TestABundleOmitsTheUsersPrivatePrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"public", "private", "built"} {
		require.NoError(t, os.WriteFile(name, nil, 0o700))
	}
	require.NoError(t, os.Chmod("public", 0o755))

	programs := map[string]string{"a": "public", "b": "private", "c": "built"}
	bundled, private := splitPrivate(programs, []string{"a=public", "b=private"})
	require.Equal(t, map[string]string{"a": "public", "c": "built"}, bundled)
	require.Equal(t, []Omission{{Path: "private", Reason: reasonPrivate}}, private)
}

const scriptStore = `
system: kv
promise: {consistency: linearizable}
vars: {password: PASSWORD}
ports: {client: 0}
processes:
  server:
    binary: ./start
    args: ['{{.Folder}}/lib/server.py', '--config={{.Folder}}/c.toml', '{{.Folder}}/closed', '{{.Folder}}/lib', '{{.Folder}}/../shared']
    env: {KV_PASSWORD: '{{.Vars.password}}', RULES: '{{.Folder}}/test.json', KEYS: '{{.Folder}}/a.pem,{{.Folder}}/b.p12'}
ready: [{tcp: client}]
program: {run: [python3, client.py], objects: {register: [read, write]}}
`

// bundleStore bundles a store with the given password. It returns the bundle, and the sentence on each omitted file.
func bundleStore(t *testing.T, password string) (dir string, omitted map[string]string) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"kv/kv.yaml": strings.Replace(scriptStore, "password: PASSWORD", "password: "+password, 1),
		"kv/c.toml":  `password = "Zq1a9x"`, "kv/a.pem": "-----BEGIN PRIVATE KEY-----", "kv/b.p12": "\x30\x82\xff",
		"kv/start": "\x7fELF\x00", "kv/lib/server.py": "", "kv/client.py": "", "kv/test.json": "", "kv/closed": "", "shared": "",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(content), 0o644))
	}
	require.NoError(t, os.Chmod("kv/closed", 0o600))
	sys, err := systems.Find("kv/kv.yaml")
	require.NoError(t, err)

	var parts reproduce.Parts
	omitted = map[string]string{}
	for _, o := range addDescription(&parts, "kv/kv.yaml", sys) {
		omitted[filepath.Base(o.Path)] = o.String()
	}
	dir = t.TempDir()
	require.NoError(t, reproduce.Bundle(harness.Dir(dir), parts))
	return dir, omitted
}

func TestABundleHoldsOrNamesEachFileOfTheDescription(t *testing.T) {
	t.Setenv("PW", "Zq2b9x")
	dir, omitted := bundleStore(t, "env:PW")

	for _, name := range []string{"kv.yaml", "start", "lib/server.py", "client.py", "test.json"} {
		require.FileExists(t, filepath.Join(dir, "system", name))
	}
	reasons := map[string]string{
		"c.toml": "it holds a credential. Copy it to system/c.toml", "a.pem": "it holds a credential", "b.p12": "cannot be searched",
		"closed": "other users may not read it", "lib": "it is a folder", "shared": "outside the description's folder",
	}
	require.Len(t, omitted, len(reasons))
	for name, reason := range reasons {
		require.Contains(t, omitted[name], reason)
		require.NoFileExists(t, filepath.Join(dir, "system", name))
	}
}

func TestABundleSaysThatItsDescriptionHoldsACredential(t *testing.T) {
	dir, omitted := bundleStore(t, "Zq2b9x")

	require.NoDirExists(t, filepath.Join(dir, "system"))
	require.Regexp(t, "because it holds a credential.*env:NAME", omitted["kv.yaml"])
	require.Contains(t, omitted["start"], "it belongs with kv/kv.yaml")
}
