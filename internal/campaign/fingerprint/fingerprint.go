// Package fingerprint hashes the files on which the result of a run depends, so that a stored result is reused only
// while those files are unchanged. When in doubt, it includes a file. An unneeded file only costs an extra run, whereas
// a missing file could give a stale verdict.
package fingerprint

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	maxScriptBytes = 1 << 20 // larger files are not searched for the names of other files
	maxEntries     = 100_000 // a larger tree gets a unique fingerprint, so results are not reused
)

// Set collects the files and values on which a run depends. Add them with the Add methods, and then call Sum to
// get their fingerprint. The zero Set is empty.
type Set struct {
	sums     map[string]string // by path or name
	followed map[string]bool
}

// AddValue includes a named value in the fingerprint, such as the ID of a Docker image.
func (s *Set) AddValue(name, value string) {
	if s.sums == nil {
		s.sums, s.followed = map[string]string{}, map[string]bool{}
	}
	s.sums[name] = value
}

// AddFile includes the content of the regular file at path in the fingerprint, and reports whether it did. It
// ignores a missing file, a folder, or a file that the kernel generates.
//
// Creating or deleting the file changes the fingerprint, even if the file is empty.
func (s *Set) AddFile(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || isKernelFile(path) {
		return false
	}
	if _, added := s.sums[path]; added {
		return true
	}
	sum := sha256.New()
	file, err := os.Open(path)
	if err == nil {
		_, err = io.Copy(sum, file)
		_ = file.Close()
	}
	s.AddValue(path, fmt.Sprintf("%x %o %v", sum.Sum(nil), info.Mode()&0o111, err))
	return true
}

// isKernelFile reports whether path lies in a file system whose content the kernel generates.
func isKernelFile(path string) bool {
	if strings.HasPrefix(path, "/dev/") {
		return !strings.HasPrefix(path, "/dev/shm/")
	}
	return strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/")
}

var word = regexp.MustCompile(`[\pL\pN_./+-]+`)

// AddScript includes the file at path in the fingerprint. A script's behaviour also depends on the files that
// it uses. So if this is a text file of at most maxScriptBytes, AddScript includes the files that it mentions
// too; see [Set.AddText].
func (s *Set) AddScript(path string) {
	if !s.AddFile(path) || s.followed[path] {
		return
	}
	s.followed[path] = true
	if info, err := os.Stat(path); err != nil || info.Size() > maxScriptBytes {
		return
	}
	if text, err := os.ReadFile(path); err == nil && !bytes.Contains(text, []byte{0}) {
		s.AddText(string(text), filepath.Dir(path))
	}
}

// AddText includes in the fingerprint every file that a text mentions, because a command line or a script
// probably depends on those files. It tries each word as a path relative to folder, as an absolute path, and
// as the name of a program in PATH.
//
// A file that is found relative to folder may be a script itself, so it is searched for file names in turn.
func (s *Set) AddText(text, folder string) {
	for _, w := range slices.Compact(slices.Sorted(slices.Values(word.FindAllString(text, -1)))) {
		s.AddScript(filepath.Join(folder, w))
		if filepath.IsAbs(w) {
			s.AddFile(w)
		} else if path, err := exec.LookPath(w); err == nil {
			s.AddFile(path)
		}
	}
}

// AddTree adds each file below root for which the keep function returns true. It skips hidden folders and caches.
func (s *Set) AddTree(root string, keep func(path string) bool) {
	if resolved, err := filepath.EvalSymlinks(root); err == nil {
		root = resolved
	}
	entries := 0
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		entries++
		switch {
		case err != nil: // the run cannot read it either
		case entries > maxEntries:
			s.AddValue(root, time.Now().String())
			return filepath.SkipAll
		case d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "__pycache__"):
			return filepath.SkipDir
		case !d.IsDir() && keep(path):
			s.AddFile(path)
		}
		return nil
	})
}

var sourceExtensions = strings.Fields(".py .sh .go .mod .js .mjs .cjs .ts .rb .pl .php .lua .java .jar .class .clj .exs .ex .erl .rs .c .h .sql .so")

// IsSource reports whether a file's extension marks it as code. Such files are worth including in a
// fingerprint even if nothing names their paths, because a script may import them.
func IsSource(path string) bool { return slices.Contains(sourceExtensions, filepath.Ext(path)) }

// Sum returns the fingerprint.
func (s *Set) Sum() string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(s.sums)) {
		fmt.Fprintf(sum, "%q %q\n", name, s.sums[name])
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:16])
}
