package simcontainer

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/internal/base/checkout"
	"senkei/internal/base/usage"
)

// This file decides which of the host's files the container sees. Each keeps its path, so that whatever the command
// prints or records also holds on the host.
//
// Take this command, in the module /Users/kim/kv:
//
//	senkei replay store/latest --save test/lost-write.yaml
//
// Its container gets these mounts, each on top of the earlier ones:
//
//	/Users/kim/kv                  read-only
//	/Users/kim/kv/store            writable, for the runs
//	/Users/kim/kv/test             writable, because an output is written beside its place and then renamed
//	/Users/kim/kv/test/kv_test.go  read-only again, like all that this folder holds already

// hostPaths lists the files and folders that a command uses. They may be relative, and lead through symbolic links.
type hostPaths struct {
	read    []string // those that do not exist are left out
	written []string // folders, which must exist
	outputs []string // files, whose folders must exist
}

// A bind makes a file or folder of the host appear in the container.
type bind struct {
	source, target string
	isWritable     bool
}

// mountTable maps the targets of binds to the binds.
type mountTable map[string]bind

// planBinds returns the binds that give a container the paths, parents first. No bind hides one of the container's own
// paths, which own lists, or lies in one.
func planBinds(paths hostPaths, own []string) ([]bind, error) {
	table := mountTable{}
	isOwn := func(path string) bool {
		return slices.ContainsFunc(own, func(o string) bool { return checkout.Contains(path, o) || checkout.Contains(o, path) })
	}

	// Parents come first, so that their binds serve what lies in them. The container needs its /tmp to be writable.
	for _, path := range realPaths(paths.read) {
		if _, isMounted := table.covering(path); !isMounted && !isOwn(path) && path != "/tmp" {
			table[path] = bind{source: path, target: path}
		}
	}

	for _, folder := range realPaths(paths.written) {
		if isOwn(folder) {
			return nil, unmountableError(folder)
		}
		table[folder] = bind{source: folder, target: folder, isWritable: true}
	}

	var outputs []string
	for _, path := range paths.outputs {
		outputs = append(outputs, realPath(path))
	}
	for _, output := range outputs {
		folder := filepath.Dir(output)
		if checkout.Contains("/dev", folder) { // such as /dev/stdout, which the container has too
			continue
		}
		if isOwn(folder) {
			return nil, unmountableError(folder)
		}
		if err := table.allowNewFiles(folder, outputs); err != nil {
			return nil, err
		}
	}

	for _, path := range slices.Concat(paths.read, paths.written, paths.outputs) {
		table.addSpelling(path, isOwn)
	}
	return slices.SortedFunc(maps.Values(table), func(a, b bind) int { return cmp.Compare(a.target, b.target) }), nil
}

func unmountableError(folder string) error {
	return usage.Errorf("the simulation runs in a container, which has its own %s; use a folder in your home", folder)
}

// covering returns the innermost bind in which path lies.
func (t mountTable) covering(path string) (_ bind, found bool) {
	for _, folder := range checkout.Ancestors(path) {
		if b, found := t[folder]; found {
			return b, true
		}
	}
	return bind{}, false
}

// allowNewFiles makes a folder writable. If it was read-only, all its present entries stay so, except for the outputs.
func (t mountTable) allowNewFiles(folder string, outputs []string) error {
	outer, isMounted := t.covering(folder)
	if outer.isWritable {
		return nil
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return fmt.Errorf("the folder of an output: %w", err)
	}

	t[folder] = bind{source: folder, target: folder, isWritable: true}
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		_, hasBind := t[path]
		switch {
		case slices.Contains(outputs, path):
			delete(t, path) // a mount point cannot be replaced
		case isMounted && !hasBind && (entry.IsDir() || entry.Type().IsRegular()):
			t[path] = bind{source: path, target: path}
		}
	}
	return nil
}

// addSpelling makes a path work that leads through a symbolic link outside all binds, as /tmp/kv does on a Mac. It
// repeats the binds of the real path under this one. A link inside a bind needs nothing, since the container has it too.
func (t mountTable) addSpelling(path string, isOwn func(string) bool) {
	if !filepath.IsAbs(path) { // the container starts in the real working directory
		path = filepath.Join(realPath("."), path)
	}

	// An output needs the bind of its folder.
	path = filepath.Clean(path)
	if _, hasBind := t[realPath(path)]; !hasBind && !isFolder(path) {
		path = filepath.Dir(path)
	}
	real := realPath(path)
	outer, isMounted := t.covering(real)
	if _, isVisible := t.covering(path); isVisible || !isMounted || isOwn(path) {
		return
	}

	// Repeat the whole outer bind if the link lies above it, because the go command looks for go.mod in the parents.
	root := real
	for root != outer.target && filepath.Base(root) == filepath.Base(path) && realPath(filepath.Dir(path)) == filepath.Dir(root) {
		root, path = filepath.Dir(root), filepath.Dir(path)
	}
	for _, b := range slices.Collect(maps.Values(t)) {
		if b.source == b.target && checkout.Contains(root, b.target) {
			b.target = path + strings.TrimPrefix(b.target, root)
			t[b.target] = b
		}
	}
	t[path] = bind{source: root, target: path, isWritable: outer.isWritable}
}

// realPaths returns the absolute paths without links of those regular files and folders that exist, in order.
func realPaths(paths []string) []string {
	var all []string
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && (info.IsDir() || info.Mode().IsRegular()) {
			all = append(all, realPath(path))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// realPath returns the absolute path without symbolic links. The last element need not exist.
func realPath(path string) string {
	if !filepath.IsAbs(path) {
		// Not filepath.Abs, which would apply ".." to the spelling of the working directory in $PWD.
		workDir, _ := os.Getwd() // without it, the command has failed already
		path = workDir + string(filepath.Separator) + path
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	folder, name := filepath.Split(path)
	if real, err := filepath.EvalSymlinks(folder); err == nil {
		return filepath.Join(real, name)
	}
	return filepath.Clean(path)
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
