package docker

import (
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/internal/base/checkout"
)

// This file finds the files that a program needs besides the system folders. The user lists any others in Process.Pack.

// maxScriptBytes is how much of a script is searched for the programs that it starts.
const maxScriptBytes = 64 << 10

var (
	// Two patterns find the words of a shell script, since quotes may enclose one path or a whole command.
	plainWord  = regexp.MustCompile(`[\pL\pN_./+@-]+`)
	quotedPath = regexp.MustCompile(`"/[^"\n]+"|'/[^'\n]+'`)

	// shellMessage matches a command that only prints a text, which therefore names no program.
	shellMessage = regexp.MustCompile("(?m)(^|[\\s;&|])(echo|printf) [^\n;&|(`>]*(;|&&|>&2|$)")

	shellShebang = regexp.MustCompile(`^#!.*\b(ba|da|k|z)?sh\b`)
	// venvHome matches the line of a pyvenv.cfg that names the folder of the underlying Python.
	venvHome = regexp.MustCompile(`(?m)^home *= *(.+)$`)
)

// addProcess shows the files that p needs. The map files is [cluster.Launch.Files]. It returns the set of files
// that p.Pack names.
func (v *hostView) addProcess(ctx context.Context, p cluster.Process, files map[string]string) (map[string]bool, error) {
	if _, err := os.Stat(p.Binary); err != nil {
		return nil, err
	}
	v.add(p.Binary, orPack)
	v.addProgram(ctx, p, p.Binary)

	showsFolder := v.add(p.Folder, orCopy)
	if showsFolder {
		entries, _ := os.ReadDir(p.Folder)
		for _, entry := range entries {
			v.addVenvBase(filepath.Join(p.Folder, entry.Name()))
		}
	}

	for _, path := range namedPaths(p) {
		if isScratchFolder(path, p.Folder) { // see temp_folders.go
			continue
		}

		// An argument alone does not open a file that is closed to the nodes' user, unless it belongs to the description.
		if filepath.Dir(path) == p.Folder || showsFolder && checkout.IsWithin(filepath.Clean(path), p.Folder) {
			v.addPart(path)
		}
		if v.add(path, ifReadable) && isRegular(path) {
			v.addScriptNeeds(ctx, p, path)
		}
	}
	for _, text := range slices.AppendSeq(slices.Clone(p.Args), maps.Values(files)) {
		v.addCommands(ctx, p, text)
	}

	packed, err := packedFiles(p)
	if err != nil {
		return nil, err
	}
	for _, path := range p.Pack {
		v.add(path, orPack) // a folder is cheaper to mount than to pack
	}
	for path := range packed {
		v.add(path, orPack)
		if isProgram(path) || isLibrary(path) {
			v.addProgram(ctx, p, path)
		}
	}
	return packed, nil
}

// namedPaths returns the absolute paths in the arguments and variables of p, as in PATH, --flag=PATH and PATH:PATH.
// Within a longer text, it finds only the files beside the description.
func namedPaths(p cluster.Process) []string {
	var paths []string
	for _, text := range slices.Concat(p.Args, p.Env) {
		_, value, _ := strings.Cut(text, "=")
		for _, path := range slices.Concat(filepath.SplitList(text), filepath.SplitList(value)) {
			paths = append(paths, strings.TrimSuffix(path, "/*")) // as in Java's class path
		}

		for _, word := range shellWords(text) {
			if filepath.Dir(word) == p.Folder && isRegular(word) {
				paths = append(paths, word)
			}
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !filepath.IsAbs(path) })
}

func shellWords(text string) []string {
	words := plainWord.FindAllString(text, -1)
	for _, quoted := range quotedPath.FindAllString(text, -1) {
		words = append(words, quoted[1:len(quoted)-1])
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// addCommands shows each program that text names, by its path or by its name in the PATH of p. Otherwise a script that
// starts python3 would silently get the system's Python in place of the user's.
func (v *hostView) addCommands(ctx context.Context, p cluster.Process, text string) {
	searchPath := os.Getenv("PATH")
	for _, variable := range p.Env {
		if value, ok := strings.CutPrefix(variable, "PATH="); ok {
			searchPath = value
		}
	}

	for _, word := range shellWords(shellMessage.ReplaceAllString(text, " ")) {
		candidates := []string{word}
		if !strings.Contains(word, "/") {
			for _, folder := range filepath.SplitList(searchPath) {
				candidates = append(candidates, filepath.Join(folder, word))
			}
		}
		if i := slices.IndexFunc(candidates, isProgram); i >= 0 {
			v.addProgram(ctx, p, candidates[i])
		}
	}
}

// isProgram reports whether path is the absolute path of an executable file, or of a script such as bin/activate.
func isProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !filepath.IsAbs(path) || !info.Mode().IsRegular() {
		return false
	}
	return info.Mode()&0o100 != 0 || filepath.Base(filepath.Dir(path)) == "bin"
}

// addProgram shows a program with its installation, its shared libraries, its interpreter and the programs that it starts.
func (v *hostView) addProgram(ctx context.Context, p cluster.Process, path string) {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil || v.programs[path] {
		return
	}
	v.programs[path] = true
	v.addPart(path)

	// A link has an installation of its own if it is the python of a virtual environment.
	for link := range linksTo(path) {
		v.addInstallation(filepath.Dir(link))
	}
	if path != p.Binary && checkout.IsWithin(resolved, systemFolders...) {
		return
	}

	loader, err := interpreter(path)
	switch {
	case err != nil:
		v.addScriptNeeds(ctx, p, resolved)
	case loader == "" && !isLibrary(path):
		return // a static executable
	default:
		if loader == "" {
			loader, _ = interpreter(p.Binary)
		}

		// A library may be missing here, and still be found with the program's own variables.
		libraries, _ := sharedLibraries(ctx, loader, "", []string{resolved})
		for _, library := range append(slices.Collect(maps.Keys(libraries)), loader) {
			v.add(library, orPack)
		}
	}
	v.addInstallation(filepath.Dir(resolved))
}

// addScriptNeeds shows the programs that a script starts, and the modules beside it.
func (v *hostView) addScriptNeeds(ctx context.Context, p cluster.Process, path string) {
	v.addCommands(ctx, p, commandsOf(path))
	if slices.Contains([]string{".py", ".js", ".mjs", ".ts", ".rb"}, filepath.Ext(path)) {
		v.addPart(filepath.Dir(path))
	}
}

// addPart shows a part of a program, through a copy if necessary. The system's files keep their protection.
func (v *hostView) addPart(path string) {
	how := orCopy
	if resolved, _ := filepath.EvalSymlinks(path); checkout.IsWithin(resolved, systemFolders...) {
		how = ifReadable
	}
	v.add(path, how)
}

// addInstallation shows the folders that belong to a folder of programs, such as PREFIX/lib for PREFIX/bin.
func (v *hostView) addInstallation(programs string) {
	prefix, name := filepath.Dir(programs), filepath.Base(programs)
	if v.isTooWide(prefix) {
		return
	}

	switch name {
	case "shims": // a version manager such as pyenv chooses the program only when it runs
		v.addPart(prefix)

	case "bin", "sbin":
		parts := []string{"lib", "lib64", "libs", "libexec", "pyvenv.cfg"}

		// A JDK needs its settings, which Java 8 has in jre. Another program's conf may hold credentials.
		if isProgram(filepath.Join(programs, "java")) {
			parts = append(parts, "conf", "jre")
		}

		// Folders such as ~/.local and ~/.cargo also hold the user's data and credentials.
		if v.addVenvBase(prefix) || !strings.HasPrefix(filepath.Base(prefix), ".") {
			parts = append(parts, name)
			v.add(filepath.Join(prefix, "share"), ifReadable)
		}
		for _, part := range parts {
			v.addPart(filepath.Join(prefix, part))
		}
	}
}

// addVenvBase reports whether folder is a virtual environment, and shows the Python from which it was made.
func (v *hostView) addVenvBase(folder string) bool {
	config := filepath.Join(folder, "pyvenv.cfg")
	home := venvHome.FindStringSubmatch(readStart(config))
	if home != nil && !v.programs[config] {
		v.programs[config] = true
		v.addInstallation(home[1])
	}
	return home != nil
}

// commandsOf returns the part of a file that may name programs: a shell script without its comments, the first line of
// another script, or nothing.
func commandsOf(path string) string {
	text := readStart(path)
	isShell := shellShebang.MatchString(text) || filepath.Ext(path) == ".sh"

	var commands []string
	for line := range strings.Lines(text) {
		isComment := strings.HasPrefix(strings.TrimSpace(line), "#")
		if strings.HasPrefix(line, "#!") || isShell && !isComment {
			commands = append(commands, line)
		}
	}
	return strings.Join(commands, "")
}

// readStart returns the first maxScriptBytes of a file, or "" if it cannot be read.
func readStart(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()

	start, _ := io.ReadAll(io.LimitReader(file, maxScriptBytes))
	return string(start)
}
