package launch

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADamagedExecutableIsNotRestored(t *testing.T) {
	for name, damage := range map[string]func(path string) error{
		"cut short":        func(path string) error { return os.Truncate(path, 3) },
		"changed":          func(path string) error { return os.WriteFile(path, []byte("pr0gram"), 0o755) },
		"not executable":   func(path string) error { return os.Chmod(path, 0o644) },
		"without checksum": func(path string) error { return os.Remove(path + checksumSuffix) },
	} {
		dir := t.TempDir()
		built, cached := filepath.Join(dir, "built"), filepath.Join(dir, "cache", "entry")
		require.NoError(t, os.WriteFile(built, []byte("program"), 0o755))
		saveCached(built, cached)
		restoreCached(cached, filepath.Join(dir, "whole"))
		require.FileExists(t, filepath.Join(dir, "whole"))

		require.NoError(t, damage(cached))
		restoreCached(cached, filepath.Join(dir, "damaged"))
		require.NoFileExists(t, filepath.Join(dir, "damaged"), name)
	}
}
