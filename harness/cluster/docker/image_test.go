package docker

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestOnlyExecutablesArePacked(t *testing.T) {
	script := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n"), 0o700))
	_, err := packRecipe(t.Context(), cluster.Process{Binary: script})
	golden.Says(t, err)
	_, err = packRecipe(t.Context(), cluster.Process{Binary: filepath.Join(t.TempDir(), "missing")})
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestAnInterpreterIsPackedOnlyWithItsFiles(t *testing.T) {
	if !isELF("/bin/sh") {
		t.Skip("needs a Linux executable")
	}
	python := filepath.Join(t.TempDir(), "python3.11")
	require.NoError(t, os.Symlink("/bin/sh", python))

	_, err := packRecipe(t.Context(), cluster.Process{Binary: python})
	require.ErrorContains(t, err, "a script needs files")
	require.ErrorContains(t, err, "--runtime local")
	_, err = packRecipe(t.Context(), cluster.Process{Binary: "/bin/sh", Args: []string{python}})
	require.ErrorContains(t, err, "a script needs files")

	_, err = packRecipe(t.Context(), cluster.Process{Binary: python, Pack: []string{t.TempDir()}})
	require.NoError(t, err)
}

func TestPackIncludesLoaderLibrariesAndExtras(t *testing.T) {
	dynamic := "/bin/sh"
	loader, err := interpreter(dynamic)
	if err != nil || loader == "" {
		t.Skipf("needs a dynamically linked %s: %v", dynamic, err)
	}
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "script"), nil, 0o600))
	require.NoError(t, os.Symlink("script", filepath.Join(folder, "link")))
	require.NoError(t, os.Symlink("nowhere", filepath.Join(folder, "dangling")))
	r, err := packRecipe(t.Context(), cluster.Process{Binary: dynamic, Pack: []string{folder}})
	require.NoError(t, err)
	require.Contains(t, r.files, dynamic)
	require.Contains(t, r.files, loader)
	require.Contains(t, r.files, folder+"/script")
	require.Contains(t, r.files, folder+"/link")
	require.NotContains(t, r.files, folder+"/dangling")
	require.Equal(t, dynamic, r.entry)
	libc := slices.ContainsFunc(slices.Collect(maps.Keys(r.files)), func(name string) bool {
		return strings.Contains(name, "/libc.so")
	})
	require.True(t, libc, "%v", r.files)
	require.True(t, slices.ContainsFunc(r.env, func(v string) bool {
		return strings.HasPrefix(v, "LD_LIBRARY_PATH=")
	}), r.env)
}

func TestALibraryThatIsNotThereIsNamed(t *testing.T) {
	found := map[string]bool{}
	missing := parseLibraryList([]byte("\tlinux-vdso.so.1 (0x1)\n\tlibc.so.6 => /lib/libc.so.6 (0x2)\n\tlibx.so "+
		"=> not found\n\t/lib64/ld.so (0x3)\n"), found)
	require.Equal(t, "libx.so", missing)
	require.Equal(t, map[string]bool{"/lib/libc.so.6": true}, found)
}

func TestNamesThatDockerWouldNotTakeAreRefused(t *testing.T) {
	for i, test := range []struct {
		run   string
		nodes []history.NodeID
	}{
		{"", nil},
		{"../x", nil},
		{"-run", nil},
		{"a-run-whose-name-is-far-longer-than-a-name", nil},
		{"run", []history.NodeID{"n 1"}},
		{"run", []history.NodeID{"n/1"}},
		{"run", []history.NodeID{"n1", "n1"}},
	} {
		_, err := New(Options{Run: test.run}).Start(t.Context(), nil, history.OnRegister, test.nodes)
		require.Error(t, err, "%+v", test)
		golden.Says(t, fmt.Sprint("case ", i, ": ", err))
	}
	require.NoError(t, New(Options{Run: "20260801T101112.345"}).validate([]history.NodeID{"n1", "node-2"}))
}

func TestATailKeepsTheLastBytes(t *testing.T) {
	var log tailBuffer
	for i := range 10000 {
		_, err := fmt.Fprintf(&log, "%06d\n", i)
		require.NoError(t, err)
	}
	require.Equal(t, maxTailBytes, log.Len())
	require.Contains(t, log.String(), "009999\n")
}
