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
	"senkei/internal/run/usage"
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

// ownPaths lists the paths that the container needs for itself.
var ownPaths = []string{
	"/bin", "/dev", "/etc/hostname", "/lib", "/proc", "/sbin", "/sys", "/usr/bin", "/usr/lib", "/usr/sbin", "/usr/local/go",
	senkeiPath, delvePath, cacheDir, proxyDir, probePath,
}

// hostPaths lists the files and folders that a command uses. They may be relative, and lead through symbolic links.
type hostPaths struct {
	read    []string // those that do not exist are left out
	written []string // folders, which must exist
	outputs []string // files, whose folders must exist

	// moduleCache is where the container has a volume, on top of any bind. It may be empty.
	moduleCache string
}

// isOwn reports whether a bind at path would hide files of the container itself.
func (p hostPaths) isOwn(path string) bool {
	overlaps := func(own string) bool { return checkout.Contains(path, own) || checkout.Contains(own, path) }
	return slices.ContainsFunc(ownPaths, overlaps) || checkout.Contains(p.moduleCache, path)
}

// A bind makes a file or folder of the host appear in the container.
type bind struct {
	source, target string
	isWritable     bool
}

// mountTable maps the targets of binds to the binds.
type mountTable map[string]bind

// planBinds returns the binds that give a container the paths, parents first. The working directory must be among those
// to read.
func planBinds(paths hostPaths) ([]bind, error) {
	// A store whose settings name /tmp wants a place to write, which the container has too.
	paths.read = slices.DeleteFunc(slices.Clone(paths.read), func(path string) bool { return filepath.Clean(path) == "/tmp" })

	// Parents come first, so that their binds serve what lies in them.
	table := mountTable{}
	for _, path := range realPaths(paths.read) {
		if _, isMounted := table.covering(path); !isMounted && !paths.isOwn(path) {
			table[path] = bind{source: path, target: path}
		}
	}
	if _, isMounted := table.covering(realPath(".")); !isMounted {
		return nil, unmountableError(realPath("."))
	}

	for _, folder := range realPaths(paths.written) {
		if paths.isOwn(folder) {
			return nil, unmountableError(folder)
		}
		table[folder] = bind{source: folder, target: folder, isWritable: true}
	}

	for _, output := range paths.outputFiles() {
		folder := filepath.Dir(output)
		if paths.isOwn(folder) {
			return nil, unmountableError(folder)
		}
		if err := table.allowNewFiles(folder, paths); err != nil {
			return nil, err
		}
	}

	for _, path := range slices.Concat(paths.read, paths.written, paths.outputs) {
		table.addSpelling(path, paths.isOwn)
	}
	return slices.SortedFunc(maps.Values(table), func(a, b bind) int { return cmp.Compare(a.target, b.target) }), nil
}

// sharedDevices lists the devices that mean the same in the container.
var sharedDevices = []string{
	"/dev/null", "/dev/stdout", "/dev/stderr", "/dev/fd/1", "/dev/fd/2", "/proc/self/fd/1", "/proc/self/fd/2",
}

// checkStreams refuses a command line that names a pipe or the standard input. The container would get an empty or
// another one, and the host may have drained it already.
func checkStreams(args, outputs []string) error {
	for _, path := range possiblePaths(args) {
		info, err := os.Stat(path)
		if err != nil || slices.Contains(sharedDevices, path) {
			continue
		}

		isDescriptor := path == "/dev/stdin" || filepath.Dir(path) == "/dev/fd"
		isDeviceOutput := info.Mode()&os.ModeDevice != 0 && slices.Contains(outputs, path)
		if isDescriptor || isDeviceOutput || info.Mode()&os.ModeNamedPipe != 0 {
			return usage.Errorf("the simulation runs in a container, which cannot reach %s; name a regular file", path)
		}
	}
	return nil
}

// outputFiles returns the real paths of those outputs that are no devices.
func (p hostPaths) outputFiles() []string {
	var files []string
	for _, path := range p.outputs {
		if !slices.Contains(sharedDevices, path) {
			files = append(files, realPath(path))
		}
	}
	return files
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

// allowNewFiles makes a folder writable. If it was read-only, its present entries stay so, except for the outputs.
//
// Outside a checkout, that holds only for the entries that the command uses. A Mac asks its user before it lets Docker
// mount some folders of the home, and refuses others.
func (t mountTable) allowNewFiles(folder string, paths hostPaths) error {
	outer, isMounted := t.covering(folder)
	if outer.isWritable {
		return nil
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return fmt.Errorf("the folder of an output: %w", err)
	}

	outputs := paths.outputFiles()
	read := realPaths(paths.read)
	isInCheckout := checkout.IsRoot(checkout.Root(folder))
	needsProtection := func(path string) bool {
		isUsed := slices.ContainsFunc(read, func(file string) bool { return checkout.Contains(path, file) })
		return isMounted && (isInCheckout || isUsed) && !paths.isOwn(path)
	}

	t[folder] = bind{source: folder, target: folder, isWritable: true}
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		_, hasBind := t[path]
		switch {
		case slices.Contains(outputs, path):
			delete(t, path) // a mount point cannot be replaced
		case !hasBind && (entry.IsDir() || entry.Type().IsRegular()) && needsProtection(path):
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

	// An output needs the bind of its folder. The folder of a link says nothing about its target.
	path = filepath.Clean(path)
	if _, hasBind := t[realPath(path)]; !hasBind && !isFolder(path) && !isLink(path) {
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

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}
