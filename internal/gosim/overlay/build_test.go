package overlay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

// The tests of package world show what each change does.

func requireRefusal(t *testing.T, err error, reason string) {
	t.Helper()
	var refusal *Refusal
	require.ErrorAs(t, err, &refusal)
	require.Contains(t, refusal.Reason, reason)
}

func skipUnlessSupported(t *testing.T) {
	if err := CheckHost(); err != nil {
		requireRefusal(t, Build(t.Context(), Target{}), "needs Linux on x86-64 or arm64")
		t.Skip(err)
	}
}

func TestEveryAnchorMatchesTheInstalledGo(t *testing.T) {
	skipUnlessSupported(t)
	installed, err := findGo(t.Context(), "")
	require.NoError(t, err)
	_, err = installed.overlay()
	require.NoError(t, err)
}

func TestAGoWithoutTheAnchorsIsRefused(t *testing.T) {
	_, err := installation{GOROOT: t.TempDir(), GOMODCACHE: t.TempDir(), GOVERSION: "go1.99"}.overlay()
	requireRefusal(t, err, "built with go1.99")
}

func TestAnyPatchOfASupportedReleaseIsAccepted(t *testing.T) {
	for _, version := range []string{"go1.26.0", "go1.27rc1", "go1.27.9 X:nodwarf5", "go1.27.9-X:nodwarf5"} {
		require.NoError(t, installation{GOVERSION: version}.checkVersion())
	}
}

func TestAnotherReleaseIsRefusedWithARemedyThatFitsTheModule(t *testing.T) {
	for _, c := range []struct{ installed, required, remedy string }{
		{"go1.20.3", "1.20", "; install go1."},
		{"go1.25.1", "1.25.0", "; set GOTOOLCHAIN=go1."},
		{"go1.99.0", "1.27.0", "; set GOTOOLCHAIN=go1."},
		{"go1.99.0", "1.99.0", "requires go1.99.0, so use a version of the store"},
		{"go1.26.8", "1.27.0", "; set GOTOOLCHAIN=go1.27."},
		{"go1.26.8", "1.27.99", "; set GOTOOLCHAIN=go1.27.99,"},
	} {
		module := filepath.Join(t.TempDir(), "go.mod")
		require.NoError(t, os.WriteFile(module, []byte("module store\n\ngo "+c.required+"\n"), 0o644))
		requireRefusal(t, installation{GOVERSION: c.installed, GOMOD: module}.checkVersion(), c.remedy)
	}
}

func TestAMissingGoIsRefused(t *testing.T) {
	skipUnlessSupported(t)
	t.Setenv("PATH", t.TempDir())
	requireRefusal(t, Build(t.Context(), Target{Output: filepath.Join(t.TempDir(), "store")}), "not in PATH")
}

func TestOnlyAProgramThatNeedsCgoIsRefusedForIt(t *testing.T) {
	skipUnlessSupported(t)
	testlevel.Slow(t, testlevel.Build)
	target := Target{Dir: t.TempDir(), Package: ".", Output: filepath.Join(t.TempDir(), "store")}
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(target.Dir, name), []byte(text), 0o644))
	}
	write("go.mod", "module store\n")
	write("main.go", "package main\nfunc main() { open() }\n")
	err := Build(t.Context(), target)
	require.ErrorContains(t, err, "undefined: open")
	require.NotErrorAs(t, err, new(*Refusal))

	write("native.go", "package main\nimport \"C\"\nfunc open() {}\n")
	requireRefusal(t, Build(t.Context(), target), "native.go")
}
