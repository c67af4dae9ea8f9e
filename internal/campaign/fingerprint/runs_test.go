package fingerprint

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunFingerprintCoversInputsOnly(t *testing.T) {
	t.Chdir(t.TempDir())
	files := map[string]string{
		"store.yaml": `{system: s, promise: {consistency: linearizable}, ports: {http: 0}, ready: [{tcp: http}],
processes: {server: {binary: ./server, args: ["{{.Folder}}/main.py"]}},
objects: {register: {read: {http: GET /, answers: [{status: 200, is: ok, value: .}]}}}}`,
		"server": "\x00", "main.py": "import helper; open('settings.ini')", "helper.py": "", "settings.ini": "",
		"faults.yaml": "",
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	args := []string{"--system=store.yaml", "--runtime=local", "--schedule=faults.yaml"}
	before := OfRun(t.Context(), args)
	require.NoError(t, os.WriteFile("output.log", []byte("VALID"), 0o644))
	require.Equal(t, before, OfRun(t.Context(), args))
	for name, text := range files {
		require.NoError(t, os.WriteFile(name, []byte(text+"\n"), 0o644))
		after := OfRun(t.Context(), args)
		require.NotEqual(t, before, after, name)
		require.Equal(t, after, OfRun(t.Context(), append([]string{"store.yaml"}, args[1:]...)), "as an operand")
		before = after
	}
}

func TestAChangedSecretChangesTheFingerprintOfACell(t *testing.T) {
	args := []string{"--runtime=local", "--set=password=env:STORE_PASSWORD"}
	t.Setenv("STORE_PASSWORD", "wrong")
	before := OfCell(t.Context(), args)
	require.Equal(t, before, OfCell(t.Context(), args))

	t.Setenv("STORE_PASSWORD", "right")
	require.NotEqual(t, before, OfCell(t.Context(), args))
}
