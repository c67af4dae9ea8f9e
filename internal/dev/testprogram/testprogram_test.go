package testprogram

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

// useNewModule makes the test build in a module and a cache of its own. It returns a function that writes the
// module's program, which prints a word.
func useNewModule(t *testing.T) (write func(word string)) {
	testlevel.Slow(t, testlevel.Build)
	dir, cache := packageDir, userCache
	t.Cleanup(func() { packageDir, userCache = dir, cache })
	packageDir, userCache = t.TempDir(), t.TempDir()

	require.NoError(t, os.WriteFile(filepath.Join(packageDir, "go.mod"), []byte("module speaker\n\ngo 1.26\n"), 0o644))
	return func(word string) {
		source := "package main\n\nfunc main() { print(`" + word + "`) }\n"
		require.NoError(t, os.WriteFile(filepath.Join(packageDir, "main.go"), []byte(source), 0o644))
	}
}

func TestAnUnchangedProgramIsLinkedOnce(t *testing.T) {
	useNewModule(t)("same")

	first, err := os.Stat(Build(t, "speaker"))
	require.NoError(t, err)
	second, err := os.Stat(Build(t, "speaker"))
	require.NoError(t, err)
	require.True(t, os.SameFile(first, second))
}

func TestAnEditReachesOnlyLaterBuilds(t *testing.T) {
	write := useNewModule(t)
	write("old")
	before := Build(t, "speaker")
	write("new")
	after := Build(t, "speaker")

	for executable, want := range map[string]string{before: "old", after: "new"} {
		output, err := exec.Command(executable).CombinedOutput()
		require.NoError(t, err)
		require.Equal(t, want, string(output))
	}
}
