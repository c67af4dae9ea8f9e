package declared

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/redact"
)

// This file finds the credentials in the files that a description names, and in the files that those use in turn.

// searchedPathsMax is the number of paths after which no more mentions are followed.
const searchedPathsMax = 200

var (
	// pathWord matches a word that may be the path of a file or the name of a module.
	pathWord = regexp.MustCompile(`[\pL\pN_./-]+`)
	// descriptionStart matches a field that only descriptions have.
	descriptionStart = regexp.MustCompile(`(?m)^(?:system|like):`)
)

// searchPath adds the credentials in the file at path, which the named setting gives. Within the description's folder,
// it also searches the files that this file may use, or the files of a subfolder.
func (f *credentialFinder) searchPath(setting, path string) {
	f.secrets.values.Add(redact.ScanPath(setting, path)...)
	if f.searched[path] || !f.isBelowFolder(path) {
		return
	}

	for _, used := range usedFiles(path) {
		f.searched[path] = true // here, so that words which name no file do not count
		if len(f.searched) >= searchedPathsMax {
			return
		}
		if f.searched[used] || !f.isBelowFolder(used) {
			continue
		}

		// A program may mention a description, whose templates would pass for credentials.
		text := redact.ReadText(used)
		if text != "" && !descriptionStart.MatchString(text) {
			f.searchPath("", used)
		}
	}
}

func (f *credentialFinder) isBelowFolder(path string) bool {
	relative, err := filepath.Rel(f.folder, path)
	return err == nil && relative != "." && filepath.IsLocal(relative)
}

// usedFiles returns the paths of the programs and configuration files that a folder holds, or that a file may mention
// or import. They need not exist. Other files are more often output, such as a log.
func usedFiles(path string) (paths []string) {
	entries, _ := os.ReadDir(path) // a file has none
	for _, entry := range entries {
		paths = append(paths, filepath.Join(path, entry.Name()))
	}

	if text := redact.ReadText(path); text != "" {
		folder := filepath.Dir(path)
		paths = append(paths, filepath.Join(folder, ".env")) // libraries load it without its name
		for _, word := range pathWord.FindAllString(text, -1) {
			module := strings.ReplaceAll(word, ".", "/") + filepath.Ext(path)
			paths = append(paths, filepath.Join(folder, word), filepath.Join(folder, module))
		}
	}

	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return !redact.MayHoldSettings(path) })
}
