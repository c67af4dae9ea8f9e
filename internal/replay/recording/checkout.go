package recording

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/gosim/launch"
)

// This file finds a recorded file in the current checkout. Say that a run on a CI machine used /ci/kv/test/kv.yaml. In
// a folder, we look for ci/kv/test/kv.yaml, kv/test/kv.yaml, test/kv.yaml and kv.yaml, in that order. If we find
// /home/me/src/test/kv.yaml, then /ci/kv has moved to /home/me/src, with the run's other files.

// move says that the folder "from" of the recorded run is now the folder "to". The zero value moves nothing.
type move struct{ from, to string }

// locator finds the files of one run.
type locator struct {
	workDir    string   // absolute
	oldWorkDir string   // that of the run; empty if it is unknown
	current    []string // workDir, and the folders above it in its checkout
	aroundRun  []string // the folders above the run, the nearest first
}

func (r *Recording) newLocator() (locator, error) {
	workDir, err1 := os.Getwd()
	dir, err2 := filepath.Abs(string(r.Dir))
	l := locator{
		workDir: workDir, oldWorkDir: r.Test.WorkDir, current: checkout.Folders(workDir),
		aroundRun: checkout.Ancestors(filepath.Dir(dir)),
	}
	// Older versions recorded no working directory, but a simulation has the absolute path of its description.
	if record, err := launch.ReadRecord(r.Dir); err == nil && l.oldWorkDir == "" {
		if folder, ok := strings.CutSuffix(record.Job.Test.System, "/"+filepath.Clean(r.Test.System)); ok {
			l.oldWorkDir = folder
		}
	}
	return l, errors.Join(err1, err2)
}

// original returns where the recorded path pointed. It is relative only if the run's working directory is unknown.
func (l locator) original(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(l.oldWorkDir, path)
}

// find looks for the recorded path in the current checkout, and then around the run. It considers only the files that
// accept approves of.
func (l locator) find(path string, accept func(string) bool) (_ move, found bool) {
	if l.workDir == l.oldWorkDir && exists(path) {
		return move{l.workDir, l.workDir}, true
	}
	here, isHere := l.search(l.current, path, accept)
	beside, isBeside := l.search(l.aroundRun, path, accept)
	// In a folder that holds both the original checkout and a copy, the run belongs to the one around it.
	holdsBoth := isHere && isBeside && here.from == here.to && checkout.Contains(l.workDir, beside.to)
	if isHere && !holdsBoth {
		return here, true
	}
	return beside, isBeside
}

// search looks for the recorded path in each of the folders, and returns the first match.
func (l locator) search(folders []string, path string, accept func(string) bool) (_ move, found bool) {
	origins := checkout.Ancestors(filepath.Dir(l.original(path)))
	slices.Reverse(origins)
	if !filepath.IsAbs(path) && !filepath.IsLocal(path) { // it begins with ".."
		origins = slices.Insert(origins, 0, filepath.Clean(l.oldWorkDir))
	}
	for _, to := range folders {
		for _, from := range origins {
			if rest, err := filepath.Rel(from, l.original(path)); err == nil && accept(filepath.Join(to, rest)) {
				return widen(move{from, to}), true
			}
		}
	}
	return move{}, false
}

// widen returns the move of the whole checkout: if /ci/kv/test is now /src/test, then /ci/kv is /src.
func widen(m move) move {
	for !isRoot(m.from) && filepath.Base(m.from) == filepath.Base(m.to) && len(checkout.Folders(m.to)) > 1 {
		m = move{filepath.Dir(m.from), filepath.Dir(m.to)}
	}
	return m
}

// apply returns the place of the recorded path after the move. A path outside the moved folder stays, such as that of
// an installed program.
func (l locator) apply(m move, path string) string {
	if m == (move{}) {
		return path
	}
	moved := l.original(path)
	isInside := checkout.Contains(m.from, moved) && !(filepath.IsAbs(path) && isRoot(m.from))
	followsWorkDir := !filepath.IsAbs(path) && checkout.Contains(m.from, l.oldWorkDir)
	if rest, err := filepath.Rel(m.from, moved); err == nil && (isInside || followsWorkDir) {
		moved = filepath.Join(m.to, rest)
	}
	// The new run records this path, and its report quotes it.
	if short, err := filepath.Rel(l.workDir, moved); err == nil && filepath.IsLocal(short) {
		return "." + string(filepath.Separator) + short
	}
	return moved
}

func isRoot(dir string) bool { return filepath.Dir(dir) == dir }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
