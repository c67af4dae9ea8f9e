package scaffold

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"text/template"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
)

// configuredModule writes a module whose server reads kv.conf, along with further files.
func configuredModule(t *testing.T, files map[string]string) string {
	files["go.mod"], files["main.go"] = "module kv\n", mainFile(listens+`os.ReadFile("kv.conf")`)
	return writeTree(t, files)
}

// draftedConfig returns the kv.conf that the draft for dir gives to the node with the given number.
func draftedConfig(t *testing.T, dir string, number int) string {
	var d struct {
		Processes map[string]struct{ Files map[string]string }
	}
	require.NoError(t, yaml.Unmarshal([]byte(draftIn(t, dir)), &d))
	file, err := template.New("").Parse(d.Processes["server"].Files["kv.conf"])
	require.NoError(t, err)

	var text strings.Builder
	require.NoError(t, file.Execute(&text, struct{ Number int }{number}))
	return text.String()
}

func TestANodeGetsItsExampleAsItIs(t *testing.T) {
	texts := []string{"a: {{.ID}} {{{ }}\n", "  indented\nless\n", "\n\ttab # no comment\n\n---\nend {", "", "secret = ''\n", "a: 1"}
	for _, text := range texts {
		require.Equal(t, text, draftedConfig(t, configuredModule(t, map[string]string{"kv.conf": text}), 1))
	}

	files := map[string]string{}
	for i, text := range texts {
		files["examples/kv"+string(rune('1'+i))+".conf"] = text
	}
	dir := configuredModule(t, files)
	for i, text := range texts {
		require.Equal(t, text, draftedConfig(t, dir, i+1))
	}
}

func TestAFileWithASecretIsNotCopied(t *testing.T) {
	for _, text := range []string{
		`{"Password": "hunter2"}`, "api_key = hunter2", "tokens:\n- hunter2", "db: postgres://kv:hunter2@localhost/kv",
		"-----BEGIN X-----\nhunter2", "cookie: hunter2" + strings.Repeat("0a", 16), `secret = """` + "\nhunter2",
		"hunter2\x00", "hunter2" + strings.Repeat("\n", exampleSizeMax),
	} {
		draft := draftIn(t, configuredModule(t, map[string]string{"kv.conf": text}))
		require.NotContains(t, draft, "hunter2")
		require.Contains(t, draft, "did not copy kv.conf")
	}
}

func TestALinkIsNoExample(t *testing.T) {
	dir, elsewhere := configuredModule(t, map[string]string{}), writeTree(t, map[string]string{"private": "hunter2"})
	if err := os.Symlink(filepath.Join(elsewhere, "private"), filepath.Join(dir, "kv.conf")); err != nil {
		t.Skip(err)
	}
	require.NotContains(t, draftIn(t, dir), "hunter2")
}

func TestAPrivateExampleIsNotCopied(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the mode of a file does not say who may read it")
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "config.toml")
	require.NoError(t, os.WriteFile(file, []byte("a = 1"), 0o600))
	require.Empty(t, readExamples(dir, []string{"config.toml"}))

	require.NoError(t, os.Chmod(file, 0o644))
	require.Equal(t, []string{"a = 1"}, readExamples(dir, []string{"config.toml"}))
}
