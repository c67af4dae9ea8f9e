// Package testprogram builds the Go programs that tests start, such as senkei itself.
//
// Go caches compiled packages, but links anew unless the output file is up to date. So this package keeps the latest
// executable of each program in the user's cache folder, and offers it to the go command as the output file. The go
// command compares its build ID with the sources and flags. So all tests of all packages share one link, and none
// gets a stale program.
package testprogram

import (
	"crypto/rand"
	"errors"
	"io"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"testing"

	"senkei/internal/base/gocmd"
)

// Both folders are captured at startup, because a test may change its directory or its environment.
var (
	packageDir, _ = os.Getwd()
	userCache, _  = os.UserCacheDir() // without one, every build links
)

// Build builds the main package with the given import path, and returns the path of its executable. The executable
// is static, is named after the package, and is alone in a folder that is removed when the test ends.
func Build(t testing.TB, pkg string) string {
	t.Helper()
	return BuildIn(t, t.TempDir(), pkg)
}

// BuildIn is like [Build], but puts the executable into dir. The test may move or remove the file, but must not write
// to it, because it may be a hard link to the cached one.
func BuildIn(t testing.TB, dir, pkg string) string {
	t.Helper()
	executable := filepath.Join(dir, path.Base(pkg))
	if runtime.GOOS == "windows" {
		executable += ".exe"
	}

	// A failure of the cache only costs time.
	cached := filepath.Join(userCache, "senkei", "test-programs", url.PathEscape(pkg))
	if userCache != "" {
		_ = share(cached, executable)
	}

	// The version control stamp would make every commit a new program.
	build := gocmd.Command(t.Context(), packageDir, "build", "-buildvcs=false", "-ldflags=-s -w", "-o", executable, pkg)
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", pkg, err, output)
	}

	if userCache != "" {
		_ = share(executable, cached)
	}
	return executable
}

// share makes the path to name the same executable as the path from. It replaces any file there atomically, because
// the tests of other packages may read it at the same time.
func share(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	next := to + "-" + rand.Text()
	defer os.Remove(next) // it remains after a failure, and if both paths already name one file

	if os.Link(from, next) != nil {
		// The paths may be on different file systems.
		if err := copyExecutable(from, next); err != nil {
			return err
		}
	}
	return os.Rename(next, to)
}

func copyExecutable(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()

	target, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
