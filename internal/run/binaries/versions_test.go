package binaries

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/run/systems"
)

func TestAnImageHasTheVersionOfItsTag(t *testing.T) {
	for image, want := range map[string]string{
		"etcd:v3.6.6": "v3.6.6", "localhost:5000/etcd": "", "localhost:5000/etcd:3.7@sha256:0f3c": "3.7", "": "",
	} {
		require.Equal(t, want, imageTag(image), image)
	}

	sys, err := systems.Find("etcd")
	require.NoError(t, err)
	require.Regexp(t, `^v3\.`, findVersions(t.Context(), sys, "docker")["etcd"])
}

func TestABinaryIsAskedForItsVersion(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}
	for script, want := range map[string]string{
		`[ "$1" = --version ] && echo 'etcd Version: 3.4.23' && echo 'Go Version: go1.19.8'`: "3.4.23",
		`echo 'libc.so.6: version GLIBC_2.34 not found'; exit 1`:                             "",
	} {
		path := filepath.Join(t.TempDir(), "etcd")
		require.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o755))
		sys, err := systems.Find("etcd")
		require.NoError(t, err)
		sys.Executables.Programs = map[string]string{"etcd": path}

		_, err = Find(t.Context(), "", "local", &sys)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"etcd": want}, sys.Executables.Versions)
	}
}

func TestAGoProgramHasTheVersionOfItsModule(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	for required, want := range map[string]string{"v1.4.2": "v1.4.2", "v0.0.0-00010101000000-000000000000": ""} {
		dir := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(dir, "kv"), 0o755))
		for name, text := range map[string]string{
			"go.mod":     "module user\nrequire example.com/kv " + required + "\nreplace example.com/kv => ./kv\n",
			"kv/go.mod":  "module example.com/kv\n",
			"kv/main.go": "package main\nfunc main() {}\n",
		} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
		}

		build := exec.Command("go", "build", "-buildvcs=false", "-o", "program", "example.com/kv")
		build.Dir = dir
		output, err := build.CombinedOutput()
		require.NoError(t, err, "%s", output)
		require.Equal(t, want, ModuleVersion(filepath.Join(dir, "program")))
	}
}
