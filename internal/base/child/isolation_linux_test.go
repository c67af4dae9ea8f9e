//go:build linux && !portable

package child

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// runIsolated runs a script in the directory dir, and returns its exit status.
func runIsolated(t *testing.T, isolation Isolation, dir, script string) string {
	if err := CanIsolate(); err != nil {
		t.Skip(err)
	}
	cmd := exec.Command("/bin/sh", "-c", script)
	cmd.Dir = dir
	tree, err := StartIsolatedTree(cmd, &isolation, func(int) error { return nil })
	require.NoError(t, err)
	return tree.Wait(func() {})
}

func TestAnIsolatedProgramChangesNoRealFile(t *testing.T) {
	dir := t.TempDir()
	notes := filepath.Join(dir, "notes")
	require.NoError(t, os.WriteFile(notes, []byte("mine"), 0o644))

	for _, script := range []string{"rm notes", ": > notes", "echo more >> notes", "mv notes old", "chmod 0 notes", "mkdir new"} {
		require.NotEqual(t, "exit status 0", runIsolated(t, Isolation{}, dir, script), script)
	}
	require.Equal(t, "exit status 0", runIsolated(t, Isolation{}, dir, "grep mine notes > /dev/null"))
}

func TestAPrivateDirectoryHidesTheRealOneExceptForItsInputs(t *testing.T) {
	shared := t.TempDir()
	private, input, notes := filepath.Join(shared, "private"), filepath.Join(shared, "input"), filepath.Join(shared, "notes")
	require.NoError(t, os.Mkdir(private, 0o755))
	require.NoError(t, os.WriteFile(input, []byte("settings"), 0o644))
	require.NoError(t, os.WriteFile(notes, []byte("mine"), 0o644))
	isolation := Isolation{Mounts: []Mount{{Source: input, Target: input}, {Source: private, Target: shared, Writable: true}}}

	status := runIsolated(t, isolation, shared, "rm -f notes && touch made && grep settings input && ! touch input")
	require.Equal(t, "exit status 0", status)
	require.FileExists(t, notes)
	require.FileExists(t, filepath.Join(private, "made"))
	require.NoFileExists(t, filepath.Join(shared, "made"))
}

func TestAProgramThatCannotBeIsolatedDoesNotStart(t *testing.T) {
	dir := t.TempDir()
	isolation := &Isolation{Mounts: []Mount{{Source: filepath.Join(dir, "missing"), Target: dir}}}
	_, err := StartIsolatedTree(exec.Command("touch", filepath.Join(dir, "started")), isolation, func(int) error { return nil })
	require.Error(t, err)
	require.NoFileExists(t, filepath.Join(dir, "started"))
}
