// Package testdir makes tests independent of the machine's temporary folder. On a Mac, for example, TMPDIR is long,
// leads through a symbolic link, and ends with a slash.
package testdir

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// Resolved is like t.TempDir, but its path contains no symbolic link. It suits tests that compare the path with one that
// the kernel or the code under test has resolved.
func Resolved(t testing.TB) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	return dir
}

// Short is like [Resolved], but its path is short and has no spaces. So it suits a Unix socket, whose whole path may have
// only about 100 bytes, and texts that cannot quote a path, such as the first line of a script.
func Short(t testing.TB) string {
	t.Helper()
	parent := "/tmp"
	if runtime.GOOS == "windows" {
		parent = os.TempDir()
	}

	parent, err := filepath.EvalSymlinks(parent)
	require.NoError(t, err)

	dir, err := os.MkdirTemp(parent, "test-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	return dir
}

// tempDirs matches the results of t.TempDir. It is compiled at startup, because a test may change TMPDIR.
var tempDirs = tempDirPattern(cmp.Or(os.Getenv("GOTMPDIR"), os.TempDir()))

// Mask replaces each result of t.TempDir in text with "TEMP", whether or not its links were resolved. It also drops
// the shell's quotes around such a path, if only the masked part needed them.
func Mask(text string) string {
	return needlessQuotes.ReplaceAllString(tempDirs.ReplaceAllString(text, "TEMP"), "$1")
}

var needlessQuotes = regexp.MustCompile(`'(TEMP[\w./-]*)'`)

// tempDirPattern matches the folders that t.TempDir makes in parent.
func tempDirPattern(parent string) *regexp.Regexp {
	spellings := regexp.QuoteMeta(parent) + "|" + regexp.QuoteMeta(filepath.Clean(parent))
	if resolved, err := filepath.EvalSymlinks(parent); err == nil {
		spellings += "|" + regexp.QuoteMeta(resolved)
	}
	return regexp.MustCompile(`(` + spellings + `)/+Test\w+/\d+`)
}
