package gocmd

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// writeWorkspace makes a go.work that lists a store, but not the checkout of Senkei below it. It returns both modules.
func writeWorkspace(t *testing.T) (store, checkout string) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.work":         "go 1.26\nuse ./store\n",
		"store/go.mod":    "module store\ngo 1.26\n",
		"store/main.go":   "package main\n",
		"store/tagged.go": "//go:build mine\npackage main\n",

		"senkei/go.mod":     "module senkei\ngo 1.26\nrequire lib v0.0.0\nreplace lib => ./lib\n",
		"senkei/main.go":    "package main\nimport _ \"lib\"\n",
		"senkei/tagged.go":  "//go:build mine\npackage main\n",
		"senkei/lib/go.mod": "module lib\ngo 1.26\n",
		"senkei/lib/lib.go": "package lib\n",
	} {
		path := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	return filepath.Join(root, "store"), filepath.Join(root, "senkei")
}

// saveSettings makes the lines the only ones that "go env -w" has saved, and clears the variables that would hide them.
func saveSettings(t *testing.T, lines ...string) {
	path := filepath.Join(t.TempDir(), "env")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	t.Setenv("GOENV", path)
	for _, name := range []string{"GOFLAGS", "GOWORK", "GO111MODULE", "GOOS", "GOARCH"} {
		t.Setenv(name, "")
	}
}

func goOutput(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := Command(t.Context(), dir, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.TrimSpace(string(out))
}

func TestUsersSettingsDoNotReachOwnSource(t *testing.T) {
	store, checkout := writeWorkspace(t)
	saveSettings(t)
	const format = "{{.ImportPath}} {{.GoFiles}} {{context.GOOS}}/{{context.GOARCH}}"
	want := "senkei [main.go] " + runtime.GOOS + "/" + runtime.GOARCH
	require.Equal(t, want, goOutput(t, checkout, "list", "-f", format), "below a go.work")
	plainFlags := UserFlags(t.Context(), checkout)

	for _, setting := range []string{
		"GOFLAGS=-mod=vendor", "GOFLAGS=-modfile=tools.mod", "GOFLAGS=-overlay=overlay.json", "GOFLAGS=-tags=mine",
		"GOFLAGS=-race", "GOFLAGS=-workfile=go.work",
		"GOFLAGS=-cover -buildmode=plugin -ldflags=-linkmode=external -toolexec=wrap -buildvcs=true -gcflags=-wrong",
		"GOWORK=" + filepath.Join(store, "..", "go.work"), "GO111MODULE=off", "GOOS=plan9", "GOARCH=386",
	} {
		requireIgnored := func(t *testing.T) {
			require.Equal(t, want, goOutput(t, checkout, "list", "-f", format), setting)
			require.Equal(t, plainFlags, UserFlags(t.Context(), checkout), setting)
		}
		t.Run("Saved", func(t *testing.T) {
			saveSettings(t, setting)
			requireIgnored(t)
		})
		t.Run("Exported", func(t *testing.T) {
			name, value, _ := strings.Cut(setting, "=")
			t.Setenv(name, value)
			requireIgnored(t)
		})
	}
}

func TestUsersSettingsReachTheirStore(t *testing.T) {
	store, _ := writeWorkspace(t)
	saveSettings(t, "GOFLAGS=-tags=mine")
	require.Equal(t, "[main.go tagged.go]", goOutput(t, store, "list", "-f", "{{.GoFiles}}"))
	require.Equal(t, "go.work", filepath.Base(goOutput(t, store, "env", "GOWORK")))
}

// A package that this test imports must be in the build cache already, whichever flags the test was built with.
func TestOwnSourceSharesTheBuildCache(t *testing.T) {
	_, checkout := writeWorkspace(t)
	buildID := func(dir string) string {
		return goOutput(t, dir, "list", "-export", "-f", "{{.BuildID}}", "unicode/utf8")
	}
	args := append(append([]string{"list"}, CacheFlags()...), "-export", "-f", "{{.BuildID}}", "unicode/utf8")
	if flags := UserFlags(t.Context(), "."); strings.Contains(flags, "-trimpath -gcflags=all=-dwarf=false") {
		require.Equal(t, buildID("."), buildID(checkout), "with the flags of make")
	}

	saveSettings(t)
	require.Equal(t, goOutput(t, ".", args...), buildID(checkout))
}

func TestOwnFlagsKeepLimitsAndQuoteSpaces(t *testing.T) {
	require.Equal(t, `-buildvcs=false -trimpath=true '-gcflags=all=-N -l' -p=1 -modcacherw`,
		ownFlags([]string{"-trimpath=true", "-gcflags=all=-N -l"}, "-p=1 -pgo=auto -race -modcacherw -mod=mod"))
}
