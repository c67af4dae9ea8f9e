package docker

import (
	"bufio"
	"bytes"
	"context"
	"debug/elf"
	"errors"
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

	"senkei/harness/cluster"
	"senkei/internal/base/child"
)

// packRecipe returns a recipe for an image that runs the local binary p.Binary. The image holds the binary,
// the files in p.Pack, the dynamic loader, and the shared libraries that any of them needs. Each file has the
// same path in the image as on this machine.
//
// Files that the program opens at run time, such as plug-ins or time zone data, cannot be detected and must
// be listed in p.Pack.
func packRecipe(ctx context.Context, p cluster.Process) (recipe, error) {
	path, err := filepath.Abs(p.Binary)
	if err != nil {
		return recipe{}, err
	}
	if child.IsScript(path) || len(p.Pack) == 0 && runsScript(p) {
		return recipe{}, unavailableImagef("a script needs files that its image would lack; " +
			"pass --runtime local, or name an image, or name the interpreter as the binary and list all files in pack")
	}
	loader, err := interpreter(path)
	if err != nil {
		return recipe{}, err
	}

	files, err := packedFiles(p)
	if err != nil {
		return recipe{}, err
	}
	files[path] = true
	if loader != "" {
		libraries, err := sharedLibraries(ctx, loader, path, slices.Collect(maps.Keys(files)))
		if err != nil {
			return recipe{}, err
		}
		libraries[loader] = true
		maps.Copy(files, libraries)
	}

	r := recipe{name: packedImage, files: map[string]string{}, entry: imagePath(path), env: libraryPath(files)}
	for file := range files {
		r.files[imagePath(file)] = file
	}
	return r, nil
}

// packedFiles returns the set of files that p.Pack names.
func packedFiles(p cluster.Process) (map[string]bool, error) {
	files := map[string]bool{}
	for _, pattern := range p.Pack {
		if err := addGlob(pattern, files); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// Some interpreters cannot even start without their library. Others lack only a script that is a file of this machine.
var (
	needsLibrary = regexp.MustCompile(`^(python|pypy|ruby|java)[0-9.]*$`)
	needsScript  = regexp.MustCompile(`^(node|nodejs|deno|bun|perl|php|lua|bash|dash|sh)[0-9.]*$`)
)

// runsScript reports whether the binary of p is an interpreter that would fail in an image without further files.
func runsScript(p cluster.Process) bool {
	isLocalFile := func(arg string) bool {
		info, err := os.Stat(arg)
		return err == nil && info.Mode().IsRegular() && filepath.IsAbs(arg)
	}
	name := filepath.Base(p.Binary)
	return needsLibrary.MatchString(name) || needsScript.MatchString(name) && slices.ContainsFunc(p.Args, isLocalFile)
}

// libraryPath returns the variable that lets the dynamic loader search the given folders, and find the libraries among
// the files. No ld.so.cache lists those. The result is empty if there is no folder to search.
func libraryPath(files map[string]bool, folders ...string) []string {
	found := map[string]bool{}
	for file := range files {
		if isLibrary(file) {
			found[filepath.Dir(file)] = true
		}
	}

	folders = append(folders, slices.Sorted(maps.Keys(found))...)
	if len(folders) == 0 {
		return nil
	}
	return []string{"LD_LIBRARY_PATH=" + strings.Join(folders, ":")}
}

func isLibrary(path string) bool { return strings.Contains(filepath.Base(path), ".so") }

// imagePath converts a host path to a path in an image: C:\bin\etcd becomes /bin/etcd.
func imagePath(path string) string {
	return filepath.ToSlash(strings.TrimPrefix(path, filepath.VolumeName(path)))
}

// addGlob adds the files and folders that a pattern names, such as /usr/lib/store/*/bin.
func addGlob(pattern string, into map[string]bool) error {
	pattern, err := filepath.Abs(pattern)
	if err != nil {
		return err
	}
	found, err := filepath.Glob(pattern)
	if err == nil && len(found) == 0 {
		err = fs.ErrNotExist
	}
	if err != nil {
		return fmt.Errorf("pack %s: %w", pattern, err)
	}
	for _, path := range found {
		if err := addTree(path, into); err != nil {
			return err
		}
	}
	return nil
}

// addTree adds a path to "into", the set of files to pack into the image. If the path is a directory, it adds
// all files below that directory instead. A symbolic link to a file counts as an ordinary file.
func addTree(path string, into map[string]bool) error {
	root, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(found string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Stat(found)
		if errors.Is(err, fs.ErrNotExist) { // dangling link
			return nil
		}
		if err == nil && info.Mode().IsRegular() {
			into[path+strings.TrimPrefix(found, root)] = true
		}
		return err
	})
}

const notLinuxAdvice = "pass --runtime local, or build it for Linux, as Senkei does for a Go program under package"

// interpreter returns the path of an executable's dynamic loader, or "" if it is statically linked.
func interpreter(binary string) (string, error) {
	exe, err := elf.Open(binary)
	if _, missing := errors.AsType[*fs.PathError](err); missing {
		return "", err
	}
	if err != nil {
		return "", unavailableImagef("it is not a Linux executable; %s", notLinuxAdvice)
	}
	defer exe.Close()
	for _, p := range exe.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(p.Open())
			return string(bytes.TrimRight(name, "\x00")), err
		}
	}
	return "", nil
}

// sharedLibraries returns the shared libraries that the given files need, ignoring files that are not in ELF format.
// Like ldd, it asks the dynamic loader. A missing library is an error only if the main binary needs it.
func sharedLibraries(ctx context.Context, loader, binary string, files []string) (map[string]bool, error) {
	libraries := map[string]bool{}
	for _, file := range files {
		if file != binary && !isELF(file) {
			continue
		}
		listed, err := exec.CommandContext(ctx, loader, "--list", file).Output()
		if err != nil && file == binary {
			return nil, fmt.Errorf("list its shared libraries: %w", err)
		}
		missing := parseLibraryList(listed, libraries)
		if missing != "" && file == binary {
			return nil, fmt.Errorf("its shared library %s is not on this machine", missing)
		}
	}
	return libraries, nil
}

// parseLibraryList parses the output of "ld.so --list", and adds the path of each library to the given set.
// It returns the name of a library that the loader could not find, or "" if none is missing.
func parseLibraryList(listed []byte, into map[string]bool) (missing string) {
	for lines := bufio.NewScanner(bytes.NewReader(listed)); lines.Scan(); {
		name, found, ok := strings.Cut(strings.TrimSpace(lines.Text()), " => ")
		if !ok {
			continue // the loader itself, or the vDSO
		}
		path, _, _ := strings.Cut(found, " (")
		if !filepath.IsAbs(path) {
			missing = name
			continue
		}
		into[path] = true
	}
	return missing
}

func isELF(path string) bool {
	file, err := elf.Open(path)
	if err == nil {
		_ = file.Close()
	}
	return err == nil
}
