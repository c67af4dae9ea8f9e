//go:build unix

package simcontainer

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/description"
)

func TestABuildReadsItsWorkspaceAndItsReplacements(t *testing.T) {
	root := makeTree(t, "work/", "kv/", "tool/", "fork/", "patched/")
	for name, text := range map[string]string{
		"work/go.work":   "go 1.26\nuse ../kv\nuse ../tool\nreplace example.com/b => ../patched\n",
		"kv/go.mod":      "module kv\ngo 1.26\nreplace example.com/a => ../fork\nreplace example.com/c => example.com/d v1.0.0\n",
		"tool/go.mod":    "module tool\ngo 1.26\n",
		"fork/go.mod":    "module example.com/a\n",
		"patched/go.mod": "module example.com/b\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
	}

	for workspace, names := range map[string][]string{
		"off":                               {"kv", "fork"},
		filepath.Join(root, "work/go.work"): {"kv", "fork", "tool", "work", "patched"},
	} {
		t.Setenv("GOWORK", workspace)
		var want []string
		for _, name := range names {
			want = append(want, filepath.Join(root, name))
		}

		folders, err := localModules(t.Context(), filepath.Join(root, "kv"))
		require.NoError(t, err)
		require.ElementsMatch(t, want, folders)
	}
}

func TestAModuleThatTheHostCannotDownloadIsNamed(t *testing.T) {
	root := makeTree(t)
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
	}
	write("go.mod", "module kv\ngo 1.26\n")
	t.Setenv("GOPROXY", "off")
	store := description.Package{Process: "server", Dir: root, Path: "."}

	write("main.go", "package main\nimport \"C\"\n")
	_, err := downloadPackages(t.Context(), store, "arm64")
	require.NoError(t, err, "the build explains cgo")

	write("main_linux.go", "package main\nimport _ \"example.com/private\"\n")
	_, err = downloadPackages(t.Context(), store, "arm64")
	require.ErrorContains(t, err, "example.com/private")
}

func TestSourcesBehindALinkAreMounted(t *testing.T) {
	root := makeTree(t, "kv/main.go -> ../shared/main.go", "kv/wal -> ../shared/wal", "kv/notes -> ../shared", "shared/wal/")
	for name, text := range map[string]string{
		"kv/go.mod":         "module kv\ngo 1.26\n",
		"shared/main.go":    "package main\nimport _ \"kv/wal\"\n",
		"shared/wal/wal.go": "package wal\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
	}
	t.Chdir(filepath.Join(root, "kv"))

	folders, err := downloadPackages(t.Context(), description.Package{Dir: filepath.Join(root, "kv"), Path: "."}, "arm64")
	require.NoError(t, err)
	paths := hostPaths{read: append(linkedSources(folders, ""), ".")}
	require.Equal(t, []string{"ro kv", "ro shared/main.go", "ro shared/wal"}, plan(t, root, paths))
}

func TestTheBaseImageHasTheHostsGo(t *testing.T) {
	t.Setenv(ImageVariable, "")
	for _, version := range []string{"go1.26.8", "go1.26.8 X:jsonv2", "go1.26.8-X:nodwarf5"} {
		require.Equal(t, "golang:1.26.8", baseImage(goSettings{GOVERSION: version}))
	}

	t.Setenv(ImageVariable, "mirror/go")
	require.Equal(t, "mirror/go", baseImage(goSettings{GOVERSION: "go1.26.8"}))
}
